/// The outcome of an acquisition.
public enum Acquisition: UInt8, Sendable {
    /// The lock was free: no wait.
    case immediate
    /// The lock was held, or others were queued before this thread.
    case waited
    /// The trial was abandoned while this thread was waiting; the lock isn't held and must not be used any more.
    case abandoned
}

/// A mutual-exclusion lock among threads of one process.
///
/// Acquiring has two parts, as in Lamport's definition of first come, first served (CACM 17(8), 1974): a *doorway*, a
/// bounded number of steps in which a lock that queues fixes the thread's place, and a wait for the turn. A lock
/// without a queue has an empty doorway. Keeping them apart lets a trial check the order exactly: if A left its doorway
/// before B entered, A must be served first.
///
/// Code that uses a lock is generic over it, never existential, so that the whole acquisition is inlined.
public protocol ThreadLock: AnyObject, Sendable {
    /// A thread's own state, used in all of its acquisitions: a queue node, or its back-off.
    associatedtype Context

    /// Whether requests are served in the order of their doorways; in a reader-writer lock, this applies to writers.
    static var isFirstComeFirstServed: Bool { get }

    /// The maximum number of writers that can enter while a reader waits after its doorway; nil if unbounded.
    static var mostWritersBeforeReader: UInt64? { get }

    /// Makes a thread's context. `seed` differs from thread to thread; `patience` says when to abandon a wait.
    func makeContext(seed: UInt64, patience: Patience) -> Context

    /// Frees a context. The thread neither holds the lock nor waits for it.
    func destroyContext(_ context: Context)

    /// Fixes this thread's place in the queue, if there is one. Never waits.
    func enterDoorway(_ context: inout Context)

    /// Waits until the lock is this thread's. Everything that earlier holders wrote is visible afterwards.
    func awaitTurn(_ context: inout Context) -> Acquisition

    /// Releases the lock. Only the holder may call it, with the context that acquired; ``LockHandle`` checks that.
    func unlock(_ context: inout Context)

    /// Runs `section`, which only reads, while no thread writes. Some locks let several readers run at once.
    ///
    /// A lock that reads optimistically runs `section` again if a thread has written meanwhile. Only the last run
    /// counts. So `section` must read atomically, and must tolerate partially written state.
    ///
    /// - Parameter arrived: is called once, when the reader has left its doorway.
    func read(_ context: inout Context, arrived: () -> Void, _ section: () -> Void) -> Acquisition

    /// This thread's failed attempts: failed tries, timeouts and repeated reads.
    func failedAttempts(_ context: Context) -> UInt64
}

extension ThreadLock {
    /// False: the quickest thread gets the lock.
    public static var isFirstComeFirstServed: Bool { false }

    /// No bound.
    public static var mostWritersBeforeReader: UInt64? { nil }

    /// Does nothing.
    public func destroyContext(_ context: Context) {}

    /// Empty: without a queue there is no place to fix.
    @inline(__always)
    public func enterDoorway(_ context: inout Context) {}

    /// Acquires the lock.
    @inline(__always)
    @discardableResult
    public func lock(_ context: inout Context) -> Acquisition {
        enterDoorway(&context)
        return awaitTurn(&context)
    }

    /// Runs `section` with the lock held exclusively, for locks without a read mode.
    @inline(__always)
    public func read(_ context: inout Context, arrived: () -> Void, _ section: () -> Void) -> Acquisition {
        enterDoorway(&context)
        arrived()
        let acquisition = awaitTurn(&context)
        guard acquisition != .abandoned else { return .abandoned }
        section()
        unlock(&context)
        return acquisition
    }

    /// Zero, because a blocking acquisition can't fail.
    public func failedAttempts(_ context: Context) -> UInt64 { 0 }
}
