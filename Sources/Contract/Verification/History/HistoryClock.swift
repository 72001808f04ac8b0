/// Gives events ascending times. Events count in the order of the file, which their times and indices must confirm.
///
/// Without indices, a time that steps back leaves open whether the file or the clock is right. An operation then
/// counts only for the time that both give it. So `correct` holds for both, and a violation of real time isn't proved.
package struct HistoryClock {
    /// The clock's state at one event.
    package struct Moment {
        /// The event's place in the order of the file.
        package let now: UInt64
        /// The event's own time, if it is before an earlier event's and no index settles the order.
        fileprivate let early: Stamp?
        fileprivate let latest: Stamp?

        /// Checks that the event's time isn't before that of its process's last event.
        package func checkOrder(after last: Moment) throws(HistoryError) {
            guard let early, let former = last.early ?? last.latest, early.value < former.value else { return }
            throw HistoryClock.disorder("time", early, after: former)
        }

        /// When an operation with this completion ended, by the file or by its own time if that is earlier.
        package func end(after invoked: UInt64) -> UInt64 {
            guard let early, let latest else { return now }
            return max(invoked + 1, now - min(now, UInt64(latest.value - early.value) + 1))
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
    /// The line of the first event whose time steps back while no index settles the order.
    package private(set) var firstUnsettledLine: Int?
    /// The latest time that is no bare whole number.
    private var latestText: (text: String, line: Int)?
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
        if let text = event.timeText, event.index == nil { try checkOrder(ofTime: text, line: event.line) }
        guard try advance(to: (event.time, event.index, event.line)) else { return }
        notes.count(isUnsettled ? .unsettledTime : .earlyTime, line: event.line)
    }

    /// Advances likewise, and returns whether the event's time is before an earlier event's.
    package mutating func advance(to event: (time: Int64?, index: Int64?, line: Int)) throws(HistoryError) -> Bool {
        var isEarly = false
        early = nil
        if latestText != nil, event.index == nil, let time = event.time {
            try checkOrder(ofTime: "\(time)", line: event.line)
        }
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
            if !hasIndices { (early, firstUnsettledLine) = ((time, event.line), firstUnsettledLine ?? event.line) }
        } else if let time = event.time {
            latestTime = (time, event.line)
        }
        if let index = event.index { latestIndex = (index, event.line) }
        hasTimes = hasTimes || event.time != nil
        now = max(now + 1, event.time.map { UInt64(max(0, $0)) } ?? 0)
        return isEarly
    }

    /// Checks that a time in quotes, with a fraction, or as an ISO date confirms the order of the file. Its unit isn't
    /// known, so no step back is small.
    package mutating func checkOrder(ofTime quoted: String, line: Int) throws(HistoryError) {
        let text = quoted.filter { $0 != "\"" }
        defer { latestText = (text, line) }
        guard let former = latestText ?? latestTime.map({ ("\($0.value)", $0.line) }) else { return }
        let isEarly = Double(text).flatMap { time in Double(former.text).map { time < $0 } }
        guard isEarly ?? WrittenTime(text).flatMap({ WrittenTime(former.text).map($0.isBefore) }) ?? false else {
            return
        }
        throw HistoryError(
            line: line,
            "the event's time \(text.prefix(40)) comes after \(former.text.prefix(40)) of line \(former.line)",
            remedy: "sort the events by :time, or take them as they stand with --ignore-times")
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

extension Verdict {
    /// This verdict on real time, unless it is a violation and a line's time contradicts the order of the file.
    package func doubted(forLine line: Int?) -> Verdict {
        guard isViolated, let line else { return self }
        return .unknown(
            reason: "the time of line \(line) contradicts the order of the file, and the verdict may depend on it; add "
                + "--ignore-times if the file is right, as Jepsen's are, or sort the events by :time")
    }
}
