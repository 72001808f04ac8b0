import Records

/// The result of searching one system for defects.
package struct TortureSummary: Sendable {
    /// A round that was saved.
    package struct KeptRound: Sendable {
        package let folder: String
        /// Nil for a round in which players have sent commands.
        package let record: TrialRecord?
        /// Its faults, without their endings.
        package let strikes: Int
        package let commandLine: [String]

        package init(folder: String, record: TrialRecord?, strikes: Int, commandLine: [String]) {
            self.folder = folder
            self.record = record
            self.strikes = strikes
            self.commandLine = commandLine
        }
    }

    package let system: String
    package let nodes: Int
    /// The time of the search, without shrinking.
    package var nanoseconds: UInt64 = 0
    package var rounds = 0
    /// The counts that follow are those of these rounds.
    package var provedRounds = 0
    package var operations: UInt64 = 0
    package var operationKinds: [String] = []
    package var landed: [FaultKind: Int] = [:]
    /// Nil if the nodes don't say who leads.
    package var leadership: (changes: Int, nodes: Int)?
    package var commands: [(count: Int, name: String)] = []
    /// Why each other kind of fault wasn't tried.
    package var exclusions: [FaultKind: String] = [:]
    package var notes: [String] = []

    package var defect: Defect?
    /// Something that forbids a pass, and is no finding.
    package var doubt: String?
    /// The way in which too little was tried for a pass.
    package var gap: String? = "nothing was tried"
    /// The round with the defect or the doubt.
    package var round: KeptRound?
    /// The faults of the round that first showed the defect.
    package var firstStrikes = 0
    /// Nil if the round wasn't repeated.
    package var repeats: (shown: Int, runs: Int)?

    package init(system: String, nodes: Int) {
        self.system = system
        self.nodes = nodes
    }

    package var outcome: GateOutcome { defect != nil ? .violated : doubt ?? gap != nil ? .inconclusive : .passed }
}

/// The results of all systems of a search.
package struct TortureResult: Sendable {
    package let summaries: [TortureSummary]
    /// Whether no system was named. Such a search passes no single system, so one correct round of each is enough.
    package let isSurvey: Bool
    package let isInterrupted: Bool

    package init(_ summaries: [TortureSummary], isSurvey: Bool, isInterrupted: Bool) {
        self.summaries = summaries
        self.isSurvey = isSurvey
        self.isInterrupted = isInterrupted
    }

    package var outcome: GateOutcome {
        let worst = summaries.map(\.outcome).max() ?? .inconclusive
        if isInterrupted { return max(worst, .inconclusive) }
        guard isSurvey, worst == .inconclusive, summaries.allSatisfy({ $0.doubt == nil && $0.provedRounds > 0 }) else {
            return worst
        }
        return summaries.reduce(0) { $0 + 2 * $1.provedRounds - $1.rounds } > 0 ? .passed : worst
    }
}
