import Measurement
import ProtocolKit

extension TrialRecord {
    enum MovePeriod { case before, during, after }

    /// The fewest latencies that a 99th percentile needs.
    private static let fewestForP99: UInt64 = 368

    func count(named name: String) -> UInt64 { events.first { $0.name == name }?.count ?? 0 }

    /// The count of an event that each finished move adds to; nil without such a move.
    func total(ofMoves name: String) -> Double? { count(named: "leastBytes") > 0 ? Double(count(named: name)) : nil }

    /// The count of one of a system's own events over another's; nil if that one never occurred.
    func ratio(_ name: String, over divisor: String) -> Double? {
        count(named: divisor) > 0 ? Double(count(named: name)) / Double(count(named: divisor)) : nil
    }

    /// The changes of the members whose data has moved; nil if the system has accepted no change that moves data.
    package var changesDone: UInt64? { count(named: "changeAccepted") > 0 ? count(of: .membershipChanged) : nil }

    /// Whether data was still moving, or a change still waited, when the window ended.
    package var hasUnfinishedChange: Bool { count(named: "changeAccepted") > count(of: .membershipChanged) }

    var rebalanceNanoseconds: Double? { ratio("moveMicroseconds", over: "movesTimed").map { $0 * 1e3 } }

    /// The 99th percentile over the timeline's intervals in a period. An interval that the move touches is during it.
    func p99(_ period: MovePeriod) -> Double? { p99(period, ofMoveLasting: rebalanceNanoseconds) }

    /// The same for a move that begins with the trial's only fault, and lasts for `length` nanoseconds.
    func p99(_ period: MovePeriod, ofMoveLasting length: Double?) -> Double? {
        guard faults.count == 1, let start = faults[0].happenedAfterNanoseconds, let length,
            let timeline, timeline.intervalNanoseconds > 0
        else { return nil }
        func interval(at time: Double) -> Int {
            Int(min(Double(timeline.count), time / Double(timeline.intervalNanoseconds)))
        }
        let (first, end) = (interval(at: Double(start)), min(timeline.count, interval(at: Double(start) + length) + 1))
        let intervals = period == .before ? 0..<first : period == .during ? first..<end : end..<timeline.count
        guard var all = intervals.first.map(timeline.histogram(ofInterval:)) else { return nil }
        for index in intervals.dropFirst() { all.add(timeline.histogram(ofInterval: index)) }
        return all.totalCount < Self.fewestForP99 ? nil : all.value(atPercentile: 99).map { Double($0) }
    }
}
