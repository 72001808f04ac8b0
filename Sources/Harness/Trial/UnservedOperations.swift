import Measurement

/// Lower bounds on the latencies of operations of one kind that were offered in the window and never served.
///
/// Such an operation counts from its intended start to the end of the window, or to the moment at which it was given up
/// if that is later. A window may end earlier than planned. So an operation that is given up before the end is stored
/// by its start time, in one of 4,096 slots of the window, until the window is over.
struct UnservedOperations {
    private static let slotCount: UInt64 = 4096

    /// The lower bounds of the latencies.
    private(set) var latency = LatencyHistogram()
    /// How many started in each slot of the window in progress; empty if none did.
    private var slots: ContiguousArray<UInt64> = []
    private var slotNanoseconds: UInt64 = 1

    mutating func beginWindow(nanoseconds: UInt64) {
        slotNanoseconds = nanoseconds / Self.slotCount + 1
    }

    /// Adds operations that were given up.
    ///
    /// - Parameters:
    ///   - start: their intended start, in nanoseconds after the window's start.
    ///   - end: when they were given up, in nanoseconds after the window's start; nil while the window goes on.
    mutating func add(_ count: UInt64 = 1, startedAfter start: UInt64, givenUpAfter end: UInt64?) {
        if let end { return latency.record(end &- min(end, start), count: count) }
        if slots.isEmpty { slots = ContiguousArray(repeating: 0, count: Int(Self.slotCount)) }
        slots[Int(min(start / slotNanoseconds, Self.slotCount - 1))] &+= count
    }

    /// Records the end of the window and its length.
    mutating func endWindow(after length: UInt64) {
        for (slot, count) in slots.enumerated() where count > 0 {
            // Assume the slot's latest start, which gives a lower bound for all its operations.
            let latest = min(length, (UInt64(slot) + 1) * slotNanoseconds)
            latency.record(length - latest, count: count)
        }
        slots = []
    }
}

/// The operations that users of a closed loop didn't start while they waited for operations that were never served.
///
/// A user that is stuck for three seconds would have started thousands of operations in that time. Without them, a
/// closed loop on a dead server would show eight slow operations among thousands of fast ones. So each wait is filled
/// with failed operations at the pace of those that were served. HdrHistogram corrects latencies for coordinated
/// omission in the same way.
struct MissingOperations {
    private struct Wait {
        var kind: Int32
        /// Whether an operation is counted already at the beginning of the wait.
        var isCounted: Bool
        var start: UInt64
        var end: UInt64
    }

    /// Shorter waits are ignored: they come from operations that were refused at once, and the user goes on.
    private static let shortestWait: UInt64 = 5_000_000
    private static let mostWaits = 1 << 18
    /// The maximum number of start times over which the operations of one wait are spread.
    private static let mostSteps: UInt64 = 1024

    /// The number of users in a closed loop; 0 for an open loop.
    var users = 0
    private var waits: ContiguousArray<Wait> = []
    private var waited: UInt64 = 0
    /// The time that a user took for one served operation, in the last window that had any; nil before the first.
    private var pace: UInt64?

    /// A user waited without an answer, within the window from `start` to `end`.
    mutating func add(kind: Int, from start: UInt64, to end: UInt64, isCounted: Bool) {
        guard users > 0, end > start, end - start >= Self.shortestWait, waits.count < Self.mostWaits else { return }
        waits.append(Wait(kind: Int32(kind), isCounted: isCounted, start: start, end: end))
        waited += end - start
    }

    /// Hands out the operations that are missing from a window: how many, of which kind, and when they would have
    /// begun.
    ///
    /// - Parameter served: how many operations were served in the window, from which their pace follows.
    mutating func take(
        windowNanoseconds: UInt64, served: UInt64, _ body: (_ count: UInt64, _ kind: Int, _ start: UInt64) -> Void
    ) {
        defer {
            waits = []
            waited = 0
        }
        let all = UInt64(users) &* windowNanoseconds
        if served > 0, all > waited { self.pace = max(1, (all - waited) / served) }
        guard !waits.isEmpty, let pace else { return }
        for wait in waits {
            let step = max(pace, (wait.end - wait.start) / Self.mostSteps + 1)
            var start = wait.start + (wait.isCounted ? pace : 0)
            var due = 0.0
            while start < wait.end {
                due += Double(min(step, wait.end - start)) / Double(pace)
                let count = due.rounded(.down)
                if count > 0 { body(UInt64(count), Int(wait.kind), start) }
                due -= count
                start += step
            }
        }
    }
}
