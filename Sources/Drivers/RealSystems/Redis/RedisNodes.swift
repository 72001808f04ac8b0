import ByteCoding
import Deployments
import LoopbackRuntime
import ProtocolKit
import RESP
import RESPServers
import Records
import Synchronization
import UserText
import Verification

/// The servers of Redis: one, a primary with replicas and Sentinels, a Redis Cluster, or independent ones.
final class RedisNodes: ServerGroup {
    struct Topology {
        var mode: Redis.Mode
        var map: RedisMap
        /// The servers that know the map; empty if it never changes.
        var guides: [RedisNode] = []
        /// The name under which Sentinel knows the primary.
        var name: String?
        /// Whether each server takes writes to all keys.
        var isSpread = false
    }

    struct WatchedRoom: @unchecked Sendable {  // one thread at a time looks
        let room: RedisRoom
    }

    let endpoints: [Endpoint]
    let notes = ServerNotes()
    let topology: Guarded<Topology>
    /// The driver deletes its keys one by one, since a search for the prefix would visit all keys of others.
    let removesData = false
    let login: ServerLogin
    /// The login of the Sentinels under `--connect`; nil if it is that of the data.
    private let sentinelLogin: ServerLogin?
    let plan: PlannedTrial
    private let allowsEviction: Bool
    /// The watches over the memory of running primaries.
    let rooms = Guarded<[WatchedRoom]>([])
    /// Its places are those of independent servers, or 0 for the primary.
    let heartbeatHolders = Guarded(HeartbeatHolders())
    /// The servers that have been seen as a primary or a replica when a mark was written.
    let dataNodes = Guarded<[ServerPlace: RedisNode]>([:])
    /// The servers whose data has been asked for. One that leaves its primary is no longer named by it.
    let comparedNodes = Guarded<[RedisNode]>([])
    /// Whether a primary was replaced during the trial.
    let hasFailedOver = Guarded(false)
    /// The primary that the Sentinels named for the final reads; nil if they didn't agree on one.
    let finalPrimary = Guarded<SocketAddress?>(nil)
    /// The nodes that have answered a lock's clients during the load; nil for other services.
    let lockServers = Mutex<Set<SocketAddress>?>(nil)
    let hasAwaitedSentinels = Guarded(false)
    /// Whether the clients must take the topology's map in place of their own.
    let isRedirected = Atomic(false)
    /// The `run_id` of each running primary before the load.
    private let runs = Guarded<[SocketAddress: String]>([:])
    private let hasReplicas = Guarded(false)
    private let hasLog = Guarded(false)
    private let evictionsBefore = Guarded<UInt64?>(nil)
    /// The nodes that servers have named, since looking a name up blocks.
    private let named = Guarded<[String: RedisNode]>([:])

    /// - Parameter sentinels: those of a managed cluster, one for each member.
    init(
        _ endpoints: [Endpoint], _ plan: PlannedTrial, mode: Redis.Mode, name: String?, sentinels: [Endpoint] = [],
        login: ServerLogin = ServerLogin(), sentinelLogin: ServerLogin? = nil, allowsEviction: Bool = true
    ) {
        self.sentinelLogin = sentinelLogin
        (self.endpoints, self.plan, self.login, self.allowsEviction) = (endpoints, plan, login, allowsEviction)
        let map = RedisMap(primary: RedisNode(server: 0, endpoint: endpoints[0]))
        topology = Guarded(
            Topology(mode: mode, map: map, guides: sentinels.enumerated().map(RedisNode.init), name: name))
    }

    func node(_ server: Int) -> RedisNode { RedisNode(server: server, endpoint: endpoints[server]) }

    /// The node that a server names. Without a host it is on that server's.
    func node(host: String, port: Int64, namedBy source: Endpoint) -> RedisNode? {
        guard let port = UInt16(exactly: port) else { return nil }
        // The members of a managed cluster may announce the relay, which clients don't pass.
        if plan.connect.isEmpty {
            let own = endpoints.indices.filter { endpoints[$0].address.port == port }
            return (own.first { endpoints[$0].host == host } ?? own.first).map(node)
        }
        // A host's names, its loopback among them, mean other servers on this machine.
        if NamespaceNetwork.covers(source.address.host) {
            let speaker = endpoints.firstIndex { $0.address.host == source.address.host }
            guard let server = NamespaceNetwork.owning(source.address.host)?.node(called: host, by: speaker) else {
                return nil
            }
            var endpoint = endpoints[server]
            endpoint.address = SocketAddress(host: endpoint.address.host, port: port)
            return RedisNode(server: server, endpoint: endpoint)
        }
        let name = host.isEmpty ? source.host : host
        if let known = named.value["\(name) \(port)"] { return known }
        guard let address = try? SocketAddress.resolving(name, port: port)[0] else { return nil }
        let node = RedisNode(
            server: endpoints.firstIndex { $0.address == address } ?? 0,
            endpoint: Endpoint(address: address, host: name, tls: source.tls))
        named.update { $0["\(name) \(port)"] = node }
        return node
    }

