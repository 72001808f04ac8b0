import ProtocolKit

extension LoadSession {
    /// Whether the judge has to settle, and can: the load is paused, and nothing is under way.
    func isSettlingDue() -> Bool {
        guard phase == .rest, let held = heldRecords, held >= historyBound.settling else { return false }
        if users.allSatisfy({ !$0.isBusy }), delayed.elements.isEmpty { return true }
        // An operation that is still in flight would belong to two pieces. So the judge settles after the next piece.
        historyBound.beginPiece(holding: held)
        return false
    }

    /// Reads the keys that the judge needs before it settles.
    ///
    /// - Parameter done: called on the loop when all reads have ended.
    func readPins(then done: @escaping @Sendable () -> Void) {
        loop.perform { [self] in scripts.run(count: prepare(.pins), mustSucceed: false) { _ in done() } }
    }

    func leavePins() {
        loop.perform { [self] in if phase == .rest { scripts.abandon() } }
    }
}
