import CLinux
import Synchronization

/// A reference to a word on which one thread waits until another opens the gate.
///
/// Locks with a queue are made of gates. Each waiter has one to itself, so opening it disturbs no other waiter, and it
/// can sleep there and be woken alone.
struct Gate {
    /// The message of an open gate to the thread that waited.
    enum Signal: UInt32 {
        /// The waiter now holds the lock.
        case enter = 2
        /// The waiter must rejoin the queue.
        case queueAgain = 3
    }

    // The states of a closed gate.
    private static var closed: UInt32 { 0 }
    private static var closedOnSleeper: UInt32 { 1 }

    private let word: UnsafeMutablePointer<Atomic<UInt32>>

    /// The gate at `address`. Zeroed memory is a closed gate.
    @inline(__always)
    init(at address: UnsafeMutableRawPointer) {
        word = address.assumingMemoryBound(to: Atomic<UInt32>.self)
    }

    /// Whether the gate is open. Acquiring: the caller sees all writes made before the gate was opened.
    @inline(__always)
    var isOpen: Bool { word.pointee.load(ordering: .acquiring) > Self.closedOnSleeper }

    /// Whether the waiter has gone to sleep. Relaxed: only a hint.
    @inline(__always)
    var hasSleeper: Bool { word.pointee.load(ordering: .relaxed) == Self.closedOnSleeper }

    /// Closes the gate. Relaxed: a later releasing operation publishes this store to the thread that will open the
    /// gate.
    @inline(__always)
    func close() {
        word.pointee.store(Self.closed, ordering: .relaxed)
    }

    /// Opens the gate and, if `wakes` is true, wakes a thread that sleeps on it.
    @inline(__always)
    func open(_ signal: Signal = .enter, wakes: Bool) {
        // Releasing: the waiter sees all that this thread has written.
        guard wakes else { return word.pointee.store(signal.rawValue, ordering: .releasing) }
        if word.pointee.exchange(signal.rawValue, ordering: .releasing) == Self.closedOnSleeper { wakeSleeper() }
    }

    // Out of line, because it is rare.
    @inline(never)
    private func wakeSleeper() { clinux_futex_wake(word, 1) }

    /// Waits until the gate is open. Returns nil if the wait was abandoned.
    @inline(never)
    func pass(_ wait: inout SpinWait) -> Signal? {
        wait.begin()
        while true {
            if let signal = Signal(rawValue: word.pointee.load(ordering: .acquiring)) { return signal }
            if wait.spin(pauses: 4) { continue }
            guard wait.waiting.parks ? sleep(wait) : wait.pass(pauses: 4) else { return nil }
        }
    }

    /// Sleeps until woken, or until it is time to check whether the trial was abandoned.
    private func sleep(_ wait: SpinWait) -> Bool {
        // Relaxed: it only announces the sleeper. If the gate has opened meanwhile, neither this nor the call has an
        // effect.
        _ = word.pointee.compareExchange(
            expected: Self.closed, desired: Self.closedOnSleeper, ordering: .relaxed)
        clinux_futex_wait(word, Self.closedOnSleeper, Parking.longestNap)
        return wait.isPatient
    }
}

/// Constants of all waiters that sleep.
enum Parking {
    /// The interval in nanoseconds at which a sleeping thread checks whether the trial was abandoned.
    static var longestNap: Int64 { 100_000_000 }

    /// The number of pause instructions that a releasing thread waits for another to take the lock before it wakes a
    /// sleeper.
    static var graceBeforeWaking: Int { 8 }
}
