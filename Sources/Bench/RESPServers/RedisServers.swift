import Deployments
import LoadGeneration
import LoopbackRuntime
import Records
import Synchronization
import UserText

/// Servers of the Redis protocol: those under `--connect`, or one that a user's command starts for the trial.
///
/// `rooms` and `lines` belong to the thread of the harm watch.
final class RedisServers: SharedDeployment, ObservingDeployment, @unchecked Sendable {
    /// Where the load goes. If a single server redirects writes, that is the redirection's target.
    private(set) var addresses: [SocketAddress] = []
    /// All servers, also those that get no load.
    private var watched: [SocketAddress] = []
    /// The plan's names of `addresses`.
    private var names: [String] = []
    private let request: DeploymentRequest
    private let started: StartedServer?
    private var warnings: [String] = []
    /// The plan's names of the replicas that get no load.
    private var idleReplicas: [String] = []
    private var evictions: [EvictionWatch] = []
    private var rooms: [RedisRoom] = []
    /// The connections to the servers that get load, are Redis and have other users.
    private var lines: [RedisLine] = []
    /// Its places are those in `lines`.
    private var holders = HeartbeatHolders()
    private lazy var poll = InfoPoll(watched, request.interruption)
    private var lastUsage: [MemberUsage?] = []
    /// The servers that were found to have exited or restarted.
    private let lost = Mutex<[NodeIncident]>([])

    /// Checks that the servers answer and can take the load.
    init(_ request: DeploymentRequest) throws {
        self.request = request
        started = try request.server.map {
            try StartedServer($0, in: request.folder, interruption: request.interruption)
        }
        let texts = started.map { ["\($0.address)"] } ?? request.plan.connect
        var addressOfRun: [String: String] = [:]
        let probes = try texts.map { try ServerProbe($0, request.passwords) }
        // A client that loses its connection turns to the next server. On a replica or on another primary it would miss
        // writes, which would pass for a violation. A lock's clients need each of their servers.
        let needsAll = request.plan.family == .locks || probes.allSatisfy(\.state.isReplica)
        let primary = zip(texts, probes).first { $1.state.isPrimary }?.0
        for (text, probe) in zip(texts, probes) {
            let getsLoad = needsAll || (probe.state.isPrimary ? text == primary : !probe.state.isReplica)
            if !getsLoad, probe.state.isPrimary {
                warnings.append("\(text) got no load: it is a primary of its own; to compare two servers, run each")
            }
            if !getsLoad, probe.state.isReplica { idleReplicas.append(text) }
            try probe.state.checkFit(request.plan, leavesSpare: false)
            if let run = probe.state.run, let other = addressOfRun.updateValue(text, forKey: run) {
                throw TrialError.sameServer(first: other, second: text)
            }
            let elsewhere =
                texts.count == 1 ? try probe.redirection(prefix: request.plan.workload.keyPrefix ?? "") : nil
            var loaded = probe
            if let elsewhere, elsewhere != probe.socket {
                if probe.state.facts["coordbench_wire_version"] == nil { loaded = try ServerProbe(at: elsewhere) }
                warnings.append("\(probe.socket) sends writers to \(elsewhere), which was measured instead")
            }
            // A server that was started for this trial has no other users.
            if started == nil { try protect(loaded, getsLoad: getsLoad) }
            if let watch = EvictionWatch(loaded, request.interruption) { evictions.append(watch) }
            watched.append(elsewhere ?? probe.socket)
            guard getsLoad else { continue }
            addresses.append(elsewhere ?? probe.socket)
            names.append(text)
        }
        // A restart before the first window loses data too.
        _ = usage()
    }

    private func protect(_ probe: ServerProbe, getsLoad: Bool) throws {
        let (state, plan) = (probe.state, request.plan)
        try state.check(plan, allowsEviction: request.allowsEviction)
        guard state.hidesFacts || ServerIdentity.names.contains(ServerIdentity(facts: state.facts)?.system ?? "") else {
            return
        }
        let line = RedisLine(probe.socket)
        let keys = (0..<RedisRoom.keysNeeded).map { "\(plan.workload.keyPrefix ?? "")room\($0)" }
        rooms.append(try RedisRoom(state, plan, allowsEviction: request.allowsEviction, keys: keys, ask: line.ask))
        if getsLoad { lines.append(line) }
    }

    private var skipsServers: Bool { addresses.count < watched.count }

    /// Servers that `coordbench clean` can't search aren't looked after either.
    private var isSweepable: Bool { !lines.isEmpty }

