import Statistics

/// The ± of a headline figure, from independent starts of the servers.
package enum Precision: String, CaseIterable, Sendable {
    case throughput = "throughput_per_s"
    case p50 = "latency_p50_ns"
    case p99 = "latency_p99_ns"

    private static let level = 0.95
    private static let fewestStarts = 3

    /// The share of a figure by which the mean over all possible starts may differ from it; nil with too few starts.
    ///
    /// - Parameter rows: the repetitions that the figure stands for.
    package func margin(around figure: Double, of rows: [MetricRow]) -> Double? {
        Self.margin(around: figure, of: rows.flatMap(starts))
    }

    /// The same for a trial's own figure.
    package func margin(in row: MetricRow) -> Double? {
        Metric.named(rawValue)?.number(in: row).flatMap { margin(around: $0, of: [row]) }
    }

    /// A pooled percentile or a median of repetitions lies beside the samples' mean, so that distance is added.
    package static func margin(around figure: Double, of samples: [Double]) -> Double? {
        guard samples.count >= fewestStarts, figure > 0, let middle = mean(samples),
            let reach = marginOfMean(samples, level: level)
        else { return nil }
        let share = (reach + abs(figure - middle)) / figure
        return share.isFinite ? share : nil
    }

    /// The figure once for each start. Blocks on the same servers count as one.
    private func starts(of row: MetricRow) -> [Double] {
        guard row.standsForTrial, !row.record.isInterrupted else { return [] }
        guard let blocks = row.record.blocks else { return Metric.named(rawValue)?.number(in: row).map { [$0] } ?? [] }
        var starts: [[Double]] = []
        for (block, value) in values(in: blocks).enumerated() {
            let earlier = blocks.continued?.contains(block) == true ? starts.popLast() ?? [] : []
            starts.append(earlier + [value])
        }
        return starts.compactMap { mean($0) }
    }

    private func values(in blocks: BlockRecord) -> [Double] {
        switch self {
        case .throughput: blocks.throughputs
        case .p50: blocks.p50Nanoseconds ?? []
        case .p99: blocks.p99Nanoseconds ?? []
        }
    }
}

extension Metric {
    static let margins: [Metric] = [
        margin("throughput_margin", of: .throughput), margin("latency_p50_margin", of: .p50),
        margin("latency_p99_margin", of: .p99),
    ]

    private static func margin(_ name: String, of figure: Precision) -> Metric {
        let summary = "The ± of \(figure.rawValue) as a share of it, with 95 % confidence. It needs three blocks."
        return .number(name, .share, .lower, .measured, summary) { figure.margin(in: $0) }
    }
}
