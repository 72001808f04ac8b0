/// A per-thread handle that guards a lock against misuse: releasing it without holding it, or acquiring it twice, which
/// would deadlock.
///
///     var handle = LockHandle(lock)
///     try handle.acquire()
///     ...
///     try handle.release()
public struct LockHandle<Lock: ThreadLock>: ~Copyable {
    private let lock: Lock
    private var context: Lock.Context
    /// Whether this thread has the lock.
    public private(set) var isHeld = false

    /// A handle for the calling thread; `seed` decorrelates its back-off from that of other threads.
    public init(_ lock: Lock, seed: UInt64 = 1) {
        self.lock = lock
        context = lock.makeContext(seed: seed, patience: Patience())
    }

    deinit {
        var context = context
        if isHeld { lock.unlock(&context) }
        lock.destroyContext(context)
    }

    /// Waits for the lock.
    ///
    /// - Throws: ``ThreadLockError/alreadyHeld`` if this thread holds the lock.
    public mutating func acquire() throws(ThreadLockError) {
        guard !isHeld else { throw .alreadyHeld }
        lock.lock(&context)
        isHeld = true
    }

    /// Releases the lock.
    ///
    /// - Throws: ``ThreadLockError/notHeld`` if this thread doesn't hold the lock, which is then left unchanged.
    public mutating func release() throws(ThreadLockError) {
        guard isHeld else { throw .notHeld }
        isHeld = false
        lock.unlock(&context)
    }
}
