import Records
import Foundation
import Measurement
import ProtocolKit
import Statistics

/// Charts of latency by percentile, for groups with an open loop.
///
/// Each shows latency from the intended start, and the service time that a closed-loop tool would report.
enum LatencyCurves {
    /// The maximum number of trials in one chart.
    static let mostTrials = 7
    /// The most trials whose latency from the send is drawn too.
    private static let mostWithService = 4
    private static let nines = 4

    /// The chart of the group of trials at `index`; nil if the group has only closed-loop trials.
    static func chart(of rows: [ResultRow], index: Int) -> Chart? {
        let members = rows.map { $0.repetitions[0].record }
            .filter { $0.plan.search == nil && isDrawn($0) && $0.allOperations.completed > 0 }
        guard members.contains(where: isOpen) else { return nil }
        let table = ResultTable(rows)
        let named = rows.map { ($0.plan.number, ([table.name(of: $0)] + $0.doubts.prefix(1)).joined(separator: ", ")) }
        let names = Dictionary(named) { first, _ in first }
        return chart(members, names: names, file: "\(ResultsFolder.curves)/latency-\(index + 1).svg")
    }

    /// The curve of one trial; nil if it has no operation.
    static func plot(of record: TrialRecord) -> Plot? {
        let points = curve(of: record.headline)
        guard !points.isEmpty else { return nil }
        let panel = Plot.Panel(
            title: "latency by percentile", axis: .powers(of: points.map(\.y), text: HumanUnits.duration),
            lines: [Plot.Line(name: "", colour: 0, points: points)], height: 130)
        return Plot(x: .percentiles(nines: nines), panels: [panel])
    }

    private static func isDrawn(_ record: TrialRecord) -> Bool {
        record.plan.subject.hasConnections
    }

    private static func isOpen(_ record: TrialRecord) -> Bool {
        if case .closed = record.plan.arrival { return false }
        return isDrawn(record)
    }

    private static func chart(_ members: [TrialRecord], names: [Int: String], file: String) -> Chart {
        let records = members.prefix(mostTrials)
        let hasService = records.count <= mostWithService
        var lines: [Plot.Line] = []
        for (index, record) in records.enumerated() {
            let name = names[record.plan.number] ?? record.plan.variant
            let all = record.headline
            lines.append(Plot.Line(name: name, colour: index, points: curve(of: all)))
            guard isOpen(record) else { continue }
            if hasService, let service = all.service {
                lines.append(
                    Plot.Line(
                        name: "\(name): from the send only", colour: index, stroke: .dashed, points: curve(service)))
            }
            guard let stall = StallModel(record) else { continue }
            let length = HumanUnits.duration(stall.stallNanoseconds)
            lines.append(
                Plot.Line(
                    name: "theory for a stall of \(length)", colour: 7, stroke: .dotted,
                    points: quantiles(upTo: all.completed)
                        .map { Plot.Point(x: $0, y: stall.latencyNanoseconds(atQuantile: $0)) }.filter { $0.y > 0 }))
        }
        let values = lines.flatMap { $0.points.map(\.y) }
        return Chart(
            title: "Latency by percentile",
            remark:
                "Latency counts from the moment at which an operation was due."
                + (hasService
                    ? " Dashed: from the moment at which it was sent, which hides the queueing that a stall causes."
                    : "")
                + (members.count > mostTrials ? " These are the first \(mostTrials) of \(members.count) trials." : ""),
            drawing: .plot(
                Plot(
                    x: .percentiles(nines: nines),
                    panels: [
                        Plot.Panel(
                            title: "latency", axis: .powers(of: values, text: HumanUnits.duration), lines: lines,
                            height: 240)
                    ])), file: file)
    }

    /// Evenly spaced quantiles, up to the highest that the sample size allows.
    private static func quantiles(upTo count: UInt64) -> [Double] {
        let most = min(Double(nines), log10(Double(max(1, count))))
        return stride(from: 0, through: most, by: 0.04).map { 1 - pow(10, -$0) }
    }

    private static func curve(_ histogram: LatencyHistogram) -> [Plot.Point] {
        let places = quantiles(upTo: histogram.totalCount)
        guard let values = histogram.values(atPercentiles: places.map { $0 * 100 }) else { return [] }
        var curve = zip(places, values).map { Plot.Point(x: $0, y: Double(max(1, $1))) }
        let count = Double(histogram.totalCount)
        if count > 1, count <= pow(10, Double(nines)), let largest = histogram.max {
            curve.append(Plot.Point(x: 1 - 1 / count, y: Double(max(1, largest))))
        }
        return curve
    }

    /// The latency curve of all operations, which continues with lower bounds for unserved ones.
    private static func curve(of operation: OperationRecord) -> [Plot.Point] {
        guard let unserved = operation.unserved else { return curve(operation.latency) }
        return quantiles(upTo: operation.latency.totalCount + unserved.totalCount).compactMap { quantile in
            operation.latency(atQuantile: quantile).map {
                Plot.Point(x: quantile, y: Double(max(1, $0.nanoseconds)))
            }
        }
    }
}

extension StallModel {
    /// The stall that a trial planned: a constant rate on one node that is paused once and resumed within the window.
    init?(_ record: TrialRecord) {
        guard case .constant = record.plan.arrival, record.plan.shape == .steady, record.plan.nodes == 1,
            record.faults.count == 2, record.faults.allSatisfy({ $0.failure == nil }),
            case .pause = record.faults[0].form, case .resume = record.faults[1].form,
            record.faults[0].afterNanoseconds < record.faults[1].afterNanoseconds, record.windowNanoseconds > 0
        else { return nil }
        self.init(
            stallNanoseconds: Double(record.faults[1].afterNanoseconds - record.faults[0].afterNanoseconds),
            windowNanoseconds: Double(record.windowNanoseconds))
    }
}
