import Measurement
import Synchronization

/// Tells the user how far a removal has come, every two seconds. A short removal says nothing.
package final class RemovalProgress: Sendable {
    private static let intervalNanoseconds: UInt64 = 2_000_000_000

    private let report: @Sendable (String) -> Void
    /// The deletions so far, and the time of the next report; nil before the first deletion.
    private let state = Mutex<(count: Int, due: UInt64?)>((0, nil))

    package init(report: @escaping @Sendable (String) -> Void) { self.report = report }

    /// The deletions so far.
    package var count: Int { state.withLock { $0.count } }

    /// Counts deletions.
    package func advance(by count: Int, of total: Int? = nil, at now: UInt64 = MonotonicClock.now()) {
        let due = state.withLock { state -> Int? in
            state.count += count
            if let due = state.due, now < due { return nil }
            defer { state.due = now + Self.intervalNanoseconds }
            return state.due == nil ? nil : state.count
        }
        guard let due else { return }
        report("removing the load's data: \(due)" + (total.map { " of \($0)" } ?? "") + " deleted")
    }
}
