import Measurement
import ProtocolKit
import Records

/// The latency of one row: its histogram, and the percentiles of each kind of operation.
struct TrialLatency {
    let row: ResultRow

    private static let percentiles = [Figure.p50, .p90, .p99, .p999, .longest]
    private static let mostKinds = 6

    /// The latency of a row's useful work, in words.
    static func noun(of plan: PlannedTrial) -> String {
        if !plan.subject.hasUsers { return "time of a lookup" }
        return plan.profile.work == "grants" ? "time to acquire" : "latency"
    }

    /// A bar for each bucket; nil without any answer. Rare values at either end join the outer buckets.
    func histogram(mostBuckets: Int) -> Board? {
        let latency = row.latency
        guard let ends = latency.values(atPercentiles: [0.1, 99.9]), let shortest = latency.min,
            let longest = latency.max
        else { return nil }
        var bounds = LatencyBuckets.bounds(around: ends[0]...ends[1], most: mostBuckets - 1)
        var labels = zip(bounds, bounds.dropFirst()).map { "\(Self.text($0)) – \(Self.text($1))" }
        if shortest < bounds[0] { labels[0] = "below \(Self.text(bounds[1]))" }
        if let last = bounds.last, longest >= last {
            labels.append("from \(Self.text(last))")
            bounds.append(.max)
        }
        var counts = latency.counts(between: bounds)
        if case let unserved = row.repetitions.reduce(0, { $0 &+ ($1.operation.unserved?.totalCount ?? 0) }),
            unserved > 0
        {
            labels.append("not served")
            counts.append(unserved)
        }
        let isInferred = labels.last == "not served" && row.plan.isClosedLoop
        let explanation = "Not served: errors, and what their clients would have sent in that time."
        let waits = row.plan.faults.isEmpty ? "" : " A request that only waited through an outage counts once."
        let conclusion = isInferred ? explanation + waits : ""
        let total = counts.reduce(0) { $0 + Double($1) }
        let highest = Double(counts.max() ?? 1)
        let rows = zip(labels, counts).map { label, count in
            Board.Row(
                label: label, share: Double(count) / highest,
                cells: [HumanUnits.percent(Double(count) / total), HumanUnits.count(count)])
        }
        return Board(
            title: "Histogram of the \(Self.noun(of: row.plan))",
            settings: row.plan.subject.hasUsers ? [] : ["as the mean of each batch of 64"],
            columns: ["share", row.plan.profile.work ?? "operations"], rows: rows, conclusion: conclusion, widestBar: 36
        )
    }

    private static func text(_ nanoseconds: UInt64) -> String { HumanUnits.roundDuration(Double(nanoseconds)) }

    /// A line for each kind of operation, and one for the declined operations of all kinds.
    var table: Table {
        let kinds = row.records.flatMap { MetricRow.rows(of: $0).dropLast() }.orderedGroups(by: \.operation.kind)
        var lines = kinds.prefix(Self.mostKinds).map { kind, own in
            (kind, own.map { $0.with($0.operation.withoutDeclined) })
        }
        let declined = row.repetitions.compactMap { whole in
            whole.operation.declined.map {
                whole.with(OperationRecord(kind: "", completed: $0.totalCount, latency: $0))
            }
        }
        // A kind may be meant to abort every time. Its few unserved operations aren't its latency then.
        let isAbsent = { (own: OperationRecord) in
            own.latency(atQuantile: 1) == nil || (own.declined != nil && own.latency.totalCount == 0)
        }
        lines.removeAll { $0.1.map(\.operation).allSatisfy(isAbsent) }
        if !declined.isEmpty { lines.append((row.plan.family == .commit ? "aborted" : "declined", declined)) }
        return Table(
            columns: [Table.Column(title: row.plan.subject.hasUsers ? "latency" : "mean of 64")]
                + Self.percentiles.map(\.column),
            rows: lines.map { name, repetitions in
                let own = ResultRow(repetitions: repetitions)
                return [Table.Cell(text: name)]
                    + Self.percentiles.map { figure in
                        var cell = figure.cell(of: own)
                        cell.detail = ""
                        return cell
                    }
            })
    }
}
