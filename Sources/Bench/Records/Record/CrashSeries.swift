/// Repeated faults whose kills are aimed between two steps of a node. They end early once each step has had a crash.
package struct CrashSeries: Sendable, Hashable {
    /// The steps that get the crashes.
    package enum Focus: Sendable {
        case all
        case requests
        /// Those that few requests have, as in a checkpoint, and those of a recovery.
        case rareWork
    }

    /// The steps that may have had no crash.
    package enum Omission: Sendable {
        /// The latest round has still found a new one.
        case steps
        case recoveries
    }

    /// No further round begins after this time.
    package static let longestNanoseconds = UInt64.seconds(45)

    package let faultsPerRound: Int
    /// These rounds come even if they find no step.
    package let leastRounds: Int
    package let focus: Focus
    /// The operations of the trial's own window. Work that came then may need as many again.
    package var operationsOfWindow: UInt64 = 0

    package init(faultsPerRound: Int, leastRounds: Int, focus: Focus = .all) {
        self.faultsPerRound = faultsPerRound
        self.leastRounds = leastRounds
        self.focus = focus
    }
}

/// The point in its work at which a node waits for its kill.
package enum CrashTarget: Sendable, Comparable {
    /// No node has come to a step that needs a crash.
    case none
    case testedStep
    case newStep
}
