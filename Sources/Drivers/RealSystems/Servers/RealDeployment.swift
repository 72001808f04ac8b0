import LoadGeneration
import Deployments
import Foundation
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import UserText
import Verification

/// A product's servers during one trial: a managed cluster, or those under `--connect`. Other threads only
/// call ``incidents()``, and what `SharedDeployment` has.
final class RealDeployment<Program: Deployable>: ObservingDeployment, @unchecked Sendable {
    private let product: Program
    private let request: DeploymentRequest
    private let servers: Program.Servers
    /// The same servers past the relay, so that slow links don't delay a question about the leader.
    private let direct: Program.Servers
    private let control: Control
    /// The members' processes until the trial stops; nil for running servers.
    private let cluster: Guarded<(any MemberProcesses)?>
    /// Nil for a managed cluster.
    private var attendance: Attendance?
    private var settings: [String] = []
    private var version: String?
    /// How members bypassed a cut, if they did.
    private var leak: String?
    /// The number of the latest election when the load began, and the elections until it ended; nil if unknown.
    private var firstEpoch: UInt64?
    private var elections: UInt64?
    /// The number of the election that the latest leader to be found has won.
    private var term: UInt64?
    private var isSurrounded = false
    /// Says which member didn't come back after the restarts.
    private var lostMember: String?
    private var comparison = ReplicaComparison()
    /// Says which replicas had different data after the faults.
    private var divergence: String?
    /// Whether the cluster is kept for the next block.
    private var staysUp = false
    /// How long the members took to be ready.
    private var startNanoseconds: UInt64 = 0
    private let started = MonotonicClock.now()
    private(set) var firstLeader = NodeID(0)

    /// Starts a cluster, or takes that of the trial's last block.
    init(starting product: Program, _ request: DeploymentRequest) throws {
        try product.requireLibraries()
        let kept = request.kept?.take(Self.key(request.plan)) as? any MemberProcesses
        let spread = { try request.memberRanks.map { try SpreadCluster(product, request, on: $0) } }
        let cluster: any MemberProcesses = try kept ?? spread() ?? ManagedCluster(product, request)
        (self.product, self.request, self.cluster) = (product, request, Guarded(cluster))
        servers = try product.servers(in: cluster.layout, request)
        direct = cluster.layout.relaysClients ? try product.servers(in: cluster.layout.direct, request) : servers
        control = try Control(names: cluster.layout.members.map { "node \($0)" }) { request.isCancelled }
        settings = product.settings(in: cluster.layout)
        if cluster.layout.isRelayed, product.network == nil {
            settings.append("members reach each other through a relay")
        }
        if product.portsOnHosts != nil { settings.append("each node has a host of its own") }
        if cluster.layout.certificate != nil { settings.append(TrialRecord.tlsSetting) }
        if let filter = (cluster as? ManagedCluster)?.filterOfAdapters { servers.watchClients(with: filter) }
        do {
            try waitUntilReady(cluster, isNew: kept == nil)
        } catch {
            servers.leave()
            throw explained(error)
        }
        // A trial with cues looks for a defect, and not for speed.
        if kept == nil, !request.plan.followsEvents { try product.warmUp(servers, control) }
        startNanoseconds = MonotonicClock.now() - started
        comparison = ReplicaComparison(before: request.plan, of: replicated, control)
        // The messages of a block must not reach the next one.
        guard let shelf = request.kept, product.network == nil else { return }
        staysUp = kept != nil || startNanoseconds > shelf.quickStartNanoseconds
    }

    /// Checks running servers, and leaves out those that are down if the product can.
    init(connecting product: Program, _ whole: DeploymentRequest, _ demand: (PlannedTrial) -> Demand) throws {
        let all = try product.servers(at: try whole.servers(), whole)
        let attendance = try Attendance(of: all, whole, spares: product.sparesAddresses)
        let request = whole.connecting(to: attendance.present.map(\.address))
        (self.product, self.request, self.attendance, cluster) = (product, request, attendance, Guarded(nil))
        servers = attendance.absences.isEmpty ? all : try product.servers(at: try request.servers(), request)
        direct = servers
        control = try Control(names: request.plan.connect) { request.isCancelled }
        try take(attendance.present.map(\.status))
        // Some products learn their limits from a status.
        if servers !== all { _ = answers() }
        do {
            try product.admit(request.allowsEviction ? nil : demand(request.plan), to: servers, control)
        } catch {
            throw attendance.explained(error)
        }
        do {
            try servers.prepare(control)
        } catch {
            let isRemoved = (try? servers.removeData(try patientControl())) != nil
            servers.leave()
            let cause = attendance.explained(explained(error))
            guard !isRemoved, cause is DeploymentError else { throw cause }
            throw DeploymentError("\(cause); if it has left any data, 'coordbench clean' finds that")
        }
        comparison = ReplicaComparison(before: request.plan, of: replicated, control)
    }