    func route(_ seat: Seat, to node: RedisNode, for purpose: RedisConnection.Purpose) -> Route<RedisConnection> {
        Route(seat, servers: [node.server]) { [self] _ in connection(seat, to: node, for: purpose) }
    }

    func setSpread(_ isSpread: Bool) { topology.update { $0.isSpread = isSpread } }

    /// A route to a client's own server, or to the next one that is up.
    func spreadRoute(_ seat: Seat) -> Route<RedisConnection> {
        Route(seat, servers: order(from: seat.number)) { [self] in connection(seat, to: node($0), for: .data) }
    }

    private func connection(_ seat: Seat, to node: RedisNode, for purpose: RedisConnection.Purpose) -> RedisConnection {
        let login = purpose == .sentinel ? sentinelLogin ?? login : login
        let connection = RedisConnection(seat, to: node, login: login, for: purpose)
        let address = node.endpoint.address
        if address != endpoints[node.server].address { connection.errorSuffix = " at its node \(address)" }
        return connection
    }

    /// How a node is asked about the topology.
    func purpose(ofAsking node: RedisNode) -> RedisConnection.Purpose {
        let isNamed = endpoints.contains { $0.address == node.endpoint.address }
        return isNamed && [.auto, .sentinel].contains(topology.value.mode) ? .sentinel : .guide
    }

    func route(_ seat: Seat, toGuides guides: [RedisNode]) -> Route<RedisConnection> {
        Route(seat, servers: guides.indices.map { ($0 + seat.number) % guides.count }) { [self] in
            connection(seat, to: guides[$0], for: purpose(ofAsking: guides[$0]))
        }
    }

    func askForMap(
        _ topology: Topology, _ guide: Route<RedisConnection>, _ work: Pending, then: @escaping (RedisMap) -> Void
    ) {
        let isCluster = topology.mode == .cluster
        guide.use(work) { connection in
            let question =
                isCluster ? ["CLUSTER", "SLOTS"] : ["SENTINEL", "get-master-addr-by-name", topology.name ?? ""]
            connection.ask(question, work) { [self] answer in
                let find = { self.node(host: $0, port: $1, namedBy: connection.endpoint) }
                let address = answer.elements.compactMap(\.text)
                let primary = address.count == 2 ? find(address[0], Int64(address[1]) ?? -1) : nil
                if let map = isCluster ? RedisMap(slots: answer, node: find) : primary.map(RedisMap.init) {
                    return then(map)
                }
                let said = if case .error(let line) = answer { ": \(connection.shown(line))" } else { "" }
                connection.refuse(
                    work, .notDone(.noLeader, "it names no primary for \(question.joined(separator: " "))\(said)"))
            }
        }
    }

    // MARK: Control

    func ask(_ words: [String], of node: RedisNode, _ control: Control) throws -> RESPValue {
        let outcome: Result<RESPValue, Failure> = control.askEach([node.server], within: .seconds(10)) {
            [self] _, seat, call in
            route(seat, to: node, for: purpose(ofAsking: node)).use(call) { $0.ask(words, call, then: call.answer) }
        }[0]
        // A node that another has named isn't among the trial's addresses.
        return try outcome.mapError { DeploymentError("\(node.endpoint.address): \(Printable.line($0.text))") }.get()
    }

    /// The answer to `INFO` or `CLUSTER INFO`; empty if the user may not ask.
    func facts(_ words: [String] = ["INFO"], of node: RedisNode, _ control: Control) throws -> [String: String] {
        let answer = try ask(words, of: node, control)
        return (try? ControlConnection.facts(answer)) ?? [:]
    }

    /// Adds the server's role if `INFO` has been refused. `HELLO` needs no right.
    func addingRole(to facts: [String: String], of node: RedisNode, _ control: Control) -> [String: String] {
        guard facts.isEmpty, let greeting = try? ask(["HELLO", "2"], of: node, control) else { return facts }
        guard let role = ServerState.pairs(greeting)["role"] else { return facts }
        return ["role": role == "replica" ? "slave" : role]
    }

