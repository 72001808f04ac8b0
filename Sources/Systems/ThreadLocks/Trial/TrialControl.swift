import CLinux
import Synchronization

/// The parts of a trial, in order.
enum TrialPhase: UInt32, Sendable {
    case warmUp, window, audit, finished
}

/// Coordinates the threads of a trial: the start gate, the current phase and the stamp counter of the order audit.
final class TrialControl: @unchecked Sendable {
    // @unchecked: the pointer is constant and leads to atomics.

    let load: ThreadLockLoad
    let patience = Patience()
    /// Drawn by audited requests on entering and on leaving the doorway.
    let stamp = IsolatedAtomic<UInt64>(0)

    private let gate = IsolatedAtomic<UInt32>(0)
    private let waitingAtGate = IsolatedAtomic<UInt32>(0)
    private let running: IsolatedAtomic<UInt32>
    private let phaseWord = IsolatedAtomic<UInt32>(TrialPhase.warmUp.rawValue)
    private let acquisitionsSeen = IsolatedAtomic<UInt64>(0)
    // The value of `acquisitionsSeen` when the current phase began.
    private let notesAtPhase = IsolatedAtomic<UInt64>(0)
    // When each phase began, by its raw value; 0 before that. No mutex: ThreadSanitizer can't see into the library's.
    private let beginnings: UnsafeMutablePointer<Atomic<UInt64>>
    private static var phaseCount: Int { 4 }

    init(load: ThreadLockLoad) {
        self.load = load
        beginnings = .allocate(capacity: Self.phaseCount)
        for phase in 0..<Self.phaseCount { (beginnings + phase).initialize(to: Atomic(0)) }
        running = IsolatedAtomic(UInt32(load.threads))
    }

    deinit {
        beginnings.deinitialize(count: Self.phaseCount)
        beginnings.deallocate()
    }

    /// Relaxed: a stale value only attributes an acquisition to the adjacent phase.
    var phase: TrialPhase {
        @inline(__always) get {
            TrialPhase(rawValue: phaseWord.atomic.pointee.load(ordering: .relaxed)) ?? .finished
        }
    }

    // MARK: threads

    /// Parks the calling thread until the gate opens.
    func awaitStart() {
        waitingAtGate.atomic.pointee.wrappingAdd(1, ordering: .releasing)
        clinux_futex_wake_all(waitingAtGate.cell)
        while gate.atomic.pointee.load(ordering: .acquiring) == 0 {
            clinux_futex_wait(gate.cell, 0, -1)
        }
    }

    /// Says that a thread has left its loop.
    func leave() {
        running.atomic.pointee.wrappingSubtract(1, ordering: .releasing)
        clinux_futex_wake_all(running.cell)
    }

    /// The number of rounds between a thread's progress reports; a power of two.
    static var roundsPerNote: UInt64 { 16 }

    /// Reports progress to the stall detector, once per ``roundsPerNote`` rounds. With `ends`, it also ends a phase
    /// that has reached its number of acquisitions.
    func noteProgress(ends: Bool = false) {
        let notes = acquisitionsSeen.atomic.pointee.wrappingAdd(1, ordering: .relaxed).newValue
        guard ends else { return }
        let current = phase
        let length = current == .warmUp ? load.warmUp : load.window
        guard current == .warmUp || current == .window, case .acquisitions(let limit) = length else { return }
        let earlier = notesAtPhase.atomic.pointee.load(ordering: .relaxed)
        if (notes &- min(notes, earlier)) &* Self.roundsPerNote >= limit { advance(from: current) }
    }

    /// Ends `phase`, if it isn't ended already.
    func advance(from phase: TrialPhase) {
        guard self.phase == phase, let next = TrialPhase(rawValue: phase.rawValue + 1) else { return }
        note(beginningOf: next)
        notesAtPhase.atomic.pointee.store(
            acquisitionsSeen.atomic.pointee.load(ordering: .relaxed), ordering: .relaxed)
        // Releasing: the coordinator, seeing the phase, sees when it began.
        let moved = phaseWord.atomic.pointee.compareExchange(
            expected: phase.rawValue, desired: next.rawValue, successOrdering: .releasing, failureOrdering: .relaxed
        ).exchanged
        if moved { clinux_futex_wake_all(phaseWord.cell) }
    }

