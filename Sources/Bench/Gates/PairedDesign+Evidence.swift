import Records
import Analysis
import Harness
import Statistics

extension PairedDesign {
    /// Describes a design with too few blocks to reach significance, whatever the trials show.
    package struct Shortage: Sendable, CustomStringConvertible {
        package let reason: String
        package let blocks: Int
        package let nanoseconds: UInt64

        package var description: String {
            "\(reason), which take about \(Quantity.describe(nanoseconds: nanoseconds))"
        }
    }

    private func metricCount(for options: ComparisonOptions) -> Int {
        cells.reduce(0) { sum, cell in
            sum + (options.metrics.isEmpty ? ComparedMetric.usual(for: cell.a).count : options.metrics.count)
        }
    }

    /// The minimum number of blocks that can reach significance.
    package func neededBlocks(for options: ComparisonOptions) -> Int {
        RankTestPower.fewestPairs(alpha: options.level / Double(max(1, metricCount(for: options))))
    }

    /// Lets a design with a limit of time end as soon as it is decided.
    package mutating func endWhenDecided() {
        if case .time = length { isSequential = true }
    }

    /// Returns the shortage of blocks, or nil if there are enough.
    package func shortage(for options: ComparisonOptions) -> Shortage? {
        let needed = neededBlocks(for: options)
        guard estimatedBlocks < needed else { return nil }
        var enough = self
        enough.length = .blocks(needed)
        return Shortage(
            reason: ShiftJudge.tooFew(pairs: estimatedBlocks, needed: needed, metrics: metricCount(for: options)),
            blocks: needed, nanoseconds: enough.estimatedNanoseconds / 1_000_000_000 * 1_000_000_000)
    }
}
