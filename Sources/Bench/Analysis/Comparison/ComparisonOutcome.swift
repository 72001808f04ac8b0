import Records

/// The result of a comparison, which decides the exit code. The worst case is listed first.
public enum ComparisonVerdict: String, Sendable, Codable, CaseIterable {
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

    /// Whether B may take A's place.
    public var isPass: Bool {
        switch self {
        case .violated, .inconclusive, .regressed: false
        case .changed, .improved, .noChangeShown: true
        }
    }
}

/// A and B under one combination of settings.
public struct CellComparison: Sendable, Codable, Hashable {
    /// The settings, in a line.
    public var title: String
    /// The number of pairs, or of trials on the smaller side of an unpaired comparison.
    public var samples: Int
    /// How B differs from A, metric by metric.
    public var shifts: [MetricShift]
    /// How the control, a second instance of A, differs from A; empty if nothing is paired.
    public var control: [MetricShift]
    /// The reasons why the cell is inconclusive: missing, invalid or violated trials.
    public var problems: [String] = []
    /// Reasons that prevent a pass but leave the estimates usable, such as unchecked correctness.
    public var doubts: [String] = []
    /// For locks, the longest wait with A and with B. A maximum varies too much to be judged.
    package var longestWaitsNanoseconds: [Double]?
    /// B's failed operations in words, if it has more than A. That is a regression.
    package var errors: String?
    /// True if a trial broke its promise; otherwise nil.
    package var isViolated: Bool?
    /// The finding in a sentence or two.
    public var sentence: String

    package var hasRegressed: Bool { errors != nil || shifts.contains { $0.verdict == .regressed } }

    /// Creates the comparison of a cell.
    public init(
        title: String, samples: Int, shifts: [MetricShift], control: [MetricShift], problems: [String] = [],
        doubts: [String] = [], sentence: String
    ) {
        self.title = title
        self.samples = samples
        self.shifts = shifts
        self.control = control
        self.problems = problems
        self.doubts = doubts
        self.sentence = sentence
    }
}

/// The result of a comparison, as stored in `comparison.json`.
public struct ComparisonOutcome: RecordFile, Hashable {
    /// The name and version of the file format.
    public static let currentSchema = "coordbench.comparison/1"

    /// The file format that the record was written in.
    public var schema = ComparisonOutcome.currentSchema
    /// The name of the side that B is compared with.
    public var a: String
    /// The name of the side under test.
    public var b: String
    /// Whether A and B were interleaved in blocks, rather than measured in two separate runs.
    public var isPaired: Bool
    /// Relative differences up to this size are ignored.
    public var margin: Double
    /// The chance of any false `regressed` in the whole comparison.
    public var level: Double
    /// A comparison for each combination of settings.
    public var cells: [CellComparison]
    /// Further remarks for the reader, a sentence each.
    public var notes: [String] = []
    /// The verdict over all cells.
    public var verdict: ComparisonVerdict
    /// The verdict in a sentence.
    public var sentence: String
    /// In a paired comparison: how many of the analysed trials aren't valid, and why; nil if all are valid.
    package var invalidTrials: String?

    /// Creates an outcome.
    public init(
        a: String, b: String, isPaired: Bool, margin: Double, level: Double, cells: [CellComparison],
        notes: [String] = [], verdict: ComparisonVerdict, sentence: String
    ) {
        self.a = a
        self.b = b
        self.isPaired = isPaired
        self.margin = margin
        self.level = level
        self.cells = cells
        self.notes = notes
        self.verdict = verdict
        self.sentence = sentence
    }
}
