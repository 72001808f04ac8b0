import Glibc

/// The loop of a trial without its clocks and checks: lock, count, work, unlock, work. It shows what a lock costs by
/// itself, for comparisons with other implementations.
final class BareLoop<Lock: ThreadLock>: @unchecked Sendable {
    // @unchecked: the lock guards the counter, and the pointers are constant.

    private let lock: Lock
    private let section: UInt64
    private let think: UInt64
    private let counter = isolatedMemory(for: UInt64.self)
    private let isOver = IsolatedAtomic(false)
    private let total = IsolatedAtomic<UInt64>(0)
    private let start = UnsafeMutablePointer<pthread_barrier_t>.allocate(capacity: 1)

    /// A loop with `section` rounds of work inside the critical section and `think` rounds outside it.
    init(_ lock: Lock, section: UInt64, think: UInt64) {
        self.lock = lock
        self.section = section
        self.think = think
        counter.initialize(to: 0)
    }

    deinit {
        UnsafeMutableRawPointer(counter).deallocate()
        start.deallocate()
    }

    /// Runs the threads for a time and returns their total acquisitions per second, or nil if mutual exclusion was
    /// violated.
    func run(threads: Int, nanoseconds: UInt64) throws(ThreadLockError) -> Double? {
        pthread_barrier_init(start, nil, UInt32(threads + 1))
        let patience = Patience()
        var running: [TrialThread] = []
        for index in 0..<threads { running.append(try TrialThread { self.compete(index, patience) }) }
        // Not earlier: if a thread can't be started, the others stay at the barrier, and destroying it would hang.
        defer { pthread_barrier_destroy(start) }
        pthread_barrier_wait(start)
        let began = monotonicNanoseconds()
        usleep(UInt32(clamping: nanoseconds / 1_000))
        isOver.atomic.pointee.store(true, ordering: .relaxed)
        let took = monotonicNanoseconds() - began
        for thread in running { thread.join() }
        let count = total.atomic.pointee.load(ordering: .relaxed)
        return count == counter.pointee ? Double(count) * 1e9 / Double(took) : nil
    }

    private func compete(_ index: Int, _ patience: Patience) {
        var context = lock.makeContext(seed: UInt64(index + 1), patience: patience)
        var work = SpinWork(seed: UInt64(index + 1))
        let counter = counter
        let isOver = isOver.atomic
        var count: UInt64 = 0
        pthread_barrier_wait(start)
        while !isOver.pointee.load(ordering: .relaxed) {
            lock.lock(&context)
            counter.pointee &+= 1
            if section > 0 { work.run(section) }
            lock.unlock(&context)
            count &+= 1
            if think > 0 { work.run(think) }
        }
        lock.destroyContext(context)
        total.atomic.pointee.wrappingAdd(work.checksum == 0 ? 0 : count, ordering: .relaxed)
    }
}
