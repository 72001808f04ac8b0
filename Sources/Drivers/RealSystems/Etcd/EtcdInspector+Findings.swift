import Health
import Records

extension EtcdInspector {
    func findings(on look: ClusterLook) -> [HealthFinding] {
        refreshMetrics()
        let up = answers.indices.filter { answers[$0] != nil }
        let name = { [self] (server: Int) in
            look.members.first { $0.identity == answers[server]?.id.map { String($0, radix: 16) } }?.name
                ?? servers.endpoints[server].text
        }
        let flagged = pages("/debug/vars").filter { $0.text.contains(/-unsafe-no-fsync(=(true|1))?"/) }.map(\.server)
        let spaces = up.map { (name: name($0), space: space(of: $0)) }.sorted {
            $0.space.freeBytes ?? 0 < $1.space.freeBytes ?? 0
        }
        let unasked = look.members.filter { $0.given == nil && !$0.isDown }.map(\.name)
        // A member that wasn't asked may have another size and other flags.
        let unseen = [HealthFinding.Subject.space, .sync].filter { _ in !unasked.isEmpty }.map {
            HealthFinding(
                .unknown, $0,
                "nothing wrong was seen, but \(HealthFinding.few(unasked)) wasn't asked".replacing(
                    "wasn't", with: unasked.count > 1 ? "weren't" : "wasn't"))
        }
        return alarms(up) + missingLinks(in: look) + spaces.map { Self.finding(on: $0.space, of: $0.name) }
            + up.map { sync(of: $0, name($0), isFlagged: flagged.contains($0)) } + unseen
    }

    private func space(of server: Int) -> EtcdSpace {
        var space = answers[server]?.view.status.map(EtcdSpace.init) ?? EtcdSpace()
        if let page = metrics[server]?.last { space.take(page) }
        return space
    }

    /// Followers that reach only the leader serve well, but can't elect its successor.
    private func missingLinks(in look: ClusterLook) -> [HealthFinding] {
        let voters = look.members.filter { [.leader, .follower].contains($0.role) && $0.state == .up }
        return metrics.sorted { $0.key < $1.key }.map(\.value.last).flatMap { page -> [HealthFinding] in
            let id = page.series("etcd_server_id", by: "server_id").first?.label
            let links = page.series("etcd_network_active_peers", by: "Remote").filter { $0.value > 0 }.map(\.label)
            guard let own = voters.first(where: { $0.identity == id }), !links.isEmpty else { return [] }
            return voters.filter { $0.identity != id && !links.contains($0.identity) }.map { other in
                let found = "\([own.name, other.name].sorted().listed()) have no connection, so an election may fail"
                return HealthFinding(
                    .warning, .failover, found, advice: "Check their peer URLs, their certificates and the firewall."
                ).ifLasting(found)
            }
        }
    }

    private func alarms(_ up: [Int]) -> [HealthFinding] {
        guard up.contains(where: { answers[$0]?.view.status != nil }) else {
            return [HealthFinding(.unknown, .writes, "this login doesn't see the alarms, which stop writes")]
        }
        let isCorrupt = up.contains {
            answers[$0]?.view.status?.list(8).contains { $0.text.contains("CORRUPT") } == true
        }
        let advice = "Replace the member that 'etcdctl alarm list' names, then run 'etcdctl alarm disarm'."
        return isCorrupt
            ? [HealthFinding(.failure, .members, "the alarm CORRUPT stops all requests", advice: advice)] : []
    }

    private static func finding(on space: EtcdSpace, of name: String) -> HealthFinding {
        let remedy = "Run 'etcdctl compact' and 'etcdctl defrag', or raise --quota-backend-bytes."
        if space.isFull {
            return HealthFinding(
                .failure, .space, "the alarm NOSPACE stops all writes",
                advice: remedy + " Then run 'etcdctl alarm disarm'.")
        }
        guard let size = space.sizeBytes.map({ Double($0) }), let quota = space.quotaBytes else {
            return HealthFinding(
                .unknown, .space, "\(name) shows its size or its quota neither in Status nor at /metrics")
        }
        let used = Quantity.describe(bytes: size)
        guard quota != .max else {
            return HealthFinding(.unknown, .space, "\(used) without a quota; etcd doesn't show its disk")
        }
        let share = "\(used) of \(Quantity.describe(bytes: Double(quota)))"
        if size > 0.95 * Double(quota) {
            return HealthFinding(
                .failure, .space, "\(name) is nearly full: \(share)", advice: remedy,
                source: "95 %, etcd's alert etcdDatabaseQuotaLowSpace")
        }
        guard HealthFinding.isNearlyFull(size, of: Double(quota)) else {
            // The alarms come with the status.
            return HealthFinding(
                space.isInStatus ? .ok : .unknown, .space,
                "\(share); \(space.isInStatus ? "no alarm" : "alarms aren't shown")")
        }
        return HealthFinding(
            .warning, .space, "\(name) is nearly full: \(share)", advice: remedy, source: "90 %, \(HealthRules.own)")
    }

    private func sync(of server: Int, _ name: String, isFlagged: Bool) -> HealthFinding {
        let (first, last) = (metrics[server]?.first, metrics[server]?.last)
        func growth(_ value: (EtcdMetrics) -> Double?) -> Double? {
            last.flatMap(value).flatMap { now in first.flatMap(value).map { now - $0 } }
        }
        // A variable or a file may set the flag too. The member then counts no syncs.
        let commits = growth { $0["etcd_server_proposals_committed_total"] } ?? 0
        if isFlagged || (commits >= 10 && growth(\.syncCount) == 0) {
            return HealthFinding(
                .warning, .sync, "\(name) doesn't sync its log, so a power failure loses acknowledged writes",
                advice: "Start it without --unsafe-no-fsync.", source: "etcd --help")
        }
        // Even such a member syncs a few times at its start.
        guard let last, let count = last.syncCount, growth(\.syncCount) ?? 0 > 0 || count >= 10,
            let usual = last.syncSeconds(at: 0.99)
        else {
            let reason =
                last?.syncCount == nil ? "has no /metrics on this port" : "has written too little to show its syncs"
            return HealthFinding(.unknown, .sync, "\(name) \(reason)")
        }
        let time = { (seconds: Double) in Quantity.describe(nanoseconds: (seconds * 1e9).whole) }
        let recent = growth(\.syncCount) ?? 0 >= 20 ? last.syncSeconds(at: 0.9, since: first)?.above ?? 0 : 0
        // A few slow syncs at a member's start are the p99 of a few hundred.
        let isProved = count >= 1_000 || (count >= 100 && last.syncSeconds(at: 0.95)?.above ?? 0 >= 0.01)
        guard recent >= 0.01 || (isProved && usual.above >= 0.01) else {
            guard usual.above < 0.01 else {
                return HealthFinding(
                    .unknown, .sync,
                    "some syncs of \(name) took over \(time(usual.above)), but \(count.whole) are too few to judge")
            }
            return HealthFinding(
                .ok, .sync, "the log is synced; on \(name) a sync takes \(time(last.meanSyncSeconds ?? 0)) on average")
        }
        let slow =
            recent >= 0.01
            ? "one sync in ten takes over \(time(recent))"
            : "since its start, p99 of a sync is over \(time(usual.above))"
        return HealthFinding(
            .warning, .sync, "the disk of \(name) is slow: \(slow)", advice: "Give etcd a fast disk of its own.",
            source: "p99 below 10 ms, etcd's FAQ")
    }
}
