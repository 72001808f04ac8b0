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
        /// When the user got its next answer, if it has.
        var servedAt: UInt64?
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
    /// The positions of the waits of each user that hasn't had an answer since.
    private var open: [Int: [Int]] = [:]
    /// When each user's client was last resumed.
    private var resumed: [Int: UInt64] = [:]
    /// The time that a user took for one served operation, in the last window that had any; nil before the first.
    var pace: UInt64?

    /// Whether a user has waited and not had an answer since.
    var isAnyWaiting: Bool { !open.isEmpty }

    /// A user waited without an answer, within the window from `start` to `end`.
    mutating func add(kind: Int, user: Int, from start: UInt64, to end: UInt64, isCounted: Bool) {
        guard users > 0, end > start, end - start >= Self.shortestWait, waits.count < Self.mostWaits else { return }
        open[user, default: []].append(waits.count)
        let running = min(end, max(start, resumed[user] ?? 0))
        waits.append(Wait(kind: Int32(kind), isCounted: isCounted, start: running, end: end))
        waited += end - start
    }

    /// A paused client would have started no operation, so none is missing before this time.
    mutating func resume(_ user: Int, at time: UInt64) { resumed[user] = time }

    /// A user has got an answer.
    mutating func serve(_ user: Int, at time: UInt64) {
        for place in open.removeValue(forKey: user) ?? [] { waits[place].servedAt = max(time, waits[place].end) }
    }

    /// Hands out the operations that are missing from a window: how many, of which kind, when they would have begun,
    /// and when their user was next served, if ever.
    ///
    /// - Parameter served: how many operations were served in the window, from which their pace follows.
    mutating func take(
        windowNanoseconds: UInt64, served: UInt64,
        _ body: (_ count: UInt64, _ kind: Int, _ start: UInt64, _ servedAt: UInt64?) -> Void
    ) {
        defer {
            waits = []
            open = [:]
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
                if count > 0 { body(UInt64(count), Int(wait.kind), start, wait.servedAt) }
                due -= count
                start += step
            }
        }
    }
}