    private var replicated: (any ReplicatedServers)? { servers as? any ReplicatedServers }

    /// Adds the member's name and the end of its output to a lasting trouble.
    private func explained(_ error: any Error) -> any Error {
        guard let trouble = error as? LastingTrouble else { return error }
        guard let member = trouble.member else { return DeploymentError(trouble.description) }
        return DeploymentError(
            cluster.value?.describe(member, trouble.description) ?? "\(request.plan.connect[member]) \(trouble)")
    }

    /// A control that a request to stop doesn't hurry.
    private func patientControl() throws -> Control {
        try Control(names: request.plan.connect, progress: request.makeRemovalProgress()) { false }
    }

    private static func key(_ plan: PlannedTrial) -> String {
        "\(plan.variant) \(plan.nodes) \(plan.durability) \(plan.clients * plan.inFlight) \(plan.ranks?.nodes ?? []) "
            + "\(plan.surroundings.hasSlowLinks) \(plan.hasSlowSyncs) \(plan.systemFile ?? "")"
    }

    private func statuses(of members: [Int], within limit: UInt64) -> [Result<MemberStatus, Failure>] {
        control.askEach(members, within: limit) { [direct] in direct.status(of: $0, $1, $2) }
    }

    private func take(_ statuses: [MemberStatus]) throws {
        firstLeader = NodeID(UInt32(MemberStatus.leader(among: statuses) ?? 0))
        version = statuses.lazy.compactMap(\.version).first.map { Printable.line(String($0.prefix(60))) }
        let numbers = version?.split(separator: " ").last?.split { !$0.isNumber }.compactMap { Int($0) } ?? []
        guard !numbers.isEmpty, numbers.lexicographicallyPrecedes(Program.oldestVersion) else { return }
        let oldest = Program.oldestVersion.map(String.init).joined(separator: ".")
        throw DeploymentError("\(version ?? "") is too old; the driver needs \(oldest) or newer")
    }

    private func waitUntilReady(_ cluster: any MemberProcesses, isNew: Bool) throws {
        let patience = Patience(nanoseconds: product.startNanoseconds) { [request] in request.isCancelled }
        var trouble = (member: 0, text: "")
        var looksWithoutLeader = 0
        while !patience.isOver {
            if let incident = cluster.incidents().first {
                throw DeploymentError(cluster.describe(incident.node, "isn't running: \(incident.end ?? "")"))
            }
            if product.network != nil { try servers.check() }
            let outcomes = statuses(
                of: Array(cluster.layout.members), within: product.statusNanoseconds + .milliseconds(2_500))
            let answers = outcomes.compactMap { try? $0.get() }
            for case (let member, .failure(let failure)) in outcomes.enumerated() { trouble = (member, failure.text) }
            if answers.count == outcomes.count {
                try take(answers)
                do {
                    if isNew { try product.form(servers, in: cluster.layout, control) }
                    if product.hasLeader(among: answers.count), let doubt = servers.doubt(aboutLeaderIn: answers) {
                        looksWithoutLeader += 1
                        if looksWithoutLeader == 5 { servers.startClientsEarly() }
                        throw DeploymentError(doubt)
                    }
                    return try servers.prepare(control)
                } catch let error where !(error is LastingTrouble) {
                    trouble = (0, "\(error)")
                }
            }
            Pause.milliseconds(50)
        }
        let time = Quantity.describe(nanoseconds: product.startNanoseconds)
        throw LastingTrouble("wasn't ready within \(time): \(trouble.text)", of: trouble.member)
    }

    var addresses: [SocketAddress] { servers.endpoints.map(\.address) }

    var access: (any Sendable)? { servers }

