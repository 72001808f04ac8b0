import Variants

/// The in-process locks that can be selected by name.
public enum ThreadLockCatalogue {
    /// All of them, in the order in which they are listed.
    public static let entries: [ThreadLockEntry] = all.map { $0.noting(SystemNotes.threadLock + $0.descriptor.notes) }

    private static let all: [ThreadLockEntry] = spinning + queueing + parking + platform + reading

    private static let spinning = [
        ThreadLockEntry(
            name: "tas", summary: "test-and-set, each waiter trying all the time", source: "Anderson 1990"
        ) { TestAndSetLock($0) },
        ThreadLockEntry(
            name: "ttas", summary: "test-and-test-and-set with bounded exponential back-off",
            source: "Rudolph & Segall 1984; Anderson 1990"
        ) { TestAndTestAndSetLock($0) },
        ThreadLockEntry(
            name: "ticket", summary: "ticket lock with proportional back-off",
            source: "Reed & Kanodia 1979; Mellor-Crummey & Scott 1991"
        ) { TicketLock($0) },
    ]

    private static let queueing = [
        ThreadLockEntry(
            name: "array", summary: "array-based queue lock, each thread waiting at its own slot of a ring",
            source: "Anderson 1990", makeForThreads: { AndersonLock($0, threads: $1) }),
        ThreadLockEntry(
            name: "mcs", summary: "list-based queue lock, each thread waiting at its own node",
            source: "Mellor-Crummey & Scott 1991"
        ) { MCSLock($0) },
        ThreadLockEntry(
            name: "clh", summary: "queue lock without links, each thread waiting at the node before its own",
            source: "Craig 1993; Magnusson, Landin & Hagersten 1994"
        ) { CLHLock($0) },
    ]

    private static let parking = [
        ThreadLockEntry(
            name: "futex", summary: "three-state mutex whose waiters sleep at once", source: "Drepper 2011"
        ) { (_: NoOptions) in FutexLock() },
        ThreadLockEntry(
            name: "spin-then-park", summary: "mutex whose waiters spin for a while and then sleep",
            source: "Karlin, Li, Manasse & Owicki 1991"
        ) { SpinThenParkLock($0) },
        ThreadLockEntry(
            name: "malthusian",
            summary: "queue lock that keeps few waiters active and lets the others sleep; not first come, first served",
            source: "Dice 2017"
        ) { MalthusianLock($0) }.noting(.malthusianLock),
    ]

    private static let platform = [
        ThreadLockEntry(
            name: "pthread", summary: "the platform's pthread_mutex_t of the default kind", source: "POSIX; glibc"
        ) { (_: NoOptions) in PthreadLock() },
        ThreadLockEntry(
            name: "swift-mutex", summary: "the standard library's Synchronization.Mutex",
            source: "Swift evolution SE-0433"
        ) { (_: NoOptions) in SwiftMutexLock() },
        ThreadLockEntry(
            name: "dispatch-semaphore", summary: "a DispatchSemaphore with the value 1", source: "libdispatch"
        ) { (_: NoOptions) in SemaphoreLock() },
    ]

    private static let reading = [
        ThreadLockEntry(
            name: "pthread-rw", summary: "the platform's pthread_rwlock_t: many readers or one writer",
            source: "POSIX; glibc"
        ) { (_: NoOptions) in PthreadReaderWriterLock() },
        ThreadLockEntry(
            name: "phase-fair",
            summary: "reader-writer lock in which a reader lets at most one writer pass",
            source: "Brandenburg & Anderson 2010"
        ) { PhaseFairLock($0) }.noting(.phaseFairLock),
        ThreadLockEntry(
            name: "seqlock", summary: "readers write nothing, and read again when a writer came in between",
            source: "Lameter 2005; Boehm 2012"
        ) { SequenceLock($0) },
        ThreadLockEntry(
            name: "optimistic", summary: "readers check a version, and take the lock after a few failures",
            source: "Leis, Scheibner, Kemper & Neumann 2016"
        ) { OptimisticLock($0) },
    ]

    /// The entry called `name`.
    ///
    /// - Throws: ``ThreadLockError/unknownLock(name:known:)``, which lists the valid names.
    public static func entry(named name: String) throws(ThreadLockError) -> ThreadLockEntry {
        guard let entry = entries.first(where: { $0.descriptor.name == name }) else {
            throw .unknownLock(name: name, known: entries.map(\.descriptor.name))
        }
        return entry
    }
}