    func status(of member: Int, _ seat: Seat, _ call: Call<MemberStatus>) {
        let topology = topology.value
        route(seat, to: node(member), for: purpose(ofAsking: node(member))).use(call) { connection in
            connection.ask(["INFO", "server"], call) { [self] answer in
                let facts = (try? ControlConnection.facts(answer)) ?? [:]
                let name = facts["valkey_version"] == nil ? "redis" : "valkey"
                var status = MemberStatus(
                    version: facts["\(name)_version"].map { "\(name) \($0)" }, identity: "\(member)")
                guard topology.mode == .sentinel, plan.connect.isEmpty else { return call.answer(status) }
                askForMap(topology, route(seat, to: topology.guides[member], for: .guide), call) { map in
                    status.leader = "\(map.primaries[0].server)"
                    call.answer(status)
                }
            }
        }
    }

    func prepare(_ control: Control) throws {
        try join(control)
        guard !plan.connect.isEmpty else { return }
        for (place, node) in holders.enumerated() {
            // The control outlives the watch that uses the room, and holds this object through its clients.
            let ask: RedisRoom.Pipeline = { [unowned self, unowned control] in try pipeline($0, to: node, control) }
            var state = try state(of: node, control)
            try state.learn(ask)
            try state.check(plan, allowsEviction: allowsEviction)
            let keys = keys(named: "room", on: place, count: RedisRoom.keysNeeded)
            guard keys.count == RedisRoom.keysNeeded else { continue }
            let room = try RedisRoom(state, plan, allowsEviction: allowsEviction, keys: keys, ask: ask)
            rooms.update { $0.append(WatchedRoom(room: room)) }
        }
    }

    /// Keys of the trial that lie on one of the ``holders``. A hash tag may keep all keys off it.
    func keys(named name: String, on place: Int, count: Int = 1) -> [String] {
        let (found, prefix) = (topology.value, plan.workload.keyPrefix ?? "")
        let keys = (0..<1 << 18).lazy.map { "\(prefix)\(name)\($0)" }
            .filter { found.mode != .cluster || found.map.place(of: Bytes($0)) == place }
        return Array(keys.prefix(count))
    }

    func join(_ control: Control) throws {
        try locate(control)
        let states = try states(control)
        hasReplicas.set(states.contains { $0.facts["connected_slaves"] != "0" })
        hasLog.set(states.allSatisfy { $0.facts["aof_enabled"] == "1" })
        guard !plan.connect.isEmpty else { return }
        notes.add("mode \(topology.value.mode.rawValue)")
        // The processes of servers that the trial has started are watched, and a fault may restart them.
        for (node, state) in zip(holders, states) where plan.subject.sharesServers {
            runs.update { $0[node.endpoint.address] = state.facts["run_id"] }
        }
        evictionsBefore.set(states.compactMap(\.evictedKeys).reduce(0, &+))
    }

    /// Finds the primaries.
    ///
    /// - Parameter takesIndependent: whether several primaries that don't know each other are no error.
    func locate(takesIndependent: Bool = false, _ control: Control) throws {
        var found = topology.value
        if !plan.connect.isEmpty { try recognise(&found, takesIndependent: takesIndependent, control) }
        if found.mode == .cluster { found.guides = endpoints.indices.map(node) }
        topology.set(found)
        if !found.guides.isEmpty { try askForPrimaries(control) }
        guard found.mode == .cluster else { return }
        // A fault may hit all the given nodes, and the others still know the map.
        let others = holders.filter { node in !endpoints.contains { $0.address == node.endpoint.address } }
        topology.update { $0.guides += others }
    }

    /// Takes the primaries from the first guide that answers.
    func askForPrimaries(_ control: Control) throws {
        let found = topology.value
        var failures: [any Error] = []
        for guide in found.guides {
            do {
                let map: RedisMap = try control.ask(guide.server) { seat, call in
                    self.askForMap(found, self.route(seat, toGuides: [guide]), call, then: call.answer)
                }
                return topology.update { $0.map = map }
            } catch {
                failures.append(error)
            }
        }
        if let failure = failures.first { throw failure }
    }

