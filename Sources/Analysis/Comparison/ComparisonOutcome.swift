import Harness
import Records

/// The result of a comparison, which decides the exit code. The worst case is listed first.
package enum ComparisonVerdict: String, Sendable, Codable, CaseIterable {
    /// A checker found a violation in a trial of either side.
    case violated
    /// The control differs from A, trials are missing or invalid, or a metric is inconclusive.
    case inconclusive
    /// A metric is significantly worse, by more than the margin.
    case regressed
    /// A metric with no preferred direction differs by more than the margin, and none is worse.
    case changed
    /// A metric is better by more than the margin, and none is worse.
    case improved
    /// No difference beyond the margin was shown.
    case noChangeShown = "no change shown"
}

/// A and B under one combination of settings.
package struct CellComparison: Sendable, Codable, Hashable {
    package var title: String
    /// The number of pairs, or of trials on the smaller side of an unpaired comparison.
    package var samples: Int
    /// How B differs from A, metric by metric.
    package var shifts: [MetricShift]
    /// How the control, a second instance of A, differs from A; empty if nothing is paired.
    package var control: [MetricShift]
    /// The reasons why the cell is inconclusive: missing, invalid or violated trials.
    package var problems: [String] = []
    /// Reasons that prevent a pass but leave the estimates usable, such as unchecked correctness.
    package var doubts: [String] = []
    /// The finding in a sentence or two.
    package var sentence: String
}

/// The result of a comparison, as stored in `comparison.json`.
package struct ComparisonOutcome: RecordFile, Hashable {
    package static let currentSchema = "coordbench.comparison/1"

    package var schema = ComparisonOutcome.currentSchema
    package var a: String
    package var b: String
    /// Whether A and B were interleaved in blocks, rather than measured in two separate runs.
    package var isPaired: Bool
    /// Relative differences up to this size are ignored.
    package var margin: Double
    /// The chance of any false `regressed` in the whole comparison.
    package var level: Double
    package var cells: [CellComparison]
    /// Further remarks for the reader, a sentence each.
    package var notes: [String] = []
    package var verdict: ComparisonVerdict
    package var sentence: String
    /// In a paired comparison: how many of the analysed trials aren't valid, and why; nil if all are valid.
    package var invalidTrials: String?
}
