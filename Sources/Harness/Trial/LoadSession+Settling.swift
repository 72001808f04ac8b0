import ProtocolKit

extension LoadSession {
    /// The interval between checks of the history's length, long enough to cost nothing.
    private static var lookNanoseconds: UInt64 { 20_000_000 }

    /// Ends the stretch when the judge has to settle, and discards the history when memory runs out.
    func lookAtHistory(_ now: UInt64) {
        nextLook = now + Self.lookNanoseconds
        guard let held = heldRecords else { return }
        if held >= historyBound.most {
            giveUpHistory()
        } else if held >= historyBound.settling, backlog.isEmpty || held >= historyBound.most / 2 {
            // A pause lets the backlog drain, and an overloaded system would look better than it is. So the pause is
            // put off while arrivals wait, as long as memory allows.
            pause(now)
        }
    }

    /// Whether the judge has to settle, and can: the load is paused, and nothing is under way.
    func isSettlingDue() -> Bool {
        guard phase == .rest, let held = heldRecords, held >= historyBound.settling else { return false }
        if users.allSatisfy({ !$0.isBusy }), delayed.isEmpty { return true }
        // An operation that is still in flight would belong to two pieces. So the judge settles after the next piece.
        historyBound.beginPiece(holding: held)
        return false
    }

    /// Reads the keys that the judge needs before it settles.
    ///
    /// - Parameter done: called on the loop when all reads have ended.
    func readPins(then done: @escaping @Sendable () -> Void) {
        loop.perform { [self] in
            pinScripts += 1
            onPinned = done
            script = OperationScript(count: prepare(.pins), mustSucceed: false)
            // Use separate IDs, because abandoned reads may complete during a later script.
            script?.nextID = 1 << 41 + pinScripts << 24
            advanceScript()
        }
    }

    func leavePins() {
        loop.perform { [self] in
            guard phase == .rest else { return }
            (script, onPinned) = (nil, nil)
        }
    }
}
