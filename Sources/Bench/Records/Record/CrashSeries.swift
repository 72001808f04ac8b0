/// Repeated faults whose kills are aimed between two steps of a request. They end early once each step has had a crash.
package struct CrashSeries: Sendable, Hashable {
    /// No further round begins after this time.
    package static let longestNanoseconds = UInt64.seconds(45)

    package let faultsPerRound: Int
    /// These rounds come in any case.
    package let leastRounds: Int

    package init(faultsPerRound: Int, leastRounds: Int) {
        self.faultsPerRound = faultsPerRound
        self.leastRounds = leastRounds
    }
}

/// The point in a request at which a node waits for its kill.
package enum CrashTarget: Sendable, Comparable {
    /// No node has come to a step that needs a crash.
    case none
    case testedStep
    case newStep
}
