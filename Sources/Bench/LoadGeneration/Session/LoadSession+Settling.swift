import ProtocolKit

extension LoadSession {
    /// Whether the load is paused, and nothing is under way.
    var isIdle: Bool { phase == .rest && users.allSatisfy { !$0.isBusy } && delayed.elements.isEmpty }

    /// Reads the keys that the judge needs before it settles.
    ///
    /// - Parameter done: called on the loop when all reads have ended.
    package func readPins(then done: @escaping @Sendable () -> Void) {
        loop.perform { [self] in scripts.run(count: prepare(.pins), mustSucceed: false) { _ in done() } }
    }

    package func leavePins() {
        loop.perform { [self] in if phase == .rest { scripts.abandon() } }
    }
}