    /// Finds out what running servers are.
    private func recognise(_ found: inout Topology, takesIndependent: Bool, _ control: Control) throws {
        let all = try endpoints.indices.map { try facts(of: node($0), control) }
        // `HELLO` needs no right.
        let greeting = all[0].isEmpty ? (try? ask(["HELLO", "2"], of: node(0), control)).map(ServerState.pairs) : nil
        let mode = all[0]["redis_mode"] ?? all[0]["server_mode"] ?? greeting?["mode"]
        let said = mode.map { Redis.Mode(rawValue: $0) ?? .single }
        let primaries = all.indices.filter { addingRole(to: all[$0], of: node($0), control)["role"] != "slave" }
        if takesIndependent, found.mode == .auto, said ?? .single == .single, primaries.count > 1 {
            found.mode = .independent
        }
        if found.mode == .independent {
            let runs = all.compactMap { $0["run_id"] }
            if said ?? .single == .single, primaries.count == all.count, Set(runs).count == runs.count { return }
            throw DeploymentError(
                "Redlock needs different servers that are no replicas, Sentinels or nodes of a cluster")
        }
        if found.mode == .auto { found.mode = said ?? .single }
        guard said ?? found.mode == found.mode else {
            throw DeploymentError("\(plan.connect[0]) runs in mode \(said?.rawValue ?? ""), not \(found.mode.rawValue)")
        }
        if found.mode == .sentinel {
            found.guides = endpoints.indices.map(node)
            found.name = try found.name ?? onlyWatchedName(control)
        } else if found.mode == .single, found.isSpread {
            guard primaries.count == all.count else {
                throw DeploymentError(
                    "\(primaries.count) of the \(all.count) servers take writes, and the load needs all")
            }
        } else if found.mode == .single {
            guard primaries.count == 1 else {
                let named = all[0]["master_host"].map { "; their primary is \($0):\(all[0]["master_port"] ?? "")" }
                throw DeploymentError(
                    "\(primaries.count) of the \(all.count) servers take writes, and the load needs exactly one"
                        + plan.advice(onWriters: primaries.count)
                        + Printable.line(String((primaries.isEmpty ? named ?? "" : "").prefix(300))))
            }
            found.map = RedisMap(primary: node(primaries[0]))
        }
    }

    private func onlyWatchedName(_ control: Control) throws -> String {
        guard case .array(let primaries) = try ask(["SENTINEL", "MASTERS"], of: node(0), control) else {
            throw DeploymentError(
                "the Sentinel doesn't list its primaries for this login; name one, as in "
                    + "'\(plan.systemName)[primary=mymaster]', or grant +sentinel|masters")
        }
        let names = primaries.compactMap { $0.elements.dropFirst().first?.text }
        guard names.count == 1 else {
            let list = Printable.line(names.joined(separator: ", "))
            throw DeploymentError(
                "the Sentinel watches \(names.count) primaries (\(list)); name one with the option primary")
        }
        return names[0]
    }

    /// The servers that hold keys.
    var holders: [RedisNode] {
        let found = topology.value
        return found.mode == .independent ? endpoints.indices.map(node) : found.map.primaries
    }

    private func state(of node: RedisNode, _ control: Control) throws -> ServerState {
        var state = ServerState(address: "\(node.endpoint.address)", facts: try facts(of: node, control))
        state.hidesFacts = state.facts.isEmpty
        return state
    }

    /// The states of the servers that hold keys.
    private func states(_ control: Control) throws -> [ServerState] { try holders.map { try state(of: $0, control) } }

    func removeData(_ control: Control) {}

    /// Notes the evictions and restarts of running primaries.
    private func observeLosses(_ control: Control) -> ServerObservation {
        var seen = ServerObservation()
        guard let before = evictionsBefore.value, let states = try? states(control) else { return seen }
        if case let after = states.compactMap(\.evictedKeys).reduce(0, &+), after > before {
            seen.notes.append("Redis was full and evicted \(after - before) keys, which loses written values")
        }
        for (node, state) in zip(holders, states) {
            guard let first = runs.value[node.endpoint.address], state.facts["run_id"] ?? first != first else {
                continue
            }
            seen.incidents.append(IncidentRecord(node: node.server, end: "it was restarted"))
        }
        return seen
    }

    func observe(_ trial: TrialRecord, _ control: Control) -> ServerObservation {
        var seen = observeLosses(control)
        if [.sentinel, .cluster].contains(topology.value.mode) { seen.hasAsynchronousReplicas = hasReplicas.value }
        // Asking the Sentinels takes seconds.
        if trial.verdict.isCorrect, let doubt = doubtAboutFinalReads(of: trial, control) {
            seen.blindSpots.append(doubt)
        }
        if hasFailedOver.value, plan.faults.isEmpty { seen.notes.append("a primary was replaced during the trial") }
        if let note = noteOnUnfollowedFailover(control) { seen.notes.append(note) }
        guard !plan.faults.isEmpty || hasFailedOver.value else { return seen }
        let isReplicated = seen.hasAsynchronousReplicas == true
        let lacksLog = !hasLog.value && plan.durability == .memory && (plan.setsDurability || !plan.isUsersOwn)
        guard isReplicated || lacksLog else { return seen }
        let caveat =
            isReplicated
            ? "Redis replicates after it answers, and documents that a failover can lose acknowledged writes and locks"
            : "a Redis server without a log forgets its keys when it restarts"
        seen.notesOnViolation.append(caveat)
        seen.causes.append(caveat)
        if !isReplicated, plan.connect.isEmpty, trial.happenedFaults.contains(where: \.isRestart) {
            seen.breach =
                "a server restarted without a log, because the durability is memory; use --durability synced"
        }
        return seen
    }
}
