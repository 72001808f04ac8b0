import ProtocolKit
import Records

/// The times in which some operations weren't served, even if others were: the writes of a server that only reads, or the
/// keys of one shard. Times are in nanoseconds from the window's start.
///
/// A failure counts at its start. A request that a dead leader has swallowed fails long after service is back.
struct PartialOutages {
    /// Failures of one kind that began close together.
    private struct Burst {
        var kind: Int
        var starts: ClosedRange<UInt64>
        /// The last of those starts, or the late answer to an operation that began among them.
        var end: UInt64
        var count: UInt64 = 1
        /// The failures that closely followed one of the same user.
        var repeats: UInt64
        /// Whether every failure was a lost connection.
        var hasOnlyLosses: Bool
        var longestWait: Range<UInt64>

        mutating func join(_ other: Burst) {
            starts = min(starts.lowerBound, other.starts.lowerBound)...max(starts.upperBound, other.starts.upperBound)
            (end, count, repeats) = (max(end, other.end), count + other.count, repeats + other.repeats)
            hasOnlyLosses = hasOnlyLosses && other.hasOnlyLosses
            if other.longestWait.count > longestWait.count { longestWait = other.longestWait }
        }
    }

    private static let mostBursts = 256
    /// More answers than this end any stretch.
    private static let mostAnswers: UInt64 = 200
    /// Failures that begin closer together than this always belong together.
    private static let gap: UInt64 = 250_000_000

    private var bursts: [Burst] = []
    private var longestWait: Range<UInt64> = 0..<0
    /// Each user's latest failure.
    private var failures: [Int: Range<UInt64>] = [:]

    mutating func fail(kind: Int, user: Int, with error: OperationError, after wait: Range<UInt64>) {
        // A user that waits for its timeout again and again starts nothing in between.
        let former = failures.updateValue(wait, forKey: user).flatMap {
            $0.upperBound + Self.gap >= wait.lowerBound ? $0 : nil
        }
        let starts = min(former?.lowerBound ?? .max, wait.lowerBound)...wait.lowerBound
        let own = Burst(
            kind: kind, starts: starts, end: wait.lowerBound, repeats: former == nil ? 0 : 1,
            hasOnlyLosses: error == .disconnected, longestWait: wait)
        let near = bursts.lastIndex {
            $0.kind == kind && $0.starts.lowerBound <= starts.upperBound + Self.gap
                && starts.lowerBound <= $0.starts.upperBound + Self.gap
        }
        // Beyond the bound, failures are so frequent that they count as one outage.
        if let place = near ?? (bursts.count < Self.mostBursts ? nil : bursts.lastIndex { $0.kind == kind }) {
            bursts[place].join(own)
        } else {
            bursts.append(own)
        }
    }

    /// Records an operation that was served long after it was sent.
    mutating func serve(after wait: Range<UInt64>) {
        if wait.count > longestWait.count { longestWait = wait }
        let place = bursts.lastIndex {
            $0.starts.lowerBound <= wait.lowerBound
                && wait.lowerBound <= $0.starts.upperBound + Self.gap
        }
        if let place { bursts[place].end = max(bursts[place].end, wait.upperBound) }
    }

    /// The longest wait for an answer, the stretches of failures, and the longest wait of each burst, which ends `idle`.
    ///
    /// - Parameter served: how many operations of a kind were answered within a time.
    func outages(served: (_ kind: Int, Range<UInt64>) -> UInt64) -> [OutageRecord] {
        let sorted = bursts.sorted { $0.starts.lowerBound < $1.starts.lowerBound }
        let kinds = Set(bursts.map(\.kind)).sorted()
        // A shard fails all kinds, which together show more of its outage than each alone.
        let stretches = (kinds.map { [$0] } + [kinds]).flatMap { own in
            Self.stretches(of: sorted.filter { own.contains($0.kind) }) { span in
                own.reduce(0) { $0 &+ served($1, span) }
            }
        }
        return [OutageRecord(longestWait)] + sorted.map { OutageRecord($0.longestWait, end: .idle) } + stretches
    }

    /// Joins bursts until the answers after one show that service is back. If some operations were served among the
    /// failures, as those of other shards are, that takes eight times as many answers as lay between two failures.
    private static func stretches(of bursts: [Burst], served: (Range<UInt64>) -> UInt64) -> [OutageRecord] {
        func hasEnded(_ stretch: Burst, before time: UInt64) -> Bool {
            let (first, last) = (stretch.starts.lowerBound, stretch.starts.upperBound)
            return time > last && time - last > gap
                && served(last..<time) > min(Self.mostAnswers, 8 * served(first..<last) / stretch.count)
        }
        var joined: [Burst] = []
        for burst in bursts {
            if let last = joined.last, !hasEnded(last, before: burst.starts.lowerBound) {
                joined[joined.count - 1].join(burst)
            } else {
                joined.append(burst)
            }
        }
        // Connections that are lost now and then are no outage. Equally rare refusals may all be those of one key.
        func isScattered(_ stretch: Burst) -> Bool {
            let (first, last) = (stretch.starts.lowerBound, stretch.starts.upperBound)
            return stretch.hasOnlyLosses && 2 * stretch.repeats < stretch.count
                && served(first - min(first, gap)..<last + gap) > Self.mostAnswers * stretch.count
        }
        return joined.filter { !isScattered($0) }.map {
            OutageRecord(
                $0.starts.lowerBound..<$0.end, end: hasEnded($0, before: .max) ? .served : .window, hasFailures: true)
        }
    }
}
