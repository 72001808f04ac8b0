import CLinux
import Synchronization

/// A word that one thread waits for and another one opens. A value is a reference to it.
///
/// Locks with a queue are made of gates. Each waiter has one to itself, so opening it disturbs no other waiter, and it
/// can sleep there and be woken alone.
struct Gate {
    /// The message of an open gate to the thread that waited.
    enum Signal: UInt32 {
        /// The lock is yours.
        case enter = 2
        /// Queue again.
        case queueAgain = 3
    }

    // The states of a closed gate.
    private static var closed: UInt32 { 0 }
    private static var closedOnSleeper: UInt32 { 1 }

    private let word: UnsafeMutablePointer<Atomic<UInt32>>

    /// The gate at `address`, where zeros are a closed one.
    @inline(__always)
    init(at address: UnsafeMutableRawPointer) {
        word = address.assumingMemoryBound(to: Atomic<UInt32>.self)
    }

    /// Whether the gate is open. Acquiring: what came before the opening is visible to that thread.
    @inline(__always)
    var isOpen: Bool { word.pointee.load(ordering: .acquiring) > Self.closedOnSleeper }

    /// Whether the waiter has gone to sleep. Relaxed: only a hint.
    @inline(__always)
    var hasSleeper: Bool { word.pointee.load(ordering: .relaxed) == Self.closedOnSleeper }

    /// Closes the gate. Relaxed: the thread that is to open it learns of it by a later operation that releases.
    @inline(__always)
    func close() {
        word.pointee.store(Self.closed, ordering: .relaxed)
    }

    /// Opens the gate; with `wakes`, also for a thread that sleeps there.
    @inline(__always)
    func open(_ signal: Signal = .enter, wakes: Bool) {
        // Releasing: the waiter sees all that this thread has written.
        guard wakes else { return word.pointee.store(signal.rawValue, ordering: .releasing) }
        if word.pointee.exchange(signal.rawValue, ordering: .releasing) == Self.closedOnSleeper { wakeSleeper() }
    }

    // Out of line, because it is rare.
    @inline(never)
    private func wakeSleeper() { clinux_futex_wake(word, 1) }

    /// Waits until the gate is open. Nil: the wait was given up.
    @inline(never)
    func pass(_ wait: inout SpinWait) -> Signal? {
        wait.begin()
        while true {
            if let signal = Signal(rawValue: word.pointee.load(ordering: .acquiring)) { return signal }
            if wait.spin(pauses: 4) { continue }
            guard wait.waiting.parks ? sleep(wait) : wait.pass(pauses: 4) else { return nil }
        }
    }

    /// Sleeps until woken, or until it is time to ask whether the trial goes on.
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
    /// Nanoseconds after which a sleeper looks whether the trial was given up.
    static var longestNap: Int64 { 100_000_000 }

    /// Pauses for which a thread that has freed a lock watches whether another one takes it, before it wakes a sleeper.
    static var graceBeforeWaking: Int { 8 }
}
