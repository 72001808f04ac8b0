import Deployments
import Health
import LoopbackRuntime
import Measurement
import RESP
import RESPServers
import Records

extension Redis {
    func inspector(of servers: RedisNodes, _ survey: Survey) -> any Inspector { RedisInspector(servers, survey) }
}

/// Examines one server with its replicas, the servers that Sentinels watch, or a Redis Cluster.
///
/// Like a client, it connects to the servers that a Sentinel or a cluster names.
final class RedisInspector: Inspector, @unchecked Sendable {  // one thread at a time uses it
    /// A server, and its answer to `INFO`, which is empty if the user may not ask.
    struct Sighting {
        let node: RedisNode
        var member: MemberLook
        var facts: [String: String] = [:]

        func number(_ name: String) -> Double? { facts[name].flatMap { Double($0) }.flatMap { $0.isFinite ? $0 : nil } }
    }

    typealias Outcome = Result<(nanoseconds: UInt64, answers: [RESPValue]), Failure>

    static let mostNodes = 128

    let rules = HealthRules(
        product: "redis", slowMilliseconds: 100, source: "the example of Redis's latency monitoring", denial: "NOPERM")
    let servers: RedisNodes
    let survey: Survey
    /// Whether the servers are known to be no Sentinels.
    private var wantsLogin = false
    private(set) var mode = Redis.Mode.single
    /// The servers with data that have answered the last look.
    var holders: [Sighting] = []
    /// The answers of the last look: each Sentinel's, and each cluster node's to `CLUSTER NODES`.
    var sentinels: [SentinelReport] = []
    var listings: [(name: String, entries: [RedisClusterEntry])] = []
    /// The Sentinels that have answered the last look.
    var watchers: [Sighting] = []
    var knowsRights = false
    private(set) var otherSystem: String?

    init(_ servers: RedisNodes, _ survey: Survey) { (self.servers, self.survey) = (servers, survey) }

    var loadOptions: [String] { ["mode=\(mode.rawValue)"] }

    /// Times a `PING` on each server, and then sends it commands.
    func ask(_ commands: [[String]], of nodes: [RedisNode]) -> [Outcome] {
        ask(each: nodes.map { _ in commands }, of: nodes)
    }

    /// - Parameter all: the commands of each server.
    func ask(each all: [[[String]]], of nodes: [RedisNode]) -> [Outcome] {
        // A Sentinel may have no login, so the first look makes none unless a server asks for it.
        let logsIn = wantsLogin
        return survey.ask(Array(nodes.indices)) { [self] place, _, call in
            let node = nodes[place]
            let commands = all[place]
            let route = survey.control.kept("\(node.endpoint.address) \(logsIn)") {
                servers.route($0, to: node, for: logsIn ? .guide : servers.purpose(ofAsking: node))
            }
            route.use(call) { connection in
                let start = MonotonicClock.now()
                connection.ask(["PING"], call) { _ in
                    let time = MonotonicClock.now() - start
                    var answers: [RESPValue] = []
                    for command in commands {
                        connection.ask(command, call) { answer in
                            answers.append(answer)
                            if answers.count == commands.count { call.answer((time, answers)) }
                        }
                    }
                }
            }
        }
    }

    func sight(_ nodes: [RedisNode]) -> [Sighting] {
        zip(nodes, ask([["INFO"], ["HELLO", "2"]], of: nodes)).map { node, outcome in
            let isGiven = servers.endpoints[node.server].address == node.endpoint.address
            var seen = Sighting(
                node: node, member: isGiven ? survey.member(node.server) : MemberLook(at: node.endpoint))
            seen.member.identity = "\(node.endpoint.address)"
            guard let (time, answers) = seen.member.take(outcome) else { return seen }
            seen.facts = (try? ControlConnection.facts(answers[0])) ?? [:]
            // `HELLO` needs no right.
            let greeting = ServerState.pairs(answers[1])
            seen.facts["mode"] = seen.facts["redis_mode"] ?? seen.facts["server_mode"] ?? greeting["mode"]
            let isPrimary = seen.facts["role"].map { $0 == "master" } ?? (greeting["role"] == "master")
            (seen.member.readNanoseconds, seen.member.role) = (time, isPrimary ? .leader : .follower)
            seen.member.position = seen.number(isPrimary ? "master_repl_offset" : "slave_repl_offset")?.whole
            // Sentinel never promotes such a replica.
            if !isPrimary, mode == .sentinel, seen.facts["slave_priority"] == "0" { seen.member.role = .learner }
            if seen.facts["master_link_status"] == "down" { seen.member.trouble = "has no link to its primary" }
            return seen
        }
    }

    func look() -> ClusterLook {
        let given = sight(survey.all.map(servers.node))
        let up = given.filter { $0.member.state == .up }
        let ownNodes = up.filter { $0.facts["coordbench_wire_version"] != nil }
        otherSystem = ownNodes.count == up.count ? ownNodes.first?.facts["system"] : nil
        mode = up.lazy.compactMap { Redis.Mode(rawValue: $0.facts["mode"] ?? "") }.first ?? .single
        if !up.isEmpty, mode != .sentinel, !wantsLogin {
            // The user's login may see less than the default user.
            wantsLogin = true
            if up.count == given.count { return look() }
        }
        if mode == .sentinel { wantsLogin = false }
        sentinels = []
        listings = []
        let groups = mode == .sentinel ? watched(by: given) : mode == .cluster ? shards(of: given) : [replicaSet(given)]
        let version = (holders + up).lazy.compactMap { seen in
            ["valkey", "redis"].lazy.compactMap { name in seen.facts["\(name)_version"].map { "\(name) \($0)" } }.first
        }.first
        let views = groups.filter { $0.scheme == .primary }.enumerated().flatMap { shard, group in
            holders.filter { seen in group.members.contains { $0.name == seen.member.name } }.map {
                Self.view(of: $0, shard: shard)
            }
        }
        return survey.look(version: version, groups: groups, views: views + sentinels.map(\.memberView) + clusterViews)
    }