    var abilities: DeploymentAbilities {
        var abilities = DeploymentAbilities(
            surround: surround, redirectClients: prepareFinalReads,
            invitation: invitation, shared: self as? any SharedDeployment)
        abilities.pinsClients = servers.pinsClients
        abilities.comparesData = servers.comparesData
        abilities.setHolders = servers.setHolders
        abilities.expectCommand = servers.expectCommand
        abilities.struckHolders = { [servers] in servers.struckHolders }
        abilities.presenceProbes = { [direct, control] in direct.presenceProbes(control) }
        if let managed = cluster.value as? ManagedCluster {
            abilities.dataFolder = managed.folder
            abilities.memberFiles = managed.files
            abilities.term = { [self] in term }
            abilities.takesConnections = managed.takesConnections
            abilities.awaitReadiness = { [self] in awaitReadiness(of: $0.map { Int($0.rawValue) }, in: managed) }
            abilities.withholdSyncs = { try managed.withholdSyncs(of: $0.map { Int($0.rawValue) }, $1) }
            if let aim = managed.crashAim {
                abilities.aimCrash = { nodes, inRecovery in
                    let members = nodes.map { Int($0.rawValue) }
                    aim.noteMappedFiles(of: members.flatMap(managed.members.processes))
                    guard inRecovery else { return aim.aim(at: members) }
                    return aim.aimAtRecovery(of: members) { members.allSatisfy(managed.takesConnections) }
                }
                abilities.aimCrashAtLazyWork = { aim.aimAtLazyWork(of: $0.map { Int($0.rawValue) }, touch: $1) }
                abilities.awaitTakeover = { aim.awaitTakeover(isServing: $0).map { NodeID(UInt32($0)) } }
                abilities.stepsOutOfReach = { aim.stepsOutOfReach }
                abilities.hasRequestsInParts = { aim.seesRequestsInParts }
            }
            // A restart could hide that a node hasn't come back.
            abilities.nextLoss = { [self] in
                lostMember == nil && divergence == nil && !servers.lacksNode ? managed.power?.decideNextLoss() : nil
            }
        }
        if let hosts = cluster.value?.layout.hostNetwork {
            abilities.clientHost = { hosts.entry(to: Links.client, naming: [$0]) }
        }
        guard let attendance else { return abilities }
        abilities.presentAddresses = attendance.present.map(\.address)
        if let shared = servers as? any SharedServers {
            abilities.findLeaders = { [control] in shared.leaders(control) }
            abilities.electsLeader = shared.electsLeader
        }
        return abilities
    }

    private func awaitReadiness(of members: [Int], in cluster: ManagedCluster) -> Readiness {
        guard cluster.steps.ready == nil else {
            lostMember = cluster.awaitReadiness(of: members)
            return lostMember == nil ? .shown : .lacking
        }
        let plan = request.plan
        let isInMemory = plan.setsDurability && plan.durability == .memory
        if plan.crashSeries?.haveAllNodesDied == true || (plan.setsDurability && !isInMemory) { return .shown }
        if isInMemory || cluster.crashAim?.seesDataOnDisk != true { cluster.wait(.seconds(2)) }
        return .guessed
    }

    /// Waits for restarted members, whose state is to be read too, and sends the clients to those that hold the data.
    private func prepareFinalReads() {
        if let cluster = cluster.value, request.plan.faults.contains(where: { $0.form?.isRestart == true }) {
            let patience = Patience(nanoseconds: .seconds(5) + 3 * startNanoseconds) { [request] in request.isCancelled
            }
            while cluster.layout.members.contains(where: cluster.isClosed), !patience.isOver { Pause.milliseconds(50) }
            if !request.isCancelled, let member = cluster.layout.members.first(where: cluster.isClosed) {
                lostMember = "node \(member) took no connections after its restart"
            }
            lostMember = lostMember ?? (cluster as? ManagedCluster)?.awaitReadiness(of: Array(cluster.layout.members))
        }
        servers.redirectClients(control)
        divergence = divergence ?? comparison.awaitEqualData(on: replicated, under: request.plan, control)
    }

    private func invitation() -> String {
        String(decoding: (try? JSONEncoder().encode([cluster.value?.layout])) ?? Data(), as: UTF8.self)
    }

