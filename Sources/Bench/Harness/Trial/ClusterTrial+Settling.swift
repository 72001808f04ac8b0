import Dispatch
import ProtocolKit
import Records
import Verification

extension ClusterTrial {
    /// The longest warm-up after a pause, in nanoseconds.
    private static var longestRunUp: UInt64 { 200_000_000 }

    /// How long the judge may take to settle, nanoseconds.
    private static var settlingNanoseconds: UInt64 { 20_000_000_000 }

    /// Generates load on the calling thread: in one stretch, or in several, between which the judge settles. The window
    /// leaves the pauses out.
    func take(_ turn: LoadTurn) throws -> Bool {
        var stretch = turn
        while true {
            let hasMeasured = try takeStretch(stretch)
            let (left, isSettlingDue) = session.loop.ask { [session] in
                (session.nanosecondsLeft, session.isSettlingDue())
            }
            if isSettlingDue, !environment.interruption.isRequested { settle() }
            guard left > 0, !environment.interruption.isRequested else { return hasMeasured }
            stretch.windowNanoseconds = left
            stretch.warmUpNanoseconds = min(turn.warmUpNanoseconds, Self.longestRunUp)
            stretch.seed = stretch.seed &* 0x9E37_79B9_7F4A_7C15 &+ 1
        }
    }

    /// Lets the judge settle, unless a stop is requested meanwhile.
    private func settle() {
        let isRead = DispatchSemaphore(value: 0)
        session.readPins { isRead.signal() }
        while isRead.wait(timeout: .now() + .milliseconds(50)) == .timedOut {
            if environment.interruption.isRequested { return session.leavePins() }
        }
        let budget = Self.settlingNanoseconds
        _ = StoppableWork.result(environment.interruption) { [session] in session.settle(budgetNanoseconds: budget) }
    }

    /// The verdict on a history that was discarded after `operations` operations.
    static func lost(after operations: Int) -> JudgedProperty {
        unjudged("after \(operations) operations the history was longer than memory has room for")
    }

    /// Why a history wasn't judged after a request to stop.
    static var stoppedReason: String { "the run was stopped before it was judged" }

    /// The verdict on a history that wasn't judged.
    static func unjudged(_ reason: String) -> JudgedProperty {
        JudgedProperty(property: "unjudged", verdict: .unknown(reason: reason), basis: "nothing")
    }
}
