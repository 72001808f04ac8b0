/// A judge of a promise that replicas end up with the values that were written.
package protocol ConvergingJudge {
    /// Whether the promise is no more than that.
    var awaitsConvergence: Bool { get }

    /// Says how the reads since a time show that the replicas haven't converged; nil if they have.
    func divergence(ofReadsSince start: UInt64, faults: FaultTimes, isReplicated: Bool) -> String?
}

package enum ConvergenceTimes {
    /// The time in which a write is expected to reach all replicas.
    package static let spreadNanoseconds: UInt64 = 2_000_000_000
}

/// When a trial's faults could keep a write from spreading, or destroy it. Both lists are in the order of their starts.
package struct FaultTimes: Sendable, Equatable {
    package var disturbances: [ClosedRange<UInt64>]
    /// The times in which a node may have died.
    package var crashes: [ClosedRange<UInt64>]

    package init(disturbances: [ClosedRange<UInt64>] = [], crashes: [ClosedRange<UInt64>] = []) {
        self.disturbances = disturbances
        self.crashes = crashes
    }

    /// Whether there is a stretch of more than some length between two times in which no fault was in force.
    package func hasCalm(of nanoseconds: UInt64, from start: UInt64, to end: UInt64) -> Bool {
        var since = start
        for span in disturbances where span.lowerBound < end {
            if span.lowerBound > since, span.lowerBound - since > nanoseconds { return true }
            since = max(since, span.upperBound)
        }
        return end > since && end - since > nanoseconds
    }
}
