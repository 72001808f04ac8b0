import Workload
import Synchronization
import Builds
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import RESPServers
import Records

/// The nodes of one of our algorithms: in processes of their own, here or on ranks, or all in this process.
final class LocalNodes: ObservingDeployment, @unchecked Sendable {  // only `incidents` is called from other threads
    let addresses: [SocketAddress]
    let firstLeader: NodeID
    let cluster: any RunningCluster
    let starts: NodeStarts
    /// The restarts that have failed.
    private let failedStarts = Mutex<[NodeIncident]>([])
    /// Chooses the sectors that reach the disk when the power is lost.
    private var random: SeededGenerator
    private let ranks: (any RemoteNodes)?
    private let assumptions: TrialAssumptions
    private let costs: [OperationCost]
    private let roster: Roster?
    private var poll: InfoPoll
    private var strains: NodeStrains
    private var clockOffsets: [NodeID: Int64] = [:]
    private var tally = NodeTally()
    private var term: UInt64?
    /// The nodes that are down after a loss of power or of their data.
    private var emptied: Set<Int> = []
    private var isSurrounded = false
    private let hasLeader: Bool
    private let lacksPace: Bool
    private let interruption: Interruption

    init(_ system: ResolvedSystem, _ request: DeploymentRequest, _ environment: TrialEnvironment) throws {
        let plan = request.plan
        let (entry, own) = (try system.required(system.entry.cluster), try system.required(system.own))
        let (variant, roles) = (system.variant, ClusterRoles(of: own, nodes: plan.nodes))
        assumptions = try TrialAssumptions(system, of: plan)
        roster = roles.roster
        (strains, hasLeader, interruption) = (NodeStrains(nodes: plan.nodes), roles.hasLeader, environment.interruption)
        costs = own.costs(nodes: plan.nodes)
        try AtomicFile.makeFolder(request.folder)
        lacksPace = plan.paceMilliseconds != nil && plan.pairing != nil && Self.lacksPace(variant, plan, environment)
        var launch = NodeLaunch(
            executable: environment.executable, system: lacksPace ? plan.variant : variant.description,
            nodes: plan.nodes,
            durability: plan.durability, dataFolder: request.folder,
            cluster: MonotonicClock.wall() ^ UInt64(plan.number) << 56, seed: plan.seed)
        launch.moreArguments = environment.nodeArguments
        launch.drawSecret(mayBeOlder: plan.pairing != nil)
        ranks = try plan.ranks.flatMap { try environment.job?.nodes(launch, on: $0) }
        random = SeededGenerator(seed: plan.seed)
        starts = NodeStarts(launch, keepsOutput: plan.followsEvents || environment.hidesNodeOutput)
        if ranks == nil, plan.isolation == .processes {
            cluster = try starts.cluster { request.isCancelled }
        } else {
            cluster =
                try ranks?.start() ?? entry.start(launch, variant.options, plan.isolation, environment.interruption)
        }
        do {
            firstLeader = try cluster.waitUntilReady(
                timeoutNanoseconds: plan.pace.timeout(.seconds(30)), isCancelled: { request.isCancelled })
        } catch {
            cluster.stop()
            throw error
        }
        addresses = cluster.addresses.map(\.client)
        poll = InfoPoll(addresses, environment.interruption)
    }

    /// Whether the nodes' program refuses the option of the pace, as an earlier build in a comparison does.
    private static func lacksPace(_ paced: Variant, _ plan: PlannedTrial, _ environment: TrialEnvironment) -> Bool {
        do {
            try NodeInterface.check(
                environment.executable, title: plan.variant, system: paced.description, nodes: plan.nodes)
            return false
        } catch {
            return "\(error)".contains(Pace.option)
        }
    }

    /// Asks some nodes for `INFO` on new connections; the others have no answer.
    func facts(of members: [Int], within nanoseconds: UInt64) -> [[String: String]?] {
        let patience = interruption.patience(nanoseconds: nanoseconds)
        let connections = addresses.indices.map {
            members.contains($0) ? try? ControlConnection(to: addresses[$0], patience: patience) : nil
        }
        let all = ControlConnection.infos(of: connections, patience: patience)
        tally.note(all)
        return all
    }

    func progress(of members: [Int], withinNanoseconds limit: UInt64) -> [(node: Int, applied: UInt64?)]? {
        facts(of: members, within: limit).enumerated().compactMap { node, facts in
            facts.map { (node, $0["last_applied"].flatMap { UInt64($0) }) }
        }
    }

    func leader(among members: [Int]) -> NodeID? {
        let all = facts(of: members, within: .milliseconds(500))
        let leader = ClusterRoles.leader(
            among: all.map { facts in
                facts.map { facts in
                    NodeStatus(
                        role: facts["role"] ?? "", isLeader: facts["is_leader"] == "1",
                        leader: facts["leader"].flatMap { UInt32($0) }.map { NodeID($0) })
                }
            })
        term = leader.flatMap { all[Int($0.rawValue)] }.flatMap { $0["term"] ?? $0["epoch"] }.flatMap { UInt64($0) }
        return leader
    }

