import ProtocolKit
import Records

/// How A and B are compared: which trials run in which order.
///
/// Every block runs every cell once, with A, B and the control A'. Their clusters run at the same time and are loaded
/// in turns of a fraction of a second (``TurnTaking``), so that disturbances of the machine affect all of them equally.
/// Trials that can't take turns run one after the other. Each block starts new clusters, so that per-process effects
/// (memory layout, cache neighbours) are randomised again. Orders are drawn by the seed (``BlockOrder``). The control
/// is a second instance of A: if it differs from A, the machine can't be trusted with a comparison.
package struct PairedDesign: Sendable, Codable {
    package struct Side: Sendable, Hashable, Codable {
        /// The side in words: a variant, or a build.
        package var label: String
        package var executable: String
        /// Extra arguments for its nodes, such as a planted slowdown.
        package var nodeArguments: [String]
        /// The command that starts this side's server for each trial; nil if its nodes are coordbench's own.
        package var server: ServerCommand?

        package init(label: String, executable: String, nodeArguments: [String] = []) {
            self.label = label
            self.executable = executable
            self.nodeArguments = nodeArguments
        }
    }

    /// The two sides under one combination of settings.
    package struct Cell: Sendable, Hashable, Codable {
        /// A's trial, and the control's.
        package var a: PlannedTrial
        package var b: PlannedTrial
    }

    package enum Length: Sendable, Hashable, Codable {
        /// A fixed number of blocks, excluding the warm-up block.
        case blocks(Int)
        /// As many blocks as fit into this time, based on their measured duration.
        case time(nanoseconds: UInt64)
    }

    /// The side that the other is compared with.
    package var a: Side
    package var b: Side
    package var cells: [Cell]
    package var length: Length
    /// The minimum number of blocks when the length is given as a time.
    package var fewestBlocks = 1
    package var seed: UInt64
    /// Whether A and B may be different programs. If so, each arm's nodes run from a separate copy.
    package var comparesBuilds: Bool
    /// The approximate length of a turn, for trials that are measured in turns.
    package var turnNanoseconds = TurnTaking.usualTurnNanoseconds
    /// Whether a block before the first is run and left out of the analysis.
    package var hasWarmUpBlock = true
    /// Whether it ends as soon as it is decided. Its length is then a limit.
    package var isSequential = false

    /// The maximum number of blocks that a design may have.
    package static let mostBlocks = 1_000
    /// The shortest and longest turns that make sense, nanoseconds: ten milliseconds to ten seconds.
    package static let possibleTurns: ClosedRange<UInt64> = 10_000_000...10_000_000_000

    /// Creates a design that pairs the trials of two plans by position.
    ///
    /// - Parameter comparesBuilds: whether A and B are two programs; nil to infer it from the sides.
    /// - Throws: ``PairedDesignError`` if the plans can't be compared.
    package init(
        a: Side, _ first: [PlannedTrial], b: Side, _ second: [PlannedTrial], length: Length, seed: UInt64,
        comparesBuilds: Bool? = nil
    ) throws(PairedDesignError) {
        let differ = a.executable != b.executable || a.nodeArguments != b.nodeArguments
        self.comparesBuilds = comparesBuilds ?? differ
        guard first.count == second.count else { throw .otherCells(a.label, first.count, b.label, second.count) }
        guard !first.isEmpty else { throw .nothing }
        if case .blocks(let blocks) = length, !(1...Self.mostBlocks).contains(blocks) { throw .blocks(blocks) }
        var trials = first + second
        PlannedTrial.equaliseRanks(&trials, isLocal: a.server != nil || b.server != nil)
        for (one, other) in zip(trials, trials.dropFirst(first.count)) {
            if let setting = one.difference(from: other) { throw .otherLoad(one.line, other.line, setting.flag) }
            guard one.connect.isEmpty || a.server != nil else { throw .elsewhere }
            guard one.search == nil, other.search == nil else { throw .search }
            if self.comparesBuilds, let file = one.systemFile { throw .systemFile(file) }
            let hasNodes = one.subject.startsNodes && one.isolation == .processes
            if self.comparesBuilds, !hasNodes { throw .noProcesses(one.line) }
        }
        self.a = a
        self.b = b
        cells = zip(trials, trials.dropFirst(first.count)).map { Cell(a: $0, b: $1) }
        self.length = length
        self.seed = seed
    }

    package func side(of arm: PairedPlace.Arm) -> Side { arm == .b ? b : a }

    /// The trials of a block in the order in which they run, numbered from `first`; block 0 is the one that warms up.
    package func trials(ofBlock block: Int, numberedFrom first: Int) -> [PlannedTrial] {
        var trials: [PlannedTrial] = []
        let arms = PairedPlace.Arm.allCases
        for (index, cell) in cells.enumerated() {
            // Each cell is balanced by itself.
            let order = BlockOrder(of: arms.count, seed: seed &+ UInt64(index) &* 0x9E37_79B9_7F4A_7C15)
            // The warm-up block doesn't count towards the balance.
            for turn in order.order(ofBlock: max(0, block - 1)) {
                let arm = arms[turn]
                var trial = arm == .b ? cell.b : cell.a
                trial.number = first + trials.count
                trial.repetition = block + 1
                trial.seed &+= UInt64(block)
                trial.workload.seed = trial.seed
                trial.pairing = PairedPlace(arm: arm, label: side(of: arm).label, block: block, cell: index + 1)
                if isSequential { trial.pairing?.isSequential = true }
                trials.append(trial)
            }
        }
        return trials
    }

    /// About how long a block takes, in nanoseconds.
    package var estimatedBlockNanoseconds: UInt64 {
        let turns = TurnTaking(turnNanoseconds: turnNanoseconds, seed: seed)
        return cells.reduce(0) { sum, cell in
            let trials = [cell.a, cell.a, cell.b]
            return sum
                + (trials.allSatisfy(TurnTaking.canTake)
                    ? turns.estimatedNanoseconds(trials) : trials.reduce(0) { $0 + $1.estimatedNanoseconds })
        }
    }

    /// The expected number of blocks, without the warm-up block.
    package var estimatedBlocks: Int {
        switch length {
        case .blocks(let blocks): return blocks
        case .time(let nanoseconds):
            let all = Int(min(nanoseconds / max(1, estimatedBlockNanoseconds), UInt64(Self.mostBlocks)))
            return max(fewestBlocks, all - (hasWarmUpBlock ? 1 : 0))
        }
    }

    package var estimatedNanoseconds: UInt64 {
        Plan.floorAllowance + UInt64(estimatedBlocks + (hasWarmUpBlock ? 1 : 0)) * estimatedBlockNanoseconds
    }

    /// The expected number of trials, warm-up trials included.
    package var estimatedTrials: Int {
        (estimatedBlocks + (hasWarmUpBlock ? 1 : 0)) * cells.count * PairedPlace.Arm.allCases.count
    }
}

