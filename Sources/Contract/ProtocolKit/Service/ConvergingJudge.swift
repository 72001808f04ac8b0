/// A judge of a promise that replicas end up with the values that were written.
package protocol ConvergingJudge {
    /// Whether the promise is no more than that.
    var awaitsConvergence: Bool { get }

    /// Says how the reads since a time show that the replicas haven't converged; nil if they have.
    ///
    /// - Parameter faults: the time from the first fault until the last had ended; nil without faults.
    func divergence(ofReadsSince start: UInt64, faults: ClosedRange<UInt64>?, isReplicated: Bool) -> String?
}

package enum ConvergenceTimes {
    /// The time in which a write is expected to reach all replicas.
    package static let spreadNanoseconds: UInt64 = 2_000_000_000
}