    func apply(_ fault: Fault) throws {
        if case .order(let order) = fault, let roster { return try give(order, to: roster.receiver(of: order)) }
        strains.apply(fault)
        // A node that restarts must not get the failure that has ended it.
        sendStrains()
        switch fault {
        case .clockSkew(let node, let offset):
            try apply(.clockJump(node, nanoseconds: offset - clockOffsets[node, default: 0]))
        case .clockJump(let node, let jump):
            clockOffsets[node, default: 0] &+= jump
            try cluster.apply(fault)
        case .killAt(let node, _) where fault.powerLoss != nil: try cutPower(of: node, isTorn: fault.powerLoss == .torn)
        case .wipe(let node): try wipe(Int(node.rawValue))
        case .restart(let node): try restart(Int(node.rawValue))
        default: if !fault.isEmulated { try cluster.apply(fault) }
        }
    }

    private func restart(_ node: Int) throws {
        do {
            try cluster.restart(node)
            emptied.remove(node)
        } catch {
            if cluster.processes[node] == 0, !interruption.isRequested {
                failedStarts.withLock { $0.append(NodeIncident(node: node, end: "it didn't start again: \(error)")) }
            }
            throw error
        }
    }

    private func wipe(_ node: Int) throws {
        try cluster.kill(node)
        emptied.insert(node)
        FileTree.remove(starts.launch.folder(of: node))
        starts.addToNextStart(of: node, ["--replacement"])
    }

    /// Lets nodes run for a moment in which no sync ends.
    private func withholdSyncs(of nodes: [NodeID], _ stakes: PowerStakes) {
        guard strains.withholdSyncs(of: nodes) else { return }
        sendStrains()
        Pause.milliseconds(20)
        stakes.place()
    }

    private func cutPower(of id: NodeID, isTorn: Bool) throws {
        let node = Int(id.rawValue)
        try cluster.kill(node)
        emptied.insert(node)
        strains.releaseSyncs(of: node)
        try PowerCut.strike(folder: starts.launch.folder(of: node)) { isTorn && random.chance(0.5) }
    }

    private func sendStrains() {
        for node in addresses.indices { (cluster as? ProcessCluster)?.setStrain(strains[node], of: node) }
    }

    var abilities: DeploymentAbilities {
        var abilities = DeploymentAbilities(
            surround: surround, snapshots: { [self] in tally.snapshots(endingAfter: $0) })
        abilities.term = { [self] in term }
        abilities.withholdSyncs = withholdSyncs
        abilities.presenceProbes = { [addresses] in addresses.map(PresenceProbe.init(pinging:)) }
        guard ranks == nil else { return abilities }
        abilities.memberFiles = addresses.indices.map {
            MemberFiles(data: starts.launch.folder(of: $0), output: starts.output(of: $0))
        }
        return abilities
    }

    private func surround(with surroundings: Surroundings?) {
        if !isSurrounded, surroundings != nil, hasLeader { tally.begin(isComplete: askAll()) }
        isSurrounded = surroundings != nil
        strains.reset(to: surroundings ?? Surroundings())
        sendStrains()
        if surroundings == nil, hasLeader { tally.end(isComplete: askAll()) }
    }

    /// Returns whether all running nodes have answered.
    private func askAll() -> Bool {
        let running = addresses.indices.filter { cluster.processes[$0] != 0 }
        return facts(of: running, within: .seconds(2)).compactMap(\.self).count == running.count
    }

    private func give(_ order: OperatorOrder, to receiver: NodeID) throws {
        guard case .error(let line) = try ControlConnection(to: addresses[Int(receiver.rawValue)]).ask(order.words)
        else { return }
        throw DeploymentError("node \(receiver) refused it: \(line.text)")
    }

    func hasDiedAtPoint(_ member: Int) -> Bool? { emptied.contains(member) ? true : cluster.hasDiedAtPoint(member) }

    func disarm(_ member: Int) {
        try? cluster.kill(member, at: nil)
        strains.withdrawDiskFailure(of: member)
        sendStrains()
    }

    func usage() -> [MemberUsage?] {
        let all = poll.facts().enumerated().map { member, facts in
            // A node that a fault has killed may have restarted.
            facts ?? (cluster.processes[member] == 0 ? nil : try? poll.reconnect(member))
        }
        tally.note(all)
        return all.map { $0.map(MemberUsage.init) }
    }

    func incidents() -> [NodeIncident] { cluster.incidents() + failedStarts.withLock { $0 } }

    func observe(_ trial: TrialRecord) -> ServerObservation {
        var seen = assumptions.observe(trial)
        seen.costs = costs
        seen.extras = tally.extras
        guard lacksPace else { return seen }
        seen.notes.append(
            "a build of \(trial.plan.variant) has no option \(Pace.option), so it keeps its timeouts for loopback; "
                + "for equal timeouts, set them in the options of both sides")
        return seen
    }

    func stop(withinNanoseconds limit: UInt64) {
        cluster.stop(withinNanoseconds: limit)
        ranks?.close()
    }
}