    /// How long a member may take to say who leads.
    private var patience: UInt64 {
        // No way leads past the slow links of hosts.
        product.statusNanoseconds + (product.portsOnHosts == nil ? 0 : 6 * request.plan.paceOfSurroundings.nanoseconds)
    }

    private func surround(with surroundings: Surroundings?) {
        guard let cluster = cluster.value else { return }
        guard let surroundings else {
            if request.plan.surroundings.hasSlowLinks || request.plan.hasCuts { leak = leak ?? cluster.leak }
            cluster.surround(with: Surroundings())
            if let firstEpoch { elections = elections(since: firstEpoch) }
            return
        }
        if !isSurrounded, product.countsElections, product.hasLeader(among: addresses.count) {
            firstEpoch = Self.epoch(in: answers())
        }
        isSurrounded = true
        cluster.surround(with: surroundings)
        if surroundings == request.plan.surroundings { (cluster as? ManagedCluster)?.beginToFollowSyncs() }
    }

    /// The statuses of the members that answer. One that a fault has killed refuses at once, and one that is slow may know
    /// of a later election.
    private func answers() -> [MemberStatus] {
        statuses(of: Array(addresses.indices), within: patience + .seconds(2)).compactMap { outcome in
            switch outcome {
            case .success(let status): status
            // ZooKeeper without a quorum says only that.
            case .failure(let failure): failure.error == .noLeader ? MemberStatus() : nil
            }
        }
    }

    /// The number of the latest election that a member knows; nil if none says.
    private static func epoch(in statuses: [MemberStatus]) -> UInt64? { statuses.map(\.epoch).filter { $0 > 0 }.max() }

    /// The growth of that number. It doesn't grow if no successor was found, so a cluster without a leader has had one.
    private func elections(since first: UInt64) -> UInt64? {
        let statuses = answers()
        let growth = Self.epoch(in: statuses).map { $0 - min($0, first) }
        return !statuses.isEmpty && statuses.allSatisfy { $0.leader == nil } ? max(1, growth ?? 0) : growth
    }

    func leader(among members: [Int]) -> NodeID? {
        var all = [MemberStatus?](repeating: nil, count: addresses.count)
        for (member, outcome) in zip(members, statuses(of: members, within: patience)) {
            all[member] = try? outcome.get()
        }
        let leader = MemberStatus.leader(among: all)
        term = leader.flatMap { all[$0] }.flatMap { Self.epoch(in: [$0]) }
        return leader.map { NodeID(UInt32($0)) }
    }

    func apply(_ fault: Fault) throws {
        if case .heal = fault { leak = leak ?? cluster.value?.leak }
        if case .restart(let node) = fault, request.plan.hasCommands {
            (cluster.value as? ManagedCluster)?.acceptEnd(of: Int(node.rawValue))
        }
        servers.expect(fault)
        try cluster.value?.apply(fault)
        try servers.note(fault)
    }

    /// Only a wipe and a loss of power ask, and they have ended the member at once.
    func hasDiedAtPoint(_ member: Int) -> Bool? { true }

    func usage() -> [MemberUsage?] {
        servers.noteWindowEdge()
        return cluster.value?.usage() ?? addresses.map { _ in nil }
    }

    func incidents() -> [NodeIncident] { cluster.value?.incidents() ?? [] }

    private var missesSlowSyncs: Bool { request.plan.systemFile != nil && cluster.value?.missesSlowSyncs == true }

    func check(after failure: (any Error)?) throws {
        do { try servers.check() } catch { throw explained(error) }
        // A search for a limit would go on raising a delay that has no effect.
        if missesSlowSyncs, MonotonicClock.now() > started + .seconds(3), failure == nil, !request.isCancelled {
            throw DeploymentError(
                "no node of \(product.title) has called fsync or fdatasync, so its syncs can't be made slow")
        }
        guard let failure else { return }
        if request.plan.systemFile != nil, let incident = incidents().first {
            throw explained(LastingTrouble("isn't running: \(incident.end ?? "")", of: incident.node))
        }
        throw failure
    }

    func advice(onRemoving listings: [String], after errors: [String]) -> String? { servers.removalAdvice }

    var removesData: Bool { servers.removesData }