    var abilities: DeploymentAbilities {
        var abilities = DeploymentAbilities(shared: isSweepable ? self : nil)
        abilities.presenceProbes = { [addresses] in addresses.map(PresenceProbe.init(pinging:)) }
        if skipsServers { abilities.presentAddresses = names }
        // Among several servers of any kind, the first needn't lead.
        if watched.count == 1, case let only = addresses[0], only.port != 0 {
            abilities.findLeaders = { [SeenLeader(identity: "", address: (only.host, only.port))] }
        }
        return abilities
    }

    func danger() -> String? { rooms.compactMap { $0.danger() }.first }

    private var heartbeat: String { (request.plan.workload.keyPrefix ?? "") + SignOfLife.heartbeatName }

    func beat(_ number: Int) throws {
        try holders.note(lines.map { $0.set(heartbeat, to: "\(number)") }) { $0 == .unanswered }
    }

    func lacksHeartbeat() throws -> Bool { try lines.allSatisfy { try $0.ask([["GET", heartbeat]]) == [.null] } }

    func finishRemoval() {}

    var mayFailOverUnfollowed: Bool { skipsServers }

    func removeHeartbeat() throws {
        let outcomes = lines.map { line in Result { try line.delete(heartbeat) } }
        if let (_, failure) = holders.keeper(after: outcomes) { throw failure }
    }

    func usage() -> [MemberUsage?] {
        let usage = poll.facts().map { facts in
            var usage = facts.map(MemberUsage.init)
            // A pool's rows are named after the balancer, which runs in the client.
            usage?.version = facts.flatMap(ServerIdentity.init).flatMap { $0.pool == nil ? $0.title : nil }
            return usage
        }
        for (place, before) in lastUsage.enumerated() where !request.isCancelled {
            guard let before, let end = end(of: place, before, usage[place]) else { continue }
            lost.withLock { if !$0.contains(where: { $0.node == place }) { $0.append(.init(node: place, end: end)) } }
        }
        lastUsage = usage
        return usage
    }

    /// How a server has ended since the last reading; nil if it hasn't.
    private func end(of place: Int, _ before: MemberUsage, _ now: MemberUsage?) -> String? {
        do throws(RuntimeError) {
            let start = if let now { now.start } else { MemberUsage(facts: try poll.reconnect(place)).start }
            return start == before.start ? nil : "it was restarted"
        } catch {
            // A server that is merely slow is no incident.
            return if case .socket(_, let reason) = error { "it can't be reached any longer (\(reason))" } else { nil }
        }
    }

    func incidents() -> [NodeIncident] { lost.withLock { $0 } }

    func check(after failure: (any Error)?) throws {
        try started?.checkRunning("under load")
        if let failure { throw started?.failure("didn't take the load: \(failure)") ?? failure }
    }

    func advice(onRemoving listings: [String], after errors: [String]) -> String? {
        guard started == nil, let address = try? ServerAddress(parsing: request.plan.connect[0]) else { return nil }
        if errors.contains(where: { $0.hasSuffix("serves only GET and SET") }) {
            return "it has no command that deletes"
        }
        if errors.contains(where: { $0.hasPrefix("READONLY") }) {
            return "clean its primary, since it is a replica now"
        }
        let client = ShellText.text(of: ["redis-cli", "-c"] + address.clientArguments)
        let denial = errors.last { $0.hasPrefix("NOPERM") }
        let rights = denial.map { "it answered '\($0)', so a user with more rights is needed; " } ?? ""
        let all = listings + (isSweepable ? ["echo DEL \(heartbeat)"] : [])
        return rights + "this removes them: " + all.map { "\($0) | \(client) > /dev/null" }.joined(separator: "; ")
    }

    func observe(_ trial: TrialRecord) -> ServerObservation {
        var seen = ServerObservation()
        let found = evictions.compactMap(\.eviction)
        seen.notes = warnings + found.map(\.note)
        seen.causes = found.map(\.cause)
        if let replica = idleReplicas.first, trial.plan.hasCommands {
            seen.blindSpots.append(
                "nothing shows that the replica \(replica) still follows; "
                    + "name the system redis, whose driver compares replicas, or leave it out of --connect")
        }
        return seen
    }

    func stop(withinNanoseconds limit: UInt64) {
        rooms = []
        started?.stop()
    }
}

extension DeploymentRequest {
    /// Checks the servers of the Redis protocol that the trial names, or starts the one that its command gives.
    package func respServers() throws -> any Deployment { try RedisServers(self) }
}
