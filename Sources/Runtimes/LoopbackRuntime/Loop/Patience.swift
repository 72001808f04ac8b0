import Measurement

/// The limit of a blocking call, which waits until a deadline or until it is cancelled.
public struct Patience: Sendable {
    /// The deadline on the monotonic clock.
    public let deadline: UInt64
    private let isCancelled: @Sendable () -> Bool
    /// How often a waiting call asks whether it is cancelled.
    private static let look: UInt64 = 50_000_000

    /// Waits at most `nanoseconds` from now.
    public init(nanoseconds: UInt64, isCancelled: @escaping @Sendable () -> Bool = { false }) {
        let (sum, isTooFar) = MonotonicClock.now().addingReportingOverflow(nanoseconds)
        deadline = isTooFar ? .max : sum
        self.isCancelled = isCancelled
    }

    /// Waits until this time on the monotonic clock.
    init(until deadline: UInt64) {
        self.deadline = deadline
        isCancelled = { false }
    }

    /// Whether a call should give up.
    public var isOver: Bool { MonotonicClock.now() >= deadline || isCancelled() }

    /// The time to wait before the next check of ``isOver``, in milliseconds for `poll`.
    var pollMilliseconds: Int32 {
        let now = MonotonicClock.now()
        return Int32(min(deadline - min(deadline, now), Self.look) / 1_000_000) + 1
    }
}
