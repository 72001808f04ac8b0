/// Repeated faults whose kills are aimed between two steps of a node. They end early once each step has had a crash.
package struct CrashSeries: Sendable, Hashable {
    /// The steps that get the crashes.
    package enum Focus: Sendable, Hashable {
        case all
        case requests
        /// Those that few requests have, as in a checkpoint, and those of a recovery.
        case rareWork
        /// Those with which a restarted node finishes half-done requests. They look like a request's, so the users wait.
        case resumedWork
        /// Those that one of these nodes takes because another has died. A round kills two, and restarts them in that order.
        case takeovers(among: [Int])

        /// Nil unless it is on takeovers.
        package var nodesOfTakeovers: [Int]? {
            if case .takeovers(let nodes) = self { nodes } else { nil }
        }

        /// Resumed work gets more, since each crash in service is followed by a wait or by several further ones.
        package var mostRounds: Int { self == .resumedWork ? 60 : 24 }
        /// No further round begins after this time.
        package var longestNanoseconds: UInt64 { .seconds(self == .resumedWork ? 120 : 45) }
    }

    /// The steps that may have had no crash.
    package enum Omission: Sendable {
        /// The latest round has still found a new one.
        case steps
        case recoveries
    }

    package let faultsPerRound: Int
    /// These rounds come even if they find no step. For takeovers, so many in a row must find none.
    package let leastRounds: Int
    package let focus: Focus
    /// The operations of the trial's own window. Work that came then may need as many again.
    package var operationsOfWindow: UInt64 = 0
    /// See ``Observations/lateWorkNanoseconds``.
    package var lateWorkNanoseconds: UInt64 = 0
    /// Whether the trial has a series for takeovers.
    package var areTakeoversTested = false
    /// Whether the trial has passed with all nodes down at once. It then needs no node's memory.
    package var haveAllNodesDied = false

    /// Whether the users wait from each kill until the recovery is over.
    package var hasIdleRecoveries: Bool { focus == .resumedWork }

    package init(faultsPerRound: Int, leastRounds: Int, focus: Focus = .all) {
        self.faultsPerRound = faultsPerRound
        self.leastRounds = leastRounds
        self.focus = focus
    }
}

/// What is known about restarted nodes before a further round of a ``CrashSeries``.
package enum Readiness: Sendable {
    /// They have passed the user's test, or are known to keep their data on disk.
    case shown
    /// They have only had some time.
    case guessed
    case lacking
}

/// The point in its work at which a node waits for its kill.
package enum CrashTarget: Sendable, Comparable {
    /// No node has come to a step that needs a crash.
    case none
    case testedStep
    case newStep
}