package enum PairedDesignError: Error, Hashable, Sendable, CustomStringConvertible {
    case nothing
    /// The two sides have different numbers of trials.
    case otherCells(String, Int, String, Int)
    /// Two trials differ in a setting of the load.
    case otherLoad(String, String, String)
    /// The number of blocks is out of range.
    case blocks(Int)
    case elsewhere
    case search
    /// Two builds need nodes in processes of their own.
    case noProcesses(String)
    case systemFile(String)

    package var description: String {
        switch self {
        case .nothing: "there is nothing to compare; name two systems, or one with --a and --b"
        case .otherCells(let a, let first, let b, let second):
            "\(a) comes to \(first) trials and \(b) to \(second); the same settings must apply to both"
        case .otherLoad(let a, let b, let setting):
            "\(a) and \(b) differ in \(setting), so their loads can't be compared; say --\(setting) for both"
        case .blocks(let count): "\(count) blocks; 1 to \(PairedDesign.mostBlocks) are possible"
        case .elsewhere:
            "the control is A again, and a server that runs elsewhere can't be started twice: name one of coordbench's systems "
                + "first, as in coordbench compare raft --connect 127.0.0.1:6379; in a gate file, give the commands "
                + "that start both sides under servers:"
        case .search:
            "a search for the highest rate can't take turns; find it for each with 'coordbench run --find-max', and "
                + "compare at a rate that both sustain"
        case .systemFile(let file):
            "a build of coordbench doesn't change \(file); compare system files and coordbench's own systems separately"
        case .noProcesses(let line):
            "\(line) runs inside of coordbench itself, so two builds of it can't be compared side by side; "
                + "run each build with --repetitions 10 and compare the folders"
        }
    }
}
