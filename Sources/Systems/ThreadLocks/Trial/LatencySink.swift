/// The kinds of measured intervals.
public enum ThreadLockInterval: CaseIterable, Sendable {
    /// From asking for the lock to having it.
    case acquire
    /// From asking for the lock to the start of the successful read attempt.
    case read
    /// From a release to the critical section of a thread that was waiting for it. Only a sample is timed.
    case handOver
}

/// Where a trial's intervals go: histograms, usually.
///
/// Each thread has a sink of its own. Samples arrive in batches, between two acquisitions, so that the sink's cost and
/// the call to it stay out of the measured intervals.
public protocol LatencySink: SendableMetatype {
    /// Records one latency in nanoseconds.
    mutating func record(_ nanoseconds: UInt64)

    /// Records a batch of intervals in nanoseconds.
    mutating func record(contentsOf batch: UnsafeBufferPointer<UInt64>, of interval: ThreadLockInterval)
}

extension LatencySink {
    /// Records the latencies one by one, and ignores hand-overs.
    @inlinable
    public mutating func record(contentsOf batch: UnsafeBufferPointer<UInt64>, of interval: ThreadLockInterval) {
        guard interval != .handOver else { return }
        for nanoseconds in batch { record(nanoseconds) }
    }
}

/// Takes a batch of intervals, in nanoseconds, on the thread that measured them.
typealias LatencyDrain = @Sendable (UnsafeBufferPointer<UInt64>, ThreadLockInterval) -> Void

/// A buffer of intervals that is flushed to a sink when it is full.
struct LatencyBatch {
    private let samples: UnsafeMutablePointer<UInt64>
    private var count = 0
    private let interval: ThreadLockInterval
    private let drain: LatencyDrain
    private static var capacity: Int { 4_096 }

    init(_ interval: ThreadLockInterval, drain: @escaping LatencyDrain) {
        self.interval = interval
        self.drain = drain
        samples = .allocate(capacity: Self.capacity)
    }

    @inline(__always)
    mutating func append(_ nanoseconds: UInt64) {
        samples[count] = nanoseconds
        count &+= 1
        if count == Self.capacity { flush() }
    }

    @inline(never)
    private mutating func flush() {
        drain(UnsafeBufferPointer(start: samples, count: count), interval)
        count = 0
    }

    /// Flushes the remaining intervals and frees the buffer.
    mutating func finish() {
        flush()
        samples.deallocate()
    }
}
