/// The counts of one thread in the measured window.
public struct ThreadLockThreadResult: Sendable, Equatable {
    /// Times it acquired a lock, to read or to write.
    public var acquisitions: UInt64 = 0
    /// The number of acquisitions for reading.
    public var reads: UInt64 = 0
    /// Acquisitions that found the lock held or others queued.
    public var contendedAcquisitions: UInt64 = 0
    /// The total time spent holding locks, in nanoseconds.
    public var holdNanoseconds: UInt64 = 0
    /// The total time spent waiting for locks, in nanoseconds.
    public var waitNanoseconds: UInt64 = 0
    /// The longest wait for a lock, in nanoseconds.
    public var longestWaitNanoseconds: UInt64 = 0
    /// Processor time in user mode, in nanoseconds.
    public var userCPUNanoseconds: UInt64 = 0
    /// Processor time in the kernel, in nanoseconds.
    public var systemCPUNanoseconds: UInt64 = 0
    /// The number of voluntary context switches.
    public var voluntarySwitches: UInt64 = 0
    /// The number of involuntary context switches.
    public var involuntarySwitches: UInt64 = 0
    /// Failed attempts over the whole trial: failed tries, timeouts and repeated reads.
    public var failedAttempts: UInt64 = 0
    /// The processor it was bound to, if it was.
    public var pinnedProcessor: Int?
}

/// The evidence for mutual exclusion, over warm-up, window and audit together.
public struct ExclusionEvidence: Sendable, Equatable {
    /// The number of writing critical sections, summed over per-thread counters.
    public var acquisitions: UInt64
    /// The non-atomic shared counter that every writing critical section incremented.
    public var sharedCounter: UInt64
    /// Critical sections that found another thread's writes half done.
    public var tornInvariants: UInt64
    /// Two threads that were inside at once, as one of them found the other's mark; nil if that was never seen.
    public var overlap: Overlap?

    /// Two threads that held the lock at once.
    public struct Overlap: Sendable, Equatable {
        /// The thread that found the mark.
        public var thread: Int
        /// The thread that had set the mark.
        public var other: Int
    }

    /// Whether nothing shows two threads inside at once: no update lost, no invariant torn.
    public var isUpheld: Bool { sharedCounter == acquisitions && tornInvariants == 0 && overlap == nil }
}

/// How many writers entered ahead of waiting readers, in the reads audited after the window.
public struct ReaderAudit: Sendable, Equatable {
    /// How many reads were audited.
    public var audited: UInt64 = 0
    /// The number of audited reads that had to wait. If none did, the bound wasn't tested.
    public var waited: UInt64 = 0
    /// The largest number of writers that entered between a reader's doorway and its read.
    public var mostWritersBefore: UInt64 = 0
}

/// The order of service, from the acquisitions audited after the window.
public struct OrderAudit: Sendable, Equatable {
    /// How many acquisitions were audited.
    public var audited: Int
    /// The number of pairs of requests in which B entered its doorway after A had left its own, but was served before
    /// A.
    ///
    /// For a lock that queues this is exact: first come, first served means 0. A lock without a queue has an empty
    /// doorway, and then it counts threads that asked later and were served earlier.
    public var overtakes: UInt64
    /// The most times that one request was overtaken.
    public var worstOvertaken: Int
    /// The number of audited acquisitions that had to wait. If none did, the order wasn't tested.
    public var waited: Int
}

/// The result of a trial of an in-process lock.
public struct ThreadLockResult: Sendable, Equatable {
    /// The lock with its options, as the catalogue writes them.
    public var lock: String
    /// Whether the lock claims to serve in the order of arrival.
    public var claimsFirstComeFirstServed: Bool
    /// The lock's bound on the writers that enter ahead of a waiting reader, if it has one.
    public var promisedWritersBeforeReader: UInt64?
    /// The measured window, in nanoseconds.
    public var windowNanoseconds: UInt64
    /// The results of each thread.
    public var threads: [ThreadLockThreadResult]
    /// The evidence for mutual exclusion.
    public var exclusion: ExclusionEvidence
    /// The evidence for the order of service, if an audit was asked for and reached.
    public var order: OrderAudit?
    /// How readers fared, if there were any and an audit was asked for and reached.
    public var readers: ReaderAudit?
    /// The threads that acquired the first lock for writing, in order. Only the window's last `acquisitionOrderLimit`
    /// acquisitions are kept.
    public var acquisitionOrder: [UInt16]
    /// Whether the trial was abandoned because no thread made progress within the stall limit.
    public var isStalled: Bool

    /// How many acquisitions the order remembers.
    public static var acquisitionOrderLimit: Int { 65_536 }

    /// Acquisitions of all threads in the window.
    public var acquisitions: UInt64 { threads.reduce(0) { $0 + $1.acquisitions } }
    /// Contended acquisitions of all threads in the window; with none, exclusion was never put to the test.
    public var contendedAcquisitions: UInt64 { threads.reduce(0) { $0 + $1.contendedAcquisitions } }
    /// Time in the window in which no thread held the lock, in nanoseconds; 0 if hold times add up to more than the
    /// window.
    public var idleNanoseconds: UInt64 {
        let held = threads.reduce(0) { $0 + $1.holdNanoseconds }
        return windowNanoseconds > held ? windowNanoseconds - held : 0
    }
}
