import Glibc
import LoadGeneration
import Measurement
import ProtocolKit
import Records

/// Measures the blocks of every command, for all families of systems.
///
/// A block starts fresh servers for each of its trials, measures each once, and stops them. A command only chooses
/// the trials of its next block.
package final class BlockScheduler {
    /// A trial that is ready to be measured.
    package struct Member: Sendable {
        var plan: PlannedTrial
        let system: ResolvedSystem
        package var environment: TrialEnvironment
        /// The figures of the trial's earlier blocks, which this one continues.
        var figures: LoadFigures?

        /// Runs the trial in one window, on any thread; nil if it was stopped before it had measured anything.
        package func observe() throws -> Observations? {
            let before = plan.subject.hasConnections ? nil : HostActivity.withThisProcess
            var seen = try system.run(plan, in: environment)
            if let before { seen?.measured.hostActivity = HostActivity.withThisProcess?.since(before) }
            return seen
        }
    }

    /// A trial of a block couldn't be run.
    package struct Failure: Error {
        var place: Int
        package var error: any Error
    }

    /// A trial's part of a block, and the figures that its next block continues.
    typealias Part = (seen: Observations, figures: LoadFigures?)

    /// The settings of a trial that choose its system.
    private struct Choice: Hashable {
        let variant: Variant
        let file: String?
        let isConnected: Bool
    }

    /// The most nodes that run at the same time. With more, a block's clusters run one after the other.
    private static let mostNodes = 64

    /// The surroundings that each new member begins with.
    package var environment: TrialEnvironment
    private let catalogue: SystemCatalogue
    private var data: DataFolder?
    private var systems: [Choice: ResolvedSystem] = [:]

    init(catalogue: SystemCatalogue, environment: TrialEnvironment) {
        self.catalogue = catalogue
        self.environment = environment
        self.environment.job = catalogue.job
    }

    /// Builds the servers, makes a folder for their data, and measures the machine. The caller must call ``close()``.
    ///
    /// - Parameter trials: trials like those to come.
    package convenience init(
        for trials: [PlannedTrial], in folder: String, catalogue: SystemCatalogue, executable: String,
        allocations: AllocationCounter, _ interruption: Interruption
    ) throws {
        try catalogue.files?.build(for: trials, interruption)
        let data = try DataFolder(in: folder)
        let environment: TrialEnvironment
        do {
            let length = trials.reduce(0) { $0 + $1.windowNanoseconds }
            let isTimed = !trials.allSatisfy(\.runsInSimulator)
            environment = TrialEnvironment(
                host: try HostFacts.current(folder: data.path),
                floor: try MachineFloor.measure(
                    folder: data.path, isUsed: isTimed, runNanoseconds: length, interruption),
                allocations: allocations, dataFolder: data.path, executable: executable, interruption: interruption)
            try catalogue.job?.measureFloors(for: trials, interruption)
        } catch {
            data.remove()
            throw error
        }
        self.init(catalogue: catalogue, environment: environment)
        self.data = data
        self.environment.evidence = EvidenceShelf(in: data.path)
        if trials.contains(where: \.subject.startsNodes) {
            interruption.setLastWords("the nodes' data is left in \(data.path)", about: data.path)
        }
    }

    package func close() {
        environment.evidence?.remove()
        guard let data else { return }
        data.remove()
        environment.interruption.setLastWords(nil, about: data.path)
    }

    /// A trial with its system, which is resolved once for all blocks.
    package func member(_ plan: PlannedTrial) throws -> Member {
        let choice = Choice(variant: try plan.pacedVariant(), file: plan.systemFile, isConnected: !plan.connect.isEmpty)
        let system = try systems[choice] ?? catalogue.resolve(plan)
        systems[choice] = system
        return Member(plan: plan, system: system, environment: environment)
    }

    /// Measures a trial in one unbroken window; nil if it was stopped before it had measured anything.
    package func record(of member: Member) throws -> TrialRecord? { try observe(member).map(Assessment.record) }

    /// Measures a block whose trials each get a record of their own.
    package func records(of members: [Member], in turns: TurnTaking) throws(Failure) -> [TrialRecord?] {
        try measure(members, in: turns, order: Array(members.indices)).map { part in
            part.map { Assessment.record(of: $0.seen) }
        }
    }

    func observe(_ member: Member) throws -> Observations? { try member.observe() }

    /// Measures a block on the calling thread. A trial that was stopped before it had measured has no part.
    ///
    /// - Parameter order: the order of trials that can't take turns.
    func measure(_ members: [Member], in turns: TurnTaking, order: [Int]) throws(Failure) -> [Part?] {
        if Self.canShareTurns(members) { return try turns.measure(members, environment.interruption) }
        var parts: [Part?] = members.map { _ in nil }
        for place in order {
            do {
                parts[place] = try alone(members[place], turns)
            } catch {
                throw Failure(place: place, error: (error as? Failure)?.error ?? error)
            }
        }
        return parts
    }

    private func alone(_ member: Member, _ turns: TurnTaking) throws -> Part? {
        guard TurnTaking.canTake(member.plan) else { return try observe(member).map { ($0, nil) } }
        var whole = turns
        whole.turnNanoseconds = member.plan.windowNanoseconds
        return try whole.measure([member], environment.interruption)[0]
    }

    private static func canShareTurns(_ members: [Member]) -> Bool {
        // Loads on the same running servers may share data, such as a bank's accounts, and spoil each other's verdicts.
        let guests = members.count { $0.plan.subject.sharesServers && $0.environment.server == nil }
        let trials = members.map(\.plan)
        return guests < 2 && trials.allSatisfy(TurnTaking.canTake) && fitTogether(trials)
    }

    /// Whether all clusters can run at once. Raises this process's limit of open files if they need that.
    private static func fitTogether(_ trials: [PlannedTrial]) -> Bool {
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var limit = rlimit()
        guard trials.reduce(0, { $0 + $1.nodes }) <= Self.mostNodes, getrlimit(resource, &limit) == 0 else {
            return false
        }
        // Nodes in this process have the other end of each connection, and their links and logs.
        let files = rlim_t(trials.reduce(64) { $0 + $1.nodes * (2 * $1.clients + 2 * $1.nodes + 16) })
        guard files > limit.rlim_cur else { return true }
        limit.rlim_cur = files
        return setrlimit(resource, &limit) == 0
    }
}
