import CLinux
import Glibc

/// One thread's wait loop, which spins up to a limit and then follows the lock's policy for long waits.
public struct SpinWait {
    let waiting: Waiting
    private let patience: Patience
    private var spent: UInt32 = 0

    /// Creates a thread's wait state.
    public init(_ waiting: Waiting = Waiting(), patience: Patience) {
        self.waiting = waiting
        self.patience = patience
    }

    /// Starts a new wait.
    @inline(__always)
    public mutating func begin() {
        spent = 0
    }

    /// Spins for `pauses` pause instructions. Returns false immediately if the spin limit has been reached.
    @inline(__always)
    mutating func spin(pauses: UInt32) -> Bool {
        guard spent < waiting.spinLimit else { return false }
        spent &+= pauses
        Self.pause(pauses)
        return true
    }

    /// Spins for `pauses` pause instructions or, past the spin limit, performs one step of a long wait. Returns false
    /// if the wait must be abandoned.
    @inline(__always)
    public mutating func pass(pauses: UInt32) -> Bool {
        spin(pauses: pauses) || passLong(pauses: pauses)
    }

    @inline(never)
    private func passLong(pauses: UInt32) -> Bool {
        if waiting.longWait == .spin { Self.pause(pauses) } else { sched_yield() }
        return isPatient
    }

    /// Whether the trial still wants this thread to wait.
    var isPatient: Bool { !patience.isExhausted }

    @inline(__always)
    static func pause(_ count: UInt32) {
        for _ in 0..<count { clinux_pause() }
    }
}
