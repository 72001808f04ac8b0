import Synchronization

/// A flag that tells waiting threads to give up. The trial sets it if no thread has acquired the lock for too long, so
/// that a lost waiter produces a report instead of a hang.
public final class Patience: Sendable {
    private let exhausted = Atomic<Bool>(false)

    /// Creates the flag, initially unset.
    public init() {}

    /// Tells all waiting threads to give up.
    public func exhaust() {
        exhausted.store(true, ordering: .relaxed)
    }

    /// Whether waiting threads are to give up. Relaxed: the flag carries no data.
    public var isExhausted: Bool { exhausted.load(ordering: .relaxed) }
}
