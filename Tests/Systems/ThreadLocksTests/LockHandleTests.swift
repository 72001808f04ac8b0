import Testing
import Tier

@testable import ThreadLocks

@Suite("One thread's use of a lock", .takingTurns)
struct LockHandleTests {
    @Test("a release by a non-holder is refused, and the holder keeps the lock")
    func foreignRelease() throws {
        let lock = MCSLock()
        var holder = LockHandle(lock, seed: 1)
        var other = LockHandle(lock, seed: 2)
        try holder.acquire()
        #expect(throws: ThreadLockError.notHeld) { try other.release() }
        var context = lock.makeContext(seed: 3, patience: Patience())
        #expect(!lock.tryLock(&context))
        lock.destroyContext(context)
        try holder.release()
        try other.acquire()
        #expect(other.isHeld && !holder.isHeld)
    }

    @Test("a holder that asks again is refused, and doesn't wait for itself")
    func secondAcquisition() throws {
        var handle = LockHandle(TicketLock())
        try handle.acquire()
        #expect(throws: ThreadLockError.alreadyHeld) { try handle.acquire() }
        try handle.release()
        try handle.acquire()
    }

    @Test("destroying a handle releases the lock that it holds")
    func end() throws {
        let lock = CLHLock()
        func leave() throws {
            var handle = LockHandle(lock)
            try handle.acquire()
        }
        for _ in 0..<3 { try leave() }
    }
}