    /// A replica has its primary's replication ID. It deletes even expired keys only on the primary's order.
    private static func view(of seen: Sighting, shard: Int) -> MemberView {
        var view = MemberView(of: seen.member.name, scope: "shard \(shard)")
        let isPrimary = seen.facts["role"].map { $0 == "master" } ?? (seen.member.role == .leader)
        if isPrimary { view.claims[.leadership] = seen.facts["run_id"] ?? seen.member.identity }
        guard let history = seen.facts["master_replid"], let position = seen.member.position,
            isPrimary || seen.facts["master_link_status"] == "up"
        else { return view }
        view.claims[.leader] = "replication ID \(history.prefix(8))"
        let counts = seen.facts.filter { $0.key.hasPrefix("db") && $0.value.hasPrefix("keys=") }
            .compactMap { UInt64($0.value.dropFirst(5).prefix(while: \.isNumber)) }
        view.digests = [
            MemberView.Digest("number of keys", "\(counts.reduce(0, &+))", at: "\(history) \(position)", isExact: true)
        ]
        return view
    }

    func unexamined(in look: ClusterLook) -> [String] {
        (look.holders > 1 ? ["the values"] : [])
            + (mode == .sentinel && !knowsRights ? ["the rights of the Sentinels' login"] : [])
    }

    /// Servers without Sentinel. A replica that isn't among them is known only from its primary.
    private func replicaSet(_ given: [Sighting]) -> MemberGroup {
        holders = given.filter { $0.member.state == .up }
        let primary = holders.first { $0.member.role == .leader }
        let replicas = (0..<Self.mostNodes).compactMap { primary?.facts["slave\($0)"] }.compactMap(Self.replica)
        let own = primary.map { [MemberLook(identity: $0.member.identity)] } ?? []
        var group = MemberGroup(.primary, asked: Self.members(given), listed: own + replicas)
        group.hasHiddenLeader =
            primary == nil && holders.contains { $0.member.trouble == nil } && !given.contains(where: \.member.isDown)
        return group
    }

    /// The members, of which a replica has trouble if it has none of the primaries' data.
    static func members(_ all: [Sighting]) -> [MemberLook] {
        let own = all.filter { $0.member.role == .leader }.flatMap {
            [$0.facts["master_replid"], $0.facts["master_replid2"]]
        }.compactMap(\.self)
        return all.map { seen in
            var member = seen.member
            if !own.isEmpty, member.trouble == nil, let source = seen.facts["master_replid"], !own.contains(source) {
                (member.trouble, member.position) = ("is the replica of another primary", nil)
            }
            return member
        }
    }

    /// Reads `ip=10.0.0.2,port=6379,state=online,offset=14,lag=0`.
    static func replica(in line: String) -> MemberLook? {
        let facts = ZooKeeperInspector.facts(in: line.replacing(",", with: "\n"), separator: "=")
        guard let host = facts["ip"], let port = facts["port"].flatMap({ UInt16($0) }) else { return nil }
        var member = MemberLook(identity: "\(host):\(port)")
        (member.place, member.position) = ((host, port), facts["offset"].flatMap { UInt64($0) })
        member.isPresumed = true
        // A replica reports once a second.
        if let lag = facts["lag"].flatMap({ UInt32($0) }), lag >= 3 { member.trouble = "has long been silent" }
        if facts["state"] != "online" { member.trouble = "is still copying its primary's data" }
        return member
    }

}

extension RedisNodes {
    var electsLeader: Bool { !topology.value.guides.isEmpty }

    func leaders(_ control: Control) -> [SeenLeader] {
        let found = topology.value
        let primaries: [RedisNode]
        if found.mode == .independent {
            primaries = []
        } else if found.guides.isEmpty {
            primaries = onlyPrimary(control).map { [$0] } ?? []
        } else {
            let maps: [Result<RedisMap, Failure>] = control.askEach([0], within: .seconds(1)) { [self] _, _, call in
                askForMap(found, control.kept("leader") { route($0, toGuides: found.guides) }, call, then: call.answer)
            }
            primaries = (try? maps[0].get())?.primaries ?? []
        }
        return primaries.map { SeenLeader(identity: "\($0.endpoint.address)", at: $0.endpoint) }
    }

    /// The server that says now that it is the primary; nil unless there is exactly one.
    func onlyPrimary(_ control: Control) -> RedisNode? {
        let answers: [Result<RESPValue, Failure>] = control.askEach(Array(endpoints.indices), within: .seconds(1)) {
            [self] server, _, call in
            control.kept("role \(server)") { route($0, to: node(server), for: purpose(ofAsking: node(server))) }
                .use(call) { connection in connection.ask(["HELLO", "2"], call) { call.answer($0) } }
        }
        let primaries = answers.indices.filter { (try? answers[$0].get()).map(ServerState.pairs)?["role"] == "master" }
        return primaries.count == 1 ? node(primaries[0]) : nil
    }
}
