import Dispatch
import LoopbackRuntime
import Synchronization

/// A request to stop, such as Ctrl-C, that may come at any moment and from any thread.
///
/// Long tasks check ``isRequested`` now and then, or register with ``onRequest(_:)`` how to end them early.
/// Measurements up to then are kept.
package final class Interruption: Sendable {
    private let requested = Atomic(false)
    private let handlers = Mutex<[@Sendable () -> Void]>([])

    private let reporter = Mutex<@Sendable (String) -> Void>({ _ in })
    private let warner = Mutex<@Sendable (String) -> Void>({ _ in })
    private let pending = Mutex<[String: String]>([:])
    private let outer: Interruption?

    /// - Parameter outer: one whose request is this one's too, and that gets its last words.
    package init(following outer: Interruption? = nil) {
        self.outer = outer
        outer?.onRequest { [weak self] in self?.request() }
    }

    /// Shows the user the progress of work that a request doesn't end, such as the removal of a load's data.
    package func report(_ text: String) { reporter.withLock { $0 }(text) }

    /// Sets where reports go. By default they are dropped.
    package func onReport(_ show: @escaping @Sendable (String) -> Void) { reporter.withLock { $0 = show } }

    /// Shows a warning about the user's servers at once, because not every command prints those of its trials.
    package func warn(_ text: String) { (outer ?? self).warner.withLock { $0 }(text) }

    package func onWarning(_ show: @escaping @Sendable (String) -> Void) { warner.withLock { $0 = show } }

    /// The messages that the user must see if the process ends at once.
    package var lastWords: [String] { pending.withLock { $0.values.sorted() } }

    /// Sets or withdraws one of the ``lastWords``.
    package func setLastWords(_ text: String?, about subject: String) {
        (outer ?? self).pending.withLock { $0[subject] = text }
    }

    package var isRequested: Bool { requested.load(ordering: .acquiring) }

    /// Asks to stop; only the first time has an effect. Handlers run on the calling thread.
    ///
    /// - Returns: whether it was the first time.
    @discardableResult
    package func request() -> Bool {
        let taken = handlers.withLock { list -> [@Sendable () -> Void]? in
            guard requested.compareExchange(expected: false, desired: true, ordering: .acquiringAndReleasing).exchanged
            else { return nil }
            defer { list = [] }
            return list
        }
        taken?.forEach { $0() }
        return taken != nil
    }

    /// Runs `handler` once when a stop is requested; at once if it already was.
    package func onRequest(_ handler: @escaping @Sendable () -> Void) {
        let isLate = handlers.withLock { list -> Bool in
            if isRequested { return true }
            list.append(handler)
            return false
        }
        if isLate { handler() }
    }

    /// How long each wait may still take after a stop was requested, in nanoseconds.
    package static let graceNanoseconds: UInt64 = 200_000_000

    /// Returns a timeout that a stop request cancels. After a stop request it is at most ``graceNanoseconds``.
    package func patience(nanoseconds: UInt64) -> Patience {
        isRequested
            ? Patience(nanoseconds: min(nanoseconds, Self.graceNanoseconds))
            : Patience(nanoseconds: nanoseconds, isCancelled: { self.isRequested })
    }

    /// Runs `look` on the calling thread, ten times a second, until a stop is requested.
    ///
    /// - Throws: what `look` throws, which ends the waiting.
    package func wait(lookingAt look: () throws -> Void) rethrows {
        let asked = DispatchSemaphore(value: 0)
        onRequest { asked.signal() }
        repeat { try look() } while asked.wait(timeout: .now() + .milliseconds(100)) == .timedOut
    }
}
