import Glibc
import Measurement
import Synchronization

/// Lookups on several threads, while the calling thread lets nodes join and leave.
///
/// After the window, one cycle of changes is made under the same load. So the verdict covers changes even if the
/// figures don't.
package final class ConcurrentLookups: Sendable {
    package struct Outcome: Sendable {
        /// Each lookup of the window, with the mean time of its batch.
        package var latency = LatencyHistogram()
        package var lookupsByThread: [UInt64]
        package var changes = 0
        /// The batches of the whole trial, and those with an answer that was no member.
        package var batches: UInt64 = 0
        package var wrongBatches: UInt64 = 0
    }

    private let plan: PlacementPlan
    private let hashes: [UInt64]
    private let current: Mutex<(number: Int, version: PlacementVersion)>
    /// The number of the current version. A thread takes the lock only when this has changed.
    private let published = Atomic(0)
    /// The latest version that a thread has asked often enough to meet each node.
    private let tested = Atomic(-1)
    /// 0 until all threads have started.
    private let windowStart = Atomic<UInt64>(0)
    private let isOver = Atomic(false)
    private let outcome: Mutex<Outcome>

    /// With this many lookups for each node, a node with its fair share is missed once in 10⁸ times.
    private static let lookupsPerNode = 20

    private init(_ first: PlacementVersion, _ hashes: [UInt64], _ order: PlacementTrial.Order) {
        plan = order.plan
        self.hashes = hashes
        current = Mutex((0, first))
        outcome = Mutex(Outcome(lookupsByThread: Array(repeating: 0, count: order.threads)))
    }

    @inline(never)
    static func run(_ first: PlacementVersion, _ hashes: [UInt64], _ order: PlacementTrial.Order) throws(PlacementError)
        -> Outcome
    {
        let lookups = ConcurrentLookups(first, hashes, order)
        try lookups.conduct(order)
        return lookups.outcome.withLock { $0 }
    }

    private func conduct(_ order: PlacementTrial.Order) throws(PlacementError) {
        var threads: [OwnThread] = []
        defer {
            isOver.store(true, ordering: .relaxed)
            for thread in threads { thread.join() }
        }
        for number in 0..<order.threads {
            let firstKey = hashes.count / order.threads * number
            do {
                threads.append(try OwnThread { [self] in lookUp(as: number, from: firstKey) })
            } catch {
                throw .unsupported(function: "this machine", operation: "start \(order.threads) threads: \(error)")
            }
        }
        let start = monotonicNanoseconds() + plan.warmUpNanoseconds
        let end = start + plan.windowNanoseconds
        windowStart.store(start, ordering: .relaxed)
        var due = start
        while order.churnNanoseconds > 0, due < end {
            Self.sleep(until: due)
            try change()
            due = max(due + order.churnNanoseconds, monotonicNanoseconds())
        }
        Self.sleep(until: end)
        for _ in 0..<Membership.cycle {
            try change()
            while tested.load(ordering: .relaxed) < published.load(ordering: .relaxed) { usleep(100) }
        }
    }

    private func change() throws(PlacementError) {
        let (number, version) = current.withLock { $0 }
        let next = try version.next()
        current.withLock { $0 = (number + 1, next) }
        published.store(number + 1, ordering: .releasing)
        outcome.withLock { $0.changes += 1 }
    }

    private static func sleep(until time: UInt64) {
        while case let now = monotonicNanoseconds(), now < time {
            usleep(UInt32(min(500_000, (time - now) / 1_000 + 1)))
        }
    }

    /// The loop of one thread. One clock reading ends a batch and begins the next.
    private func lookUp(as thread: Int, from firstKey: Int) {
        var own = Outcome(lookupsByThread: [])
        while windowStart.load(ordering: .relaxed) == 0, !isOver.load(ordering: .relaxed) { usleep(500) }
        let start = windowStart.load(ordering: .relaxed)
        let window = start..<start + plan.windowNanoseconds
        let size = min(plan.batch, hashes.count)
        let enough = min(hashes.count, Self.lookupsPerNode * plan.nodes) / size + 1
        hashes.withUnsafeBufferPointer { hashes in
            var next = firstKey
            var before = monotonicNanoseconds()
            while !isOver.load(ordering: .relaxed) {
                let (number, version) = current.withLock { $0 }
                var batches = 0
                while published.load(ordering: .acquiring) <= number, !isOver.load(ordering: .relaxed) {
                    if next + size > hashes.count { next = 0 }
                    if !version.lookUp(UnsafeBufferPointer(rebasing: hashes[next..<next + size])) {
                        own.wrongBatches += 1
                    }
                    next += size
                    let now = monotonicNanoseconds()
                    if window.contains(now) { own.latency.record((now &- before) / UInt64(size), count: UInt64(size)) }
                    before = now
                    batches += 1
                    if batches == enough { tested.max(number, ordering: .relaxed) }
                }
                own.batches += UInt64(batches)
            }
        }
        outcome.withLock { [own] in
            $0.latency.add(own.latency)
            $0.lookupsByThread[thread] = own.latency.totalCount
            $0.batches += own.batches
            $0.wrongBatches += own.wrongBatches
        }
    }
}
