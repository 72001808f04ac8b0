import Workload

/// The load that one thread of a trial puts on its locks.
public struct ThreadBehaviour: Sendable, Equatable {
    /// Work inside the critical section, in nanoseconds of a running core, beyond touching the shared lines.
    public var criticalSectionNanoseconds: UInt64
    /// Mean work between a release and the next request, in nanoseconds of a running core; drawn uniformly between half
    /// and one and a half times as much.
    public var thinkNanoseconds: UInt64
    /// The share of its requests that only read, 0...1.
    public var readShare: Double

    /// Creates a behaviour.
    public init(criticalSectionNanoseconds: UInt64 = 100, thinkNanoseconds: UInt64 = 200, readShare: Double = 0) {
        self.criticalSectionNanoseconds = criticalSectionNanoseconds
        self.thinkNanoseconds = thinkNanoseconds
        self.readShare = readShare
    }
}

/// The load of a trial.
public struct ThreadLockLoad: Sendable, Equatable {
    /// How long the measured window lasts.
    public enum Length: Sendable, Equatable {
        /// A duration in nanoseconds.
        case nanoseconds(UInt64)
        /// A total number of acquisitions by all threads.
        case acquisitions(UInt64)

        /// The upper limit in either unit: one day in nanoseconds.
        static var limit: UInt64 { 86_400_000_000_000 }

        var amount: UInt64 {
            switch self {
            case .nanoseconds(let amount), .acquisitions(let amount): amount
            }
        }
    }

    /// How many threads compete, 1 to 65,535.
    public var threads: Int
    /// The unmeasured warm-up. Its unit may differ from the window's.
    public var warmUp: Length
    /// The measured window.
    public var window: Length
    /// Acquisitions, after the window, whose order is checked exactly; 0 for none.
    ///
    /// The check stamps every request with a shared counter. That perturbs the timing, so it is kept out of the window.
    public var auditedAcquisitions: Int
    /// The behaviour of the threads.
    public var behaviour: ThreadBehaviour
    /// Other behaviours for the first threads, one entry for each: a greedy thread, or some that only read.
    public var exceptions: [ThreadBehaviour]
    /// How many locks there are, 1 to 1,024, each with shared lines of its own.
    public var lockCount: Int
    /// The distribution of requests over the locks.
    public var keys: KeyDistribution
    /// Shared cache lines that a critical section writes, 1 to 1,024.
    public var sharedCacheLines: Int
    /// The number of acquisitions between simulated preemptions; 0 for none.
    ///
    /// The thread sleeps for `holderNapMicroseconds` before such a request, and again while it holds the lock.
    public var holderNapInterval: UInt64
    /// Whether thread `i` is bound to the `i`-th allowed processor, modulo their number.
    public var pinsThreads: Bool
    /// The seed of think times and back-offs.
    public var seed: UInt64
    /// The trial is abandoned as stalled after this many nanoseconds without an acquisition.
    public var stallNanoseconds: UInt64

    /// How long a holder's nap is asked to last, in microseconds; the kernel adds its timer slack.
    public static var holderNapMicroseconds: UInt32 { 50 }

    /// The maximum number of locks in a trial.
    public static var mostLocks: Int { 1_024 }

    /// Creates a load; the defaults are a short, contended one.
    public init(
        threads: Int = 4, warmUp: Length = .nanoseconds(50_000_000), window: Length = .nanoseconds(500_000_000),
        auditedAcquisitions: Int = 16_384, behaviour: ThreadBehaviour = ThreadBehaviour(),
        exceptions: [ThreadBehaviour] = [], lockCount: Int = 1, keys: KeyDistribution = .uniform,
        sharedCacheLines: Int = 1, holderNapInterval: UInt64 = 0, pinsThreads: Bool = false, seed: UInt64 = 1,
        stallNanoseconds: UInt64 = 5_000_000_000
    ) {
        self.threads = threads
        self.warmUp = warmUp
        self.window = window
        self.auditedAcquisitions = auditedAcquisitions
        self.behaviour = behaviour
        self.exceptions = exceptions
        self.lockCount = lockCount
        self.keys = keys
        self.sharedCacheLines = sharedCacheLines
        self.holderNapInterval = holderNapInterval
        self.pinsThreads = pinsThreads
        self.seed = seed
        self.stallNanoseconds = stallNanoseconds
    }

    func behaviour(of thread: Int) -> ThreadBehaviour {
        thread < exceptions.count ? exceptions[thread] : behaviour
    }

    /// Whether any thread reads.
    var hasReaders: Bool { (exceptions + [behaviour]).contains { $0.readShare > 0 } }

    /// Validates the values, which may come from user input.
    func validate() throws(ThreadLockError) {
        try Self.check(threads, in: 1...65_535, of: "threads")
        try Self.check(sharedCacheLines, in: 1...1_024, of: "sharedCacheLines")
        try Self.check(auditedAcquisitions, in: 0...(1 << 22), of: "auditedAcquisitions")
        try Self.check(stallNanoseconds, in: 1_000_000...3_600_000_000_000, of: "stallNanoseconds")
        try Self.check(warmUp.amount, in: 0...Length.limit, of: "warmUp")
        try Self.check(window.amount, in: 1...Length.limit, of: "window")
        try Self.check(lockCount, in: 1...Self.mostLocks, of: "lockCount")
        for behaviour in exceptions + [behaviour] { try validate(behaviour) }
        do throws(WorkloadError) {
            _ = try KeySampler(keys, keyCount: lockCount, clientCount: threads)
        } catch {
            throw .loadOutOfRange(name: "keys", value: "\(keys)", allowed: "a distribution that fits: \(error)")
        }
    }

    private func validate(_ behaviour: ThreadBehaviour) throws(ThreadLockError) {
        let section = behaviour.criticalSectionNanoseconds
        try Self.check(section, in: 0...60_000_000_000, of: "criticalSectionNanoseconds")
        try Self.check(behaviour.thinkNanoseconds, in: 0...1_000_000_000, of: "thinkNanoseconds")
        guard (0...1).contains(behaviour.readShare) else {
            throw .loadOutOfRange(name: "readShare", value: "\(behaviour.readShare)", allowed: "0...1")
        }
        if case .nanoseconds(let window) = window, section >= window {
            throw .sectionOutlastsWindow(sectionNanoseconds: section, windowNanoseconds: window)
        }
    }

    private static func check<Value: FixedWidthInteger & Sendable>(
        _ value: Value, in range: ClosedRange<Value>, of name: String
    ) throws(ThreadLockError) {
        guard range.contains(value) else {
            throw .loadOutOfRange(name: name, value: "\(value)", allowed: "\(range.lowerBound)...\(range.upperBound)")
        }
    }
}
