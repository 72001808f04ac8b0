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

    private static let mostNodes = 128

    let rules = HealthRules(
        product: "redis", slowMilliseconds: 100, source: "the example of Redis's latency monitoring")
    private let servers: RedisNodes
    private let survey: Survey
    /// Whether the servers are known to be no Sentinels.
    private var wantsLogin = false
    private(set) var mode = Redis.Mode.single
    /// The servers with data that have answered the last look.
    private(set) var holders: [Sighting] = []
    /// The answer of each Sentinel to `SENTINEL MASTER` and `SENTINEL SENTINELS`.
    private(set) var sentinels: [SentinelView] = []

    init(_ servers: RedisNodes, _ survey: Survey) { (self.servers, self.survey) = (servers, survey) }

    var loadOptions: [String] { ["mode=\(mode.rawValue)"] }

    /// Times a `PING` on each server, and then sends it commands.
    func ask(_ commands: [[String]], of nodes: [RedisNode]) -> [Result<
        (nanoseconds: UInt64, answers: [RESPValue]), Failure
    >] {
        // A Sentinel may have no login, so the first look makes none unless a server asks for it.
        let logsIn = wantsLogin
        return survey.ask(Array(nodes.indices)) { [self] place, _, call in
            let node = nodes[place]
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

    private func sight(_ nodes: [RedisNode]) -> [Sighting] {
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
        mode = up.lazy.compactMap { Redis.Mode(rawValue: $0.facts["mode"] ?? "") }.first ?? .single
        if !up.isEmpty { wantsLogin = mode != .sentinel }
        let groups = mode == .sentinel ? watched(by: given) : mode == .cluster ? shards(of: given) : [replicaSet(given)]
        let version = (holders + up).lazy.compactMap { seen in
            ["valkey", "redis"].lazy.compactMap { name in seen.facts["\(name)_version"].map { "\(name) \($0)" } }.first
        }.first
        return ClusterLook(version: version, groups: groups)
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
    private static func members(_ all: [Sighting]) -> [MemberLook] {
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

    private func watched(by given: [Sighting]) -> [MemberGroup] {
        var guides = given.map(\.member)
        for place in guides.indices { guides[place].role = .gateway }
        let up = given.filter { $0.member.state == .up }.map(\.node)
        (holders, sentinels) = ([], [])
        func lacking(_ reason: String) -> [MemberGroup] {
            var primary = MemberLook(identity: "the primary")
            (primary.role, primary.state) = (.leader, .hidden(reason: reason))
            return [MemberGroup(.idle, asked: guides + [primary])]
        }
        let listed = (try? ask([["SENTINEL", "MASTERS"]], of: [up[0]])[0].get())?.answers[0].elements ?? []
        let names = servers.topology.value.name.map { [$0] } ?? listed.compactMap { ServerState.pairs($0)["name"] }
        guard names.count == 1 else {
            return lacking("the Sentinel lists \(names.count) primaries; name one, as in 'redis[primary=mymaster]'")
        }
        let questions = ["get-master-addr-by-name", "MASTER", "SENTINELS", "SLAVES"].map { ["SENTINEL", $0, names[0]] }
        var replicas: [RedisNode] = []
        for case (let guide, .success((_, let answers))) in zip(up, ask(questions, of: up)) {
            let find = { (host: String?, port: String?) in
                self.servers.node(host: host ?? "", port: port.flatMap { Int64($0) } ?? -1, namedBy: guide.endpoint)
            }
            guard let primary = find(answers[0].elements.first?.text, answers[0].elements.last?.text) else { continue }
            let peers: [[String: String]]? =
                if case .array(let list) = answers[2] { list.map(ServerState.pairs) } else { nil }
            sentinels.append(
                SentinelView(map: RedisMap(primary: primary), facts: ServerState.pairs(answers[1]), peers: peers))
            replicas += answers[3].elements.prefix(Self.mostNodes).map(ServerState.pairs).compactMap {
                find($0["ip"], $0["port"])
            }
        }
        guard !sentinels.isEmpty else { return lacking("no Sentinel names a primary '\(names[0])'") }
        let nodes = (sentinels.map { $0.map.primaries[0] } + replicas).orderedGroups(by: \.endpoint.address).map(
            \.members[0])
        var seen = sight(Array(nodes.prefix(Self.mostNodes)))
        if seen[0].member.isHidden { seen[0].member.role = .leader }
        holders = seen.filter { $0.member.state == .up }
        return [MemberGroup(.primary, asked: Self.members(seen)), MemberGroup(.idle, asked: guides)]
    }

    private func shards(of given: [Sighting]) -> [MemberGroup] {
        let guide = given.filter { $0.member.state == .up }[0].node
        let text = (try? ask([["CLUSTER", "NODES"]], of: [guide])[0].get())?.answers[0].text ?? ""
        let entries = RedisClusterEntry.all(in: text).prefix(Self.mostNodes).compactMap { entry in
            servers.node(host: entry.host, port: Int64(entry.port), namedBy: guide.endpoint).map {
                (entry: entry, node: $0)
            }
        }
        guard !entries.isEmpty else {
            holders = given.filter { $0.member.state == .up }
            return [MemberGroup(.idle, asked: given.map(\.member) + [MemberLook(listedAs: "the rest of the cluster")])]
        }
        // The given servers have just been asked.
        let others = sight(
            entries.map(\.node).filter { node in !given.contains { $0.node.endpoint.address == node.endpoint.address } }
        )
        let seen = entries.compactMap { entry, node in
            (given + others).first { $0.node.endpoint.address == node.endpoint.address }.map { own in
                var own = own
                own.member.role = entry.primary == nil ? .leader : entry.mayTakeOver ? .follower : .learner
                if entry.hasFailed { own.member.trouble = own.member.trouble ?? "counts as failed in the cluster" }
                return (entry: entry, own: own)
            }
        }
        holders = seen.map(\.own).filter { $0.member.state == .up }
        let outside = given.filter { own in
            own.member.state != .up && !seen.contains { $0.own.member.identity == own.member.identity }
        }
        return seen.orderedGroups { $0.entry.primary ?? $0.entry.id }.map { _, shard in
            let hasSlots = shard.contains(where: \.entry.hasSlots)
            let members = shard.map { _, own in
                var member = own.member
                if !hasSlots { member.role = .learner }
                return member
            }
            return MemberGroup(hasSlots ? .primary : .idle, asked: members)
        } + [MemberGroup(.idle, asked: outside.map(\.member))]
    }
}

/// A line of `CLUSTER NODES`.
struct RedisClusterEntry {
    let id: String
    let host: String
    let port: UInt16
    /// The ID of a replica's primary.
    let primary: String?
    let hasFailed: Bool
    let hasSlots: Bool
    let mayTakeOver: Bool

    static func all(in text: String) -> [RedisClusterEntry] {
        text.split(whereSeparator: \.isNewline).map { $0.split(separator: " ") }.compactMap { words in
            guard words.count >= 8, let (host, port) = hostAndPort(in: words[1].prefix { $0 != "@" }), port != 0,
                case let flags = words[2].split(separator: ","), !flags.contains("handshake")
            else { return nil }
            return RedisClusterEntry(
                id: String(words[0]), host: host, port: port, primary: words[3] == "-" ? nil : String(words[3]),
                hasFailed: flags.contains("fail") || flags.contains("fail?"), hasSlots: words.count > 8,
                mayTakeOver: !flags.contains("nofailover"))
        }
    }
}

extension RedisNodes {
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
    private func onlyPrimary(_ control: Control) -> RedisNode? {
        let answers: [Result<RESPValue, Failure>] = control.askEach(Array(endpoints.indices), within: .seconds(1)) {
            [self] server, _, call in
            control.kept("role \(server)") { route($0, to: node(server), for: purpose(ofAsking: node(server))) }
                .use(call) { connection in connection.ask(["HELLO", "2"], call) { call.answer($0) } }
        }
        let primaries = answers.indices.filter { (try? answers[$0].get()).map(ServerState.pairs)?["role"] == "master" }
        return primaries.count == 1 ? node(primaries[0]) : nil
    }
}
