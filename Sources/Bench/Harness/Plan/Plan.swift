import InputFiles
import ProtocolKit
import Records

/// The trials of a scenario, in the order in which they are run.
///
/// The order keeps drift of the machine from looking like a difference between systems:
///
/// 1. All first repetitions come before all second ones, and so on: the repetitions of one trial lie far apart.
/// 2. Within a repetition, the matrices come in the scenario's order.
/// 3. Within a matrix, the settings vary like an odometer, in the order of ``TrialSetting``, clients and in-flight
///    last; the last varies fastest.
/// 4. The systems are innermost. Those to be compared under one setting are interleaved (``Interleaving``) if their
///    load allows it. In every second repetition they come in reverse order (A B, B A).
package struct Plan: Sendable, Codable {
    package var name: String
    package var summary: String
    /// The trials in the order in which they are run.
    package var trials: [PlannedTrial] = []
    /// The trials that are measured together. The others run one after the other.
    package var interleavings: [Interleaving] = []
    /// How the request was read where it could have been meant otherwise, and other warnings before a run.
    package var notes: [String] = []
    /// Whether losses of power will follow a window. Their time can't be estimated.
    private(set) var hasFurtherLosses = false
    /// The settings that flags or a workload file give.
    private(set) var given: Set<TrialSetting> = []

    private enum CodingKeys: String, CodingKey { case name, summary, trials, interleavings }

    /// The maximum number of trials that a plan may have.
    package static let mostTrials = 10_000

    /// Makes the plan of some scenarios, one after the other.
    ///
    /// - Parameter servers: the identities of external servers.
    /// - Throws: ``ScenarioError`` at the setting that the named system can't serve, at a flag without any effect, or
    ///   if the plan is too large.
    package init(
        _ scenarios: [Scenario], catalogue: SystemCatalogue, servers: KnownServers = .none
    ) throws(ScenarioError) {
        var blocks: [(cells: [[PlannedTrial]], repetitions: Int)] = []
        var total = 0
        let traces = TraceFile.Cache()
        for scenario in scenarios {
            let group = scenario.name == Scenario.ofCommandLine ? "" : scenario.name
            for matrix in scenario.matrices {
                let expansion = try MatrixExpansion(
                    matrix, group: group, catalogue: catalogue, servers: servers, traces: traces)
                let cells = try expansion.cells()
                total += cells.reduce(0) { $0 + $1.count } * matrix.repetitions.value
                guard total <= Self.mostTrials else {
                    throw ScenarioError(
                        "the plan has more than \(Self.mostTrials) trials; shorten a list or the repetitions",
                        at: matrix.place)
                }
                blocks.append((cells, matrix.repetitions.value))
            }
        }
        try Self.refuseIdleFlags(of: scenarios, for: blocks.flatMap { $0.cells.joined() })
        try Self.refuseNamesakes(among: blocks.flatMap { $0.cells.joined() })
        name = scenarios.map(\.name).joined(separator: ", ")
        summary = scenarios.map(\.summary).filter { !$0.isEmpty }.joined(separator: " ")
        order(blocks)
        given = Set(scenarios.flatMap { $0.flags.map(\.value) + $0.workload.settings })
        let placing = try catalogue.job?.place(&trials, catalogue: catalogue) ?? []
        notes = (scenarios.flatMap(\.notes) + placing + traces.notes + trials.compactMap(MatrixExpansion.memoryWarning))
            .uniqued()
        if given.contains(.durability) { notes += trials.compactMap(Self.warningOfIdleDurability).uniqued() }
        if trials.contains(where: { Self.cannotPassDrill($0, in: catalogue) }) {
            notes.append(
                "a fenced lock can't pass unless the drill is repeated; allow that with --repeat-drill CHECK, "
                    + "where CHECK is a command that succeeds only while all servers are healthy")
        }
        hasFurtherLosses = trials.contains { trial in
            guard trial.faults.count(where: \.cutsPower) >= trial.nodes else { return false }
            return FurtherLosses(after: trial, isSearch: false) != nil
                && (try? catalogue.resolve(trial))?.outside != nil
        }
    }

    private static func cannotPassDrill(_ trial: PlannedTrial, in catalogue: SystemCatalogue) -> Bool {
        guard trial.lacksQuietDrill, trial.isJudged, let system = try? catalogue.resolve(trial) else { return false }
        return (system.judging?.promise as? any FencingPromise)?.isFenced == true
    }

    private static func warningOfIdleDurability(in trial: PlannedTrial) -> String? {
        guard trial.isUsersOwn, trial.isDurabilityUnknown == true else { return nil }
        return "durability has no effect on \(trial.systemName), whose file has no such key"
    }

    /// Refuses two system files whose rows couldn't be told apart.
    private static func refuseNamesakes(among trials: [PlannedTrial]) throws(ScenarioError) {
        for (name, own) in trials.filter({ $0.systemFile != nil }).orderedGroups(by: \.systemName) {
            guard case let files = own.compactMap(\.systemFile).uniqued(), files.count > 1 else { continue }
            throw ScenarioError(
                "\(files[0]) and \(files[1]) are both called \(name); rename one, or use 'coordbench compare'",
                at: .commandLine("systems"))
        }
    }

    /// Refuses flags that have no effect on any of the trials.
    private static func refuseIdleFlags(
        of scenarios: [Scenario], for trials: [PlannedTrial]
    ) throws(ScenarioError) {
        guard
            let idle = scenarios.flatMap(\.flags).first(where: { flag in
                !trials.contains { flag.value.matters(to: $0) }
            })
        else {
            return
        }
        var systems: [String] = []
        for trial in trials where !systems.contains(trial.systemName) { systems.append(trial.systemName) }
        if idle.value == .transaction, trials.contains(where: { !$0.transactionKinds.isEmpty }) {
            throw ScenarioError(
                "it shapes only list-append, long and ycsb, and the mix has none of them", at: idle.place)
        }
        if TrialSetting.ofSurroundings.contains(idle.value), trials.contains(where: \.subject.sharesServers) {
            throw ScenarioError(
                "\(idle.value.name) needs servers that coordbench starts; leave it or connect out", at: idle.place)
        }
        if idle.value == .drillEvidence {
            throw ScenarioError("it needs a 'run:' fault; leave it out", at: idle.place)
        }
        if idle.value == .repeatDrill {
            throw ScenarioError(
                "only a lock from a system file needs it, under --connect and with a 'run:' fault; leave it out",
                at: idle.place)
        }
        if idle.value == .threads,
            trials.contains(where: { !$0.subject.hasConnections && TrialSetting.clients.matters(to: $0) })
        {
            throw ScenarioError(
                "it sets the threads that load servers; for the threads of \(systems.listed()), use --clients",
                at: idle.place)
        }
        if idle.value == .bandwidth, trials.contains(where: \.subject.startsNodes) {
            throw ScenarioError(
                "it limits the links between servers, and \(systems.joined(separator: ", ")) has none; leave it out",
                at: idle.place)
        }
        throw ScenarioError(
            "\(idle.value.name) has no effect on \(systems.joined(separator: ", ")); leave it out", at: idle.place)
    }

    private mutating func order(_ matrices: [(cells: [[PlannedTrial]], repetitions: Int)]) {
        for repetition in 1...max(1, matrices.map(\.repetitions).max() ?? 1) {
            for matrix in matrices where repetition <= matrix.repetitions {
                for cell in matrix.cells {
                    let ordered = repetition.isMultiple(of: 2) ? cell.reversed() : cell
                    for (_, rivals) in ordered.orderedGroups(by: { "\($0.family) \($0.subject) \($0.isTimed)" }) {
                        append(rivals, repetition: repetition, of: matrix.repetitions)
                    }
                }
            }
        }
    }

    private mutating func append(_ rivals: [PlannedTrial], repetition: Int, of repetitions: Int) {
        if let interleaving = Interleaving(rivals, at: trials.count, repetitions: repetitions) {
            interleavings.append(interleaving)
        }
        for var trial in rivals {
            trial.number = trials.count + 1
            trial.repetition = repetition
            trial.seed &+= UInt64(repetition - 1)
            trial.workload.seed = trial.seed
            trials.append(trial)
        }
    }

    /// The subject of the run in a few words: the scenario's name, or the systems that the command line names.
    package var title: String {
        guard name == Scenario.ofCommandLine else { return name }
        var variants: [String] = []
        for trial in trials where !variants.contains(trial.variant) { variants.append(trial.variant) }
        let more = variants.count > 3 ? " and \(variants.count - 3) more" : ""
        return variants.prefix(3).joined(separator: " ") + more
    }

    /// About how long the plan takes, in nanoseconds: windows and warm-ups as they are, and an allowance for starting,
    /// draining and judging.
    package var estimatedNanoseconds: UInt64 {
        trials.reduce(Self.floorAllowance) { $0 + $1.estimatedNanoseconds }
            + interleavings.reduce(0) { $0 + $1.extraNanoseconds(in: self) }
    }

    /// An allowance for measuring the machine's floor, once.
    static let floorAllowance: UInt64 = 2_000_000_000
}

extension PlannedTrial {
    /// The typical number of trials in a search.
    private static var usualSearchSteps: Int { 16 }

    /// About how long the trial takes, in nanoseconds.
    package var estimatedNanoseconds: UInt64 {
        let aside: UInt64 =
            switch (subject, isolation) {
            case (.cluster, .processes): 1_000_000_000
            case (.cluster, .shared), (.external, _): 600_000_000
            case (.threads, _), (.function, _): 200_000_000
            }
        let trials: UInt64 = search.map { UInt64(min($0.mostSteps, Self.usualSearchSteps) * ($0.searches ?? 1)) } ?? 1
        return trials * (warmUpNanoseconds + windowNanoseconds + aside)
            + (subject.sharesServers ? longHoldsNanoseconds : 0)
    }
}