    func removeData() -> String? {
        guard cluster.value == nil else {
            // A cluster that ends with the trial takes its data along.
            if staysUp { try? control.insisting { try servers.removeData(control) } }
            return nil
        }
        do {
            let control = try patientControl()
            try control.insisting { try servers.removeData(control) }
            guard request.isCancelled else { return nil }
            // The load was cut off, and its last writes may have arrived after the removal.
            Pause.milliseconds(300)
            try control.insisting { try servers.removeData(control) }
            return nil
        } catch {
            return "the load's data could not be removed (\(error))"
        }
    }

    func observe(_ trial: TrialRecord) -> ServerObservation {
        let losses = attendance == nil ? [] : Attendance.losses(of: servers, request)
        var seen = servers.observe(trial, control)
        seen.version = version
        seen.losses = losses
        if let attendance, !attendance.absences.isEmpty {
            seen.notes = attendance.warnings + seen.notes
            seen.absences = attendance.absences
        }
        seen.notes += comparison.notes
        seen.settings = settings + servers.notes.all
        seen.addDrivers(of: servers, under: trial.plan)
        if let note = Self.note(onWeakReadsIn: trial) { seen.notes.append(note) }
        seen.extras["elections"] = elections.map { Double($0) }
        seen.staysUp = staysUp
        if let absence = lostMember ?? divergence {
            seen.blindSpots.append(absence)
            seen.absence = seen.absence ?? absence
        }
        if trial.plan.systemFile != nil, trial.plan.hasCuts, product.network == nil, product.portsOnHosts == nil,
            !product.watchesConnections
        {
            let reason = CallFilter.obstacle ?? "watch-connections is false"
            seen.notes.append("short connections past the relay can't be seen here: \(reason)")
        }
        seen.idlePowerLoss = (cluster.value as? ManagedCluster)?.power?.blindSpot
        if let blindSpot = seen.idlePowerLoss { seen.blindSpots.append(blindSpot) }
        seen.leak = leak
        seen.hasRelayLagged = (cluster.value as? ManagedCluster)?.links?.evidence?.hasLagged == true
        seen.lacksSyncs = missesSlowSyncs
        guard let cluster = cluster.value else { return seen }
        seen.notes += cluster.notes + cluster.incidents().map { Self.note(onEndOf: $0.node, of: cluster, in: trial) }
        return seen
    }

    private static func note(onEndOf member: Int, of cluster: any MemberProcesses, in trial: TrialRecord) -> String {
        let node = NodeID(UInt32(member))
        if trial.happenedFaults.contains(.wipe(node)) {
            return "\(trial.plan.variant): node \(member) refused to start without its data"
        }
        let isRestarted = trial.happenedFaults.contains(.restart(node))
        // A warning is one line.
        return KnownSecrets.masked(
            cluster.describe(member, isRestarted ? "ended after its restart" : "ended without a fault")
        )
        .replacing("\n    ", with: " ").replacing("\n  ", with: "; ")
    }

    private static func note(onWeakReadsIn trial: TrialRecord) -> String? {
        guard trial.verdicts.contains(where: { $0.property == ConsistencyModel.eventual.name }) else { return nil }
        guard !trial.plan.faults.isEmpty else { return nil }
        let isStale = trial.consistency?.levels.first?.verdict.isViolated == true
        return isStale ? "\(trial.plan.variant) wasn't linearizable, which these reads don't promise" : nil
    }

    func stop(withinNanoseconds limit: UInt64) {
        servers.leave()
        guard let running = cluster.value else { return }
        cluster.set(nil)
        if staysUp, running.incidents().isEmpty {
            request.kept?.keep(running, as: Self.key(request.plan))
        } else {
            (running as? ManagedCluster)?.stop()
        }
    }
}

extension RealDeployment: SharedDeployment where Program.Servers: SharedServers {
    func danger() -> String? { servers.danger(control) }

    func beat(_ number: Int) throws { try servers.beat(number, control) }

    func lacksHeartbeat() throws -> Bool { try servers.signOfLife(of: servers.ownPrefix, control) == .heartbeat(nil) }

    func finishRemoval() throws { try servers.finishRemoval(try patientControl()) }

    var mayFailOverUnfollowed: Bool { servers.mayFailOverUnfollowed }

    func removeHeartbeat() throws { try servers.removeHeartbeat(control) }
}
