import Glibc
import Measurement

/// The latency histograms of several rows, on one logarithmic axis.
struct Distributions: Sendable {
    let title: String
    let labels: [String]
    let axis: Axis
    private let values: [[LatencyHistogram.Recorded]]

    /// Nil if no row has a latency.
    init?(title: String, _ rows: [(label: String, latency: LatencyHistogram)]) {
        let ends = rows.flatMap { [$0.latency.value(atPercentile: 0.1), $0.latency.max] }.compactMap(\.self)
        guard !ends.isEmpty else { return nil }
        self.title = title
        labels = rows.map(\.label)
        values = rows.map(\.latency.recordedValues)
        axis = .powers(of: ends.map { Double(max(1, $0)) }, text: HumanUnits.roundDuration)
    }

    /// A row's count in each of some equal parts of the axis, over its highest count.
    func levels(ofRow row: Int, parts: Int) -> [Double] {
        func part(_ value: Double) -> Int { min(parts - 1, Int(axis.place(value) * Double(parts))) }
        var counts = [Double](repeating: 0, count: parts)
        for value in values[row] {
            // At a few nanoseconds, one counter is wider than a part.
            let first = part(Double(value.lowest))
            let covered = first...max(first, part(Double(value.highest) + 1) - 1)
            for place in covered { counts[place] += Double(value.count) / Double(covered.count) }
        }
        let highest = max(counts.max() ?? 0, .leastNormalMagnitude)
        return counts.map { $0 / highest }
    }
}
