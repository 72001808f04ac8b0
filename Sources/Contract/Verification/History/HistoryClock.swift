/// Gives events ascending times. Events count in the order of the file, which their times and indices must confirm.
package struct HistoryClock {
    /// How far a time may lie before an earlier event's if the indices ascend. Threads take their times before they
    /// append to the history, so those differ a little from the order. A larger step shows a history in another order.
    private static let toleratedNanoseconds: Int64 = 1_000_000_000

    /// The time of the latest event.
    package private(set) var now: UInt64 = 0
    /// Whether any event had a time.
    package private(set) var hasTimes = false
    private var latestTime: (value: Int64, line: Int)?
    private var latestIndex: (value: Int64, line: Int)?

    package init() {}

    /// Advances by one, whatever an event says.
    package mutating func tick() { now += 1 }

    /// Advances to the event's time, and by at least one, since times may be equal or missing.
    mutating func advance(to event: HistoryEvent, _ notes: inout HistoryNotes) throws(HistoryError) {
        if try advance(to: (event.time, event.index, event.line)) { notes.count(.earlyTime, line: event.line) }
    }

    /// Advances likewise, and returns whether the event's time is before an earlier event's.
    package mutating func advance(to event: (time: Int64?, index: Int64?, line: Int)) throws(HistoryError) -> Bool {
        var isEarly = false
        func disorder(_ name: String, _ value: Int64, after former: (value: Int64, line: Int)) -> HistoryError {
            HistoryError(
                line: event.line, "the event's \(name) \(value) comes after \(former.value) of line \(former.line)",
                remedy: name == "time" && event.index != nil && latestIndex != nil
                    ? "the indices ascend; if theirs is the true order, as in Jepsen's histories, add --ignore-times"
                    : "sort the events by :\(name), or take them as they stand with --ignore-times")
        }
        if let index = event.index, let latestIndex, index <= latestIndex.value {
            throw disorder("index", index, after: latestIndex)
        }
        if let time = event.time, let latestTime, time < latestTime.value {
            let (step, overflows) = latestTime.value.subtractingReportingOverflow(time)
            guard event.index != nil, latestIndex != nil, !overflows, step <= Self.toleratedNanoseconds else {
                throw disorder("time", time, after: latestTime)
            }
            isEarly = true
        } else if let time = event.time {
            latestTime = (time, event.line)
        }
        if let index = event.index { latestIndex = (index, event.line) }
        hasTimes = hasTimes || event.time != nil
        now = max(now + 1, event.time.map { UInt64(max(0, $0)) } ?? 0)
        return isEarly
    }
}
