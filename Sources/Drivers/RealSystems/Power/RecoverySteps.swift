/// The steps of recoveries that destroy data, and which of them a loss of power has met.
struct RecoverySteps: Sendable {
    typealias Step = RecoveryWatch.Step

    /// The untested ones, each with the number of aimed losses before it was first seen.
    private(set) var open: [Step: Int] = [:]
    private var tested: Set<Step> = []
    private var ofWindow: Set<Step> = []

    func untested(among made: Set<Step>) -> Set<Step> { made.subtracting(tested) }

    mutating func noteOpen(_ steps: Set<Step>, afterLosses losses: Int, isInWindow: Bool) {
        for step in steps { open[step] = open[step] ?? losses }
        if isInWindow { ofWindow.formUnion(steps) }
    }

    mutating func noteTested(_ steps: Set<Step>) {
        for step in steps { open[step] = nil }
        tested.formUnion(steps)
    }

    /// The open steps that a pass needs.
    ///
    /// - Parameter loaded: the names of the files that the plain load syncs.
    func needed(logs: Set<String>, loaded: Set<String>) -> [Step] {
        ofWindow.intersection(open.keys).filter { step in
            switch step.kind {
            case .drop: true
            // A log loses its end only by chance, after a torn write or beside a leader that lacks it.
            case .trim: !logs.contains(step.name)
            // The load's own work may have met the end of a recovery.
            case .rewrite: !loaded.contains(step.name)
            }
        }
    }
}
