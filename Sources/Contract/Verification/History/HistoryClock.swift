/// Gives events ascending times. Events count in the order of the file, which their times and indices must confirm.
///
/// Without indices, a time that steps back leaves open whether the file or the clock is right. An operation then
/// precedes another only if both say so: its invocation keeps the early time, and its completion takes the later one.
package struct HistoryClock {
    /// The clock's state at one event.
    package struct Moment {
        /// The event's place in the order of the file.
        package let now: UInt64
        /// The event's own time, if it is before an earlier event's and no index settles the order.
        fileprivate let early: Stamp?
        fileprivate let latest: Stamp?

        /// The start of the operation that this event invokes.
        ///
        /// - Parameter lastEnd: the end of the process's last operation.
        package func start(after lastEnd: @autoclosure () -> UInt64?) -> UInt64 {
            guard let early else { return now }
            return max(UInt64(clamping: early.value), lastEnd().map { $0 + 1 } ?? 0)
        }

        /// Checks the time of a completion. An operation runs after its invocation was recorded, so it can't end before
        /// a time that the file had reached by then. Logs that were joined end to end fail here.
        package func checkCompletion(of invocation: Moment) throws(HistoryError) {
            guard let early, let reached = invocation.latest, early.value < reached.value else { return }
            throw HistoryClock.disorder("time", early, after: reached)
        }
    }

    fileprivate typealias Stamp = (value: Int64, line: Int)

    /// How far a time may lie before an earlier event's. Threads take their times before they append to the history,
    /// so those differ a little from the order. A larger step shows a history in another order.
    private static let toleratedNanoseconds: Int64 = 1_000_000_000

    /// The time of the latest event.
    package private(set) var now: UInt64 = 0
    /// Whether any event had a time.
    package private(set) var hasTimes = false
    private var latestTime: Stamp?
    private var latestIndex: Stamp?
    private var early: Stamp?

    package init() {}

    /// The state at the latest event.
    package var moment: Moment { Moment(now: now, early: early, latest: latestTime) }

    /// Whether the latest event's time is before an earlier event's, and no index settles the order.
    package var isUnsettled: Bool { early != nil }

    /// Advances by one, whatever an event says.
    package mutating func tick() { now += 1 }

    /// Advances to the event's time, and by at least one, since times may be equal or missing.
    mutating func advance(to event: HistoryEvent, _ notes: inout HistoryNotes) throws(HistoryError) {
        guard try advance(to: (event.time, event.index, event.line)) else { return }
        notes.count(isUnsettled ? .unsettledTime : .earlyTime, line: event.line)
    }

    /// Advances likewise, and returns whether the event's time is before an earlier event's.
    package mutating func advance(to event: (time: Int64?, index: Int64?, line: Int)) throws(HistoryError) -> Bool {
        var isEarly = false
        early = nil
        if let index = event.index, let latestIndex, index <= latestIndex.value {
            throw Self.disorder("index", (index, event.line), after: latestIndex)
        }
        if let time = event.time, let latestTime, time < latestTime.value {
            let (step, overflows) = latestTime.value.subtractingReportingOverflow(time)
            let hasIndices = event.index != nil && latestIndex != nil
            guard !overflows, step <= Self.toleratedNanoseconds else {
                throw Self.disorder("time", (time, event.line), after: latestTime, hasIndices: hasIndices)
            }
            isEarly = true
            if !hasIndices { early = (time, event.line) }
        } else if let time = event.time {
            latestTime = (time, event.line)
        }
        if let index = event.index { latestIndex = (index, event.line) }
        hasTimes = hasTimes || event.time != nil
        now = max(now + 1, event.time.map { UInt64(max(0, $0)) } ?? 0)
        return isEarly
    }

    private static func disorder(_ name: String, _ stamp: Stamp, after former: Stamp, hasIndices: Bool = false)
        -> HistoryError
    {
        HistoryError(
            line: stamp.line, "the event's \(name) \(stamp.value) comes after \(former.value) of line \(former.line)",
            remedy: hasIndices
                ? "the indices ascend; if theirs is the true order, as in Jepsen's histories, add --ignore-times"
                : "sort the events by :\(name), or take them as they stand with --ignore-times")
    }
}
