import Deployments
import Health
import Measurement
import Records

extension PostgreSQL {
    func inspector(of servers: PostgreSQLServers, _ survey: Survey) -> any Inspector {
        PostgreSQLInspector(servers, survey)
    }
}

/// Examines a primary and its standbys, with one session on each.
final class PostgreSQLInspector: Inspector, @unchecked Sendable {  // one thread at a time uses it
    private typealias Facts = PostgreSQLFacts

    let rules = HealthRules(product: "postgresql", slowMilliseconds: 100, source: HealthRules.own)
    private let servers: PostgreSQLServers
    private let survey: Survey
    /// The servers that have answered the last look.
    private var known: [(server: Int, name: String, facts: Facts)] = []

    /// The system identifier of each server that has been asked for it.
    private var systems: [Int: Facts] = [:]
    /// The ``leastFed`` of the look before. Within one look, any standby can seem behind.
    private var formerLeastFed: UInt64 = 0
    private var reports = StandbyReports()

    private static let state =
        ([
            Facts.query("standby", "pg_is_in_recovery()"),
            Facts.query("start", "extract(epoch FROM pg_postmaster_start_time())"),
            Facts.query(
                "position",
                "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END - '0/0'"
            ),
            Facts.query("confirmers", "SELECT count(*) FROM pg_stat_replication WHERE sync_state <> 'async'"),
            Facts.query(
                "readonly", "source",
                rest: "FROM pg_settings WHERE name = 'default_transaction_read_only' AND setting = 'on' "
                    + "AND source IN ('configuration file', 'command line', 'database')"),
            Facts.query("sender", "application_name", rest: "FROM pg_stat_replication LIMIT 256"),
            Facts.query("timeline", "received_tli", rest: "FROM pg_stat_wal_receiver WHERE status = 'streaming'"),
            Facts.query(
                "timeline", "('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int",
                rest: "WHERE NOT pg_is_in_recovery()"),
            StandbyReports.query,
            Facts.right(to: "pg_control_system"),
            Facts.right(to: PostgreSQLBacklog.archiveListing),
            Facts.query(
                "receivers",
                "SELECT count(*) FROM pg_stat_wal_receiver WHERE coalesce(status, 'streaming') = 'streaming'"),
            Facts.query(
                "feeds", "concat(application_name, ' at ' || host(client_addr), ' (process ', pid, ')')", "state",
                "sync_state", "replay_lsn - '0/0'",
                rest: "FROM pg_stat_replication WHERE state IS DISTINCT FROM 'backup' AND pid NOT IN "
                    + "(SELECT active_pid FROM pg_replication_slots WHERE slot_type = 'logical' AND active) ORDER BY replay_lsn, pid LIMIT 64"
            ),
        ] + (settings + sharedLimits).map { Facts.query($0, "current_setting('\($0)')") }).joined()

    private static let settings = [
        "server_version", "fsync", "full_page_writes", "synchronous_commit", "synchronous_standby_names",
    ]

    /// A standby stops if one of these is lower than on its primary.
    private static let sharedLimits = [
        "max_connections", "max_prepared_transactions", "max_locks_per_transaction", "max_worker_processes",
    ]

    private static let use =
        Facts.query(
            "sessions", "SELECT count(*) FROM pg_stat_activity WHERE datname IS NOT NULL AND usename IS NOT NULL")
        + Facts.query("most", PostgreSQLQuota.connections(isOwn: "false")[0].limit)
        + Facts.query("age", "SELECT max(age(datfrozenxid)) FROM pg_database")

    init(_ servers: PostgreSQLServers, _ survey: Survey) { (self.servers, self.survey) = (servers, survey) }

    /// Times the plainest query, and then runs others.
    private func ask(_ query: String, of servers: [Int]) -> [Result<(nanoseconds: UInt64, facts: Facts), Failure>] {
        survey.ask(servers) { [self] server, _, call in
            survey.control.kept("\(server)") { self.servers.controlRoute($0, to: server) }.use(call) { connection in
                let start = MonotonicClock.now()
                connection.run("SELECT 1", call) { _ in
                    let time = MonotonicClock.now() - start
                    connection.run(query, call) { call.answer((time, Facts($0.texts))) }
                }
            }
        }
    }

