/// The latencies that theory predicts when a server stalls once while operations keep arriving evenly.
///
/// Evenly spaced arrivals meet a server that stalls for S within a window of length W, and whose own service time is
/// negligible. An arrival at time t after the start of the stall waits S − t. So a share S/W of all waits is spread
/// evenly over 0...S. A server that is busy for a share ρ of its time works off the backlog with the rest. Then 1/(1 −
/// ρ) as many operations are delayed, spread just as evenly, since the wait falls by 1 − ρ for each unit of time.
///
/// A single user that starts an operation when the last has ended meets the stall only once, however many operations
/// would have arrived meanwhile. That is coordinated omission (Tene, "How NOT to measure latency", 2013).
public struct StallModel: Sendable, Hashable {
    /// How long the server stands still.
    public var stallNanoseconds: Double
    /// The length of the window.
    public var windowNanoseconds: Double
    /// The share of its time that the server is busy otherwise, 0..<1.
    public var utilization: Double

    /// Creates a model. The stall must end, and its backlog clear, within the window.
    public init(stallNanoseconds: Double, windowNanoseconds: Double, utilization: Double = 0) {
        precondition(stallNanoseconds >= 0 && windowNanoseconds > 0, "times are positive")
        precondition((0..<1).contains(utilization), "a server that is always busy never catches up")
        self.stallNanoseconds = stallNanoseconds
        self.windowNanoseconds = windowNanoseconds
        self.utilization = utilization
    }

    /// The share of the operations that the stall delays, 0...1.
    public var delayedShare: Double {
        min(1, stallNanoseconds / windowNanoseconds / (1 - utilization))
    }

    /// The latency that the stall adds at a quantile, measured from the intended start.
    public func latencyNanoseconds(atQuantile quantile: Double) -> Double {
        guard delayedShare > 0 else { return 0 }
        return max(0, stallNanoseconds * (1 - (1 - quantile) / delayedShare))
    }
}