    /// Of several threads that end a phase at the same time, the first notes the time.
    private func note(beginningOf phase: TrialPhase) {
        _ = beginnings[Int(phase.rawValue)].compareExchange(
            expected: 0, desired: monotonicNanoseconds(), ordering: .relaxed)
    }

    private func beginning(of phase: TrialPhase) -> UInt64? {
        let time = beginnings[Int(phase.rawValue)].load(ordering: .relaxed)
        return time == 0 ? nil : time
    }

    /// Ends the trial: there is nothing left to measure.
    func end() {
        for phase in [TrialPhase.warmUp, .window, .audit] { advance(from: phase) }
    }

    // MARK: the coordinator

    /// Opens the gate when all threads are waiting at it.
    func start() {
        while true {
            let waiting = waitingAtGate.atomic.pointee.load(ordering: .acquiring)
            if waiting == UInt32(load.threads) { break }
            clinux_futex_wait(waitingAtGate.cell, waiting, -1)
        }
        note(beginningOf: .warmUp)
        openGate()
    }

    /// Tells the started threads to exit, after another has failed to start.
    func cancel() {
        phaseWord.atomic.pointee.store(TrialPhase.finished.rawValue, ordering: .releasing)
        openGate()
    }

    private func openGate() {
        gate.atomic.pointee.store(1, ordering: .releasing)
        clinux_futex_wake_all(gate.cell)
    }

    /// Moves the trial through its phases by the clock, and watches for a stall. Returns true if the trial stalled.
    func conduct() -> Bool {
        var watch = StallWatch(limit: load.stallNanoseconds)
        while true {
            let current = TrialPhase(rawValue: phaseWord.atomic.pointee.load(ordering: .acquiring)) ?? .finished
            let now = monotonicNanoseconds()
            if current == .finished {
                let left = running.atomic.pointee.load(ordering: .acquiring)
                if left == 0 { return watch.hasStalled }
                // A thread can be stuck even though the others finished and it no longer has competition.
                if watch.check(progress: UInt64(left), at: now) { patience.exhaust() }
                clinux_futex_wait(running.cell, left, 10_000_000)
                continue
            }
            if let deadline = deadline(of: current), now >= deadline {
                advance(from: current)
                continue
            }
            if watch.check(progress: acquisitionsSeen.atomic.pointee.load(ordering: .relaxed), at: now) {
                patience.exhaust()
                phaseWord.atomic.pointee.store(TrialPhase.finished.rawValue, ordering: .releasing)
                continue
            }
            let nap = min(10_000_000, deadline(of: current).map { $0 - now } ?? .max)
            clinux_futex_wait(phaseWord.cell, current.rawValue, Int64(nap))
        }
    }

    private func deadline(of phase: TrialPhase) -> UInt64? {
        let length: ThreadLockLoad.Length
        switch phase {
        case .warmUp: length = load.warmUp
        case .window: length = load.window
        // The audit is counted in acquisitions; a slow lock gets two seconds for it.
        case .audit: length = .nanoseconds(load.auditedAcquisitions == 0 ? 0 : 2_000_000_000)
        case .finished: return nil
        }
        guard case .nanoseconds(let limit) = length else { return nil }
        return beginning(of: phase).map { $0 + limit }
    }

    /// How long the measured window lasted, in nanoseconds; to now if it was cut short, 0 if it never began.
    var windowNanoseconds: UInt64 {
        guard let start = beginning(of: .window) else { return 0 }
        return (beginning(of: .audit) ?? monotonicNanoseconds()) - start
    }
}

/// Detects a counter that hasn't changed for too long.
struct StallWatch {
    let limit: UInt64
    private(set) var hasStalled = false
    private var last: (progress: UInt64, at: UInt64)?

    init(limit: UInt64) {
        self.limit = limit
    }

    /// True once `progress` has been the same for the limit.
    mutating func check(progress: UInt64, at now: UInt64) -> Bool {
        guard let last, last.progress == progress else {
            self.last = (progress, now)
            return hasStalled
        }
        if now - last.at >= limit { hasStalled = true }
        return hasStalled
    }
}
