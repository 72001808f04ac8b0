import Records

/// The times in which some operations weren't served, even if others were: the writes of a server that only reads, or the
/// keys of one shard. Times are in nanoseconds from the window's start.
///
/// A failure counts at its start. A request that a dead leader has swallowed fails long after service is back.
package struct PartialOutages {
    /// Failures that began close together.
    private struct Stretch {
        var starts: ClosedRange<UInt64>
        /// The last of those starts, or the late answer to an operation that began among them.
        var end: UInt64

        var length: UInt64 { end - starts.lowerBound }
    }

    private static let mostStretches = 64
    /// Failures belong together if fewer operations than this are offered between them, within these bounds of time.
    private static let gap = (operations: UInt64(20), least: UInt64(250_000_000), most: UInt64(5_000_000_000))

    private var stretches: [Stretch] = []
    private var longestWait: Range<UInt64> = 0..<0
    /// Each user's latest failure.
    private var failures: [Int: Range<UInt64>] = [:]
    private var gap = Self.gap.least

    /// - Parameter interval: the mean time between two offered operations.
    mutating func fail(user: Int, after wait: Range<UInt64>, interval: UInt64) {
        gap = min(Self.gap.most, max(Self.gap.least, Self.gap.operations &* interval))
        // A user that waits for its timeout again and again starts nothing in between.
        let former = failures.updateValue(wait, forKey: user).flatMap {
            $0.upperBound + gap >= wait.lowerBound ? $0 : nil
        }
        var own = Stretch(
            starts: min(former?.lowerBound ?? .max, wait.lowerBound)...wait.lowerBound, end: wait.lowerBound)
        stretches.removeAll { [gap] other in
            guard other.starts.lowerBound <= own.starts.upperBound + gap,
                own.starts.lowerBound <= other.starts.upperBound + gap
            else { return false }
            own.starts =
                min(
                    own.starts.lowerBound, other.starts.lowerBound)...max(
                    own.starts.upperBound, other.starts.upperBound)
            own.end = max(own.end, other.end)
            return true
        }
        if stretches.count == Self.mostStretches,
            let shortest = stretches.indices.min(by: { stretches[$0].length < stretches[$1].length })
        {
            stretches.remove(at: shortest)
        }
        stretches.append(own)
    }

    /// Records an operation that was served long after it was sent.
    mutating func serve(after wait: Range<UInt64>) {
        if wait.count > longestWait.count { longestWait = wait }
        let place = stretches.lastIndex {
            $0.starts.lowerBound <= wait.lowerBound
                && wait.lowerBound <= $0.starts.upperBound + OutageRecord.noteworthyNanoseconds
        }
        if let place { stretches[place].end = max(stretches[place].end, wait.upperBound) }
    }

    /// The longest wait for an answer, the longest stretch of failures, and one that lasts to the window's end.
    package func outages(windowNanoseconds: UInt64) -> [OutageRecord] {
        let all = stretches.map {
            OutageRecord(
                $0.starts.lowerBound..<$0.end, end: $0.starts.upperBound + gap >= windowNanoseconds ? .window : .served,
                hasFailures: true)
        }
        let longest = all.max { $0.nanoseconds < $1.nanoseconds }
        return [OutageRecord(longestWait)] + all.filter { $0 == longest || $0.end == .window }
    }
}