    func look() -> ClusterLook {
        var members = survey.all.map(survey.member)
        formerLeastFed = leastFed
        known = []
        for (server, outcome) in ask(Self.state, of: survey.all).enumerated() {
            guard let (time, facts) = members[server].take(outcome) else { continue }
            // Two addresses may lead to one server.
            if known.contains(where: { $0.facts["start"] == facts["start"] }) {
                members[server].role = .gateway
                continue
            }
            known.append((server, members[server].name, facts))
            (members[server].readNanoseconds, members[server].position) = (
                time, facts["position"].flatMap { UInt64($0) }
            )
            members[server].role = facts.isStandby ? .follower : .leader
            if !facts.isStandby, facts["readonly"] != nil { members[server].trouble = "is set to be read-only" }
            if facts.isStandby, facts["receivers"] == "0" { members[server].trouble = "isn't connected to a primary" }
        }
        // A primary's list doesn't say which address a standby has, so only its surplus is added: the furthest behind.
        let fed = primary?.facts.standbys ?? []
        let streaming = members.count { $0.role == .follower && $0.state == .up && $0.trouble == nil }
        for row in fed.dropLast(streaming) {
            var member = MemberLook(identity: row[0])
            (member.position, member.isPresumed) = (UInt64(row[3]), true)
            members.append(member)
        }
        var group = MemberGroup(.primary, asked: members)
        group.hasHiddenLeader = primary == nil && streaming > 0 && !members.contains(where: \.isDown)
        let version = known.first?.facts["server_version"].map { "postgresql \($0.prefix { $0 != " " })" }
        reports.add(primary?.facts ?? Facts([]))
        var look = survey.look(version: version, groups: [group], views: views())
        look.awaitsSignOfLife = !reports.silent.isEmpty
        return look
    }

    private func views() -> [MemberView] {
        let new = known.filter { systems[$0.server] == nil && $0.facts["pg_control_system"] == "true" }.map(\.server)
        for (server, outcome) in zip(new, ask(Facts.query("id", "(pg_control_system()).system_identifier"), of: new)) {
            systems[server] = (try? outcome.get())?.facts
        }
        return known.map { server, name, facts in
            var view = MemberView(of: name)
            view.claims[.cluster] = systems[server]?["id"]
            if view.claims[.cluster] == nil { view.unanswered = [.cluster] }
            view.claims[.leader] = facts["timeline"].map { "timeline \($0)" }
            if !facts.isStandby { view.claims[.leadership] = facts["start"] }
            // A copy of a primary has the same identifier and timeline.
            if facts["receivers"] == "1", primary?.facts.standbys.isEmpty == true {
                view.claims[.leader] = "another primary"
            }
            return view
        }
    }

    func unexamined(in look: ClusterLook) -> [String] {
        look.holders > 1 ? ["any program that promotes a standby"] : []
    }

    private var primary: (server: Int, name: String, facts: Facts)? { known.first { !$0.facts.isStandby } }

    func findings(on look: ClusterLook) -> [HealthFinding] {
        let listsArchive = known.allSatisfy { $0.facts[PostgreSQLBacklog.archiveListing] == "true" }
        let query = Self.use + PostgreSQLBacklog.query(listsArchive: listsArchive)
        var all = [HealthFinding(.unknown, .space, "PostgreSQL doesn't show its free disk")]
        for (member, outcome) in zip(known, ask(query, of: known.map(\.server))) {
            let facts = (try? outcome.get())?.facts
            all += Self.limits(of: member.name, facts ?? Facts([])) + Self.sync(of: member.name, member.facts)
            all +=
                facts.map {
                    PostgreSQLBacklog(name: member.name, isStandby: member.facts.isStandby, facts: $0).findings
                }
                ?? [HealthFinding(.unknown, .members, "\(member.name) didn't show its slots and waiting sessions")]
        }
        guard let primary else { return all }
        all += known.filter(\.facts.isStandby).flatMap { Self.lowLimits(of: $0.name, $0.facts, beside: primary.facts) }
        return all + strangers + Self.replication(of: primary.facts, among: look.members) + reports.findings
    }

    /// The lowest position among the standbys that the given servers feed.
    private var leastFed: UInt64 { known.flatMap(\.facts.standbys).map { UInt64($0[3]) ?? 0 }.min() ?? 0 }

    /// Standbys that the given servers don't feed: there are too many, or one is behind all that they feed.
    private var strangers: [HealthFinding] {
        let fed = known.flatMap(\.facts.standbys)
        let streaming = known.filter { $0.facts["receivers"] == "1" }
        let least = min(leastFed, formerLeastFed)
        let behind = streaming.first { $0.facts["position"].flatMap { UInt64($0) } ?? .max < least }
        guard !fed.isEmpty, streaming.count > fed.count || behind != nil else { return [] }
        let found = "\(behind?.name ?? "a standby") follows a server that isn't under --connect"
        let findings = [
            HealthFinding(.unknown, .members, found, advice: "Check its primary_conninfo."),
            HealthFinding(.unknown, .failover, "a standby may be another primary's"),
        ]
        return behind == nil ? findings.map { $0.ifLasting(found) } : findings
    }

    static func lowLimits(of name: String, _ standby: PostgreSQLFacts, beside primary: PostgreSQLFacts)
        -> [HealthFinding]
    {
        sharedLimits.compactMap { setting in
            guard let own = standby[setting].flatMap({ Int($0) }), let needed = primary[setting].flatMap({ Int($0) }),
                own < needed
            else { return nil }
            return HealthFinding(
                .warning, .failover, "\(name) can't go on, since its \(setting) is below the primary's \(needed)",
                advice: "Raise it there, and restart that standby.", source: "PostgreSQL's manual, hot standby")
        }
    }

