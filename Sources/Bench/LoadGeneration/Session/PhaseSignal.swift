import Dispatch
import Measurement
import Synchronization

/// Lets another thread wait for the phases that the load's loop enters.
package final class PhaseSignal: Sendable {
    private struct Reached {
        var phase = LoadPhase.prologue
        /// The current turn, or the next one while at rest. Turn 0 follows the prologue.
        var turn = 0

        func has(_ wanted: LoadPhase, _ wantedTurn: Int) -> Bool {
            if phase >= .epilogue || wanted >= .epilogue { return phase >= wanted }
            return turn > wantedTurn || (turn == wantedTurn && phase >= wanted)
        }
    }

    private let reached = Mutex(Reached())
    private let changed = DispatchSemaphore(value: 0)

    package init() {}

    package func enter(_ phase: LoadPhase) {
        reached.withLock { reached in
            if phase == .rest, reached.phase > .rest { reached.turn += 1 }
            reached.phase = phase
        }
        changed.signal()
    }

    package var hasEnded: Bool { reached.withLock { $0.phase == .ended } }

    /// Waits until a phase of a turn is reached or passed.
    ///
    /// - Returns: false when the load ended without that phase.
    func wait(for phase: LoadPhase, inTurn turn: Int = 0) -> Bool {
        while true {
            let reached = reached.withLock { $0 }
            if reached.has(phase, turn) { return reached.phase != .ended || phase == .ended }
            changed.wait()
        }
    }

    /// Waits until a phase of a turn is reached or passed, or until a time.
    ///
    /// - Returns: whether it was reached.
    package func wait(for phase: LoadPhase, inTurn turn: Int = 0, until deadline: UInt64) -> Bool {
        while !reached.withLock({ $0.has(phase, turn) }) {
            let now = MonotonicClock.now()
            guard now < deadline else { return false }
            // Wake periodically, so that a distant deadline can't overflow the semaphore's timeout.
            _ = changed.wait(timeout: .now() + .nanoseconds(Int(min(deadline - now, 100_000_000))))
        }
        return true
    }
}