    private static func sync(of name: String, _ facts: Facts) -> [HealthFinding] {
        let risks = [
            ("fsync", "doesn't sync, so a power failure can corrupt its data"),
            ("synchronous_commit", "doesn't sync before it answers, so a crash loses the last commits"),
            ("full_page_writes", "can't repair a torn page, so a power failure can corrupt its data"),
        ]
        let taken = risks.filter { facts[$0.0] == "off" && ($0.0 != "synchronous_commit" || !facts.isStandby) }
        guard !taken.isEmpty else { return [HealthFinding(.ok, .sync, "commits are synced")] }
        return taken.map { setting, risk in
            HealthFinding(
                .warning, .sync, "\(name) \(risk)", advice: "Set \(setting) = on.",
                source: "PostgreSQL's manual, non-durable settings")
        }
    }

    static func replication(of primary: PostgreSQLFacts, among members: [MemberLook]) -> [HealthFinding] {
        let (fed, awaited) = (primary.standbys, primary.awaitedStandbys)
        let isHidden = fed.contains { $0[1].isEmpty }
        let candidates = isHidden ? primary.namedSenders : primary["confirmers"].flatMap { Int($0) } ?? 0
        if isHidden, candidates >= awaited {
            let subjects: [HealthFinding.Subject] = [.failover, .replication] + (awaited > 0 ? [.writes] : [])
            return subjects.map {
                HealthFinding(
                    .unknown, $0, "this login doesn't see the standbys' state", advice: "Grant it pg_monitor.")
            }
        }
        if candidates < awaited {
            return [
                HealthFinding(
                    .failure, .replication,
                    "there is no quorum: commits wait for \(awaited) of the standbys, and \(candidates) can confirm them",
                    advice: "Bring a standby back, or change synchronous_standby_names.")
            ]
        }
        let sound = members.count { $0.role == .follower && $0.isSound }
        let failover =
            if sound == 0, members.contains(where: \.mayBeSound) {
                HealthFinding.unaskedReplicas
            } else if sound == 0 {
                HealthFinding(
                    .warning, .failover, "no standby could take over from the primary",
                    advice: "Add a standby, or repair one.")
            } else if awaited > 0, candidates == awaited {
                HealthFinding(
                    .warning, .failover, "the failure of a synchronous standby stops all commits",
                    advice: "Name more standbys than commits wait for, as in 'ANY 1 (a, b)'.")
            } else {
                HealthFinding(.ok, .failover, "\(sound) \(sound == 1 ? "standby" : "standbys") could be promoted")
            }
        guard !fed.isEmpty else { return [failover] }
        guard awaited == 0 else {
            return [failover, HealthFinding(.ok, .replication, "commits wait for \(awaited) of the standbys")]
        }
        return [
            failover,
            HealthFinding(
                .warning, .replication, "the standbys are asynchronous, so a failover can lose the last commits",
                advice: "Set synchronous_standby_names, with synchronous_commit = on.",
                source: "PostgreSQL's manual, synchronous replication"),
        ]
    }

    private static func limits(of name: String, _ facts: Facts) -> [HealthFinding] {
        guard let sessions = facts["sessions"].flatMap({ Double($0) }),
            let most = facts["most"].flatMap({ Double($0) }),
            let age = facts["age"].flatMap({ Double($0) })
        else { return [.connections, .wraparound].map { HealthFinding(.unknown, $0, "\(name) doesn't show it") } }
        let use = "\(sessions.whole) of \(most.whole) are in use"
        let connections =
            HealthFinding.isNearlyFull(sessions, of: most)
            ? HealthFinding(
                .warning, .connections, "\(name) is nearly full: \(use)",
                advice: "Use a pooler, or raise max_connections.",
                source: "90 %, \(HealthRules.own)")
            : HealthFinding(.ok, .connections, "\(use) on \(name)")
        let ids = "\((age / 2_147_483_648 * 100).whole) % of the transaction IDs are in use"
        let wraparound =
            age < 1.6e9
            ? HealthFinding(.ok, .wraparound, ids)
            : HealthFinding(
                .warning, .wraparound, "\(ids), and writes stop at 100 %",
                advice: "Run VACUUM, and end old transactions.",
                source: "1.6 billion, PostgreSQL's vacuum_failsafe_age")
        return [connections, wraparound]
    }
}

extension PostgreSQLServers {
    /// The load's own connections find the primary.
    var electsLeader: Bool { false }

    func leaders(_ control: Control) -> [SeenLeader] {
        writers.map { SeenLeader(identity: "\($0)", at: endpoints[$0]) }
    }
}
