import Foundation
import Harness
import Records
import Statistics
import Testing

@testable import Analysis
@testable import Reporting

#if canImport(FoundationXML)
    import FoundationXML
#endif

/// The reports of an invented comparison.
@Suite("A comparison's reports")
struct ComparisonReportTests {
    private static func shift(
        _ metric: String, _ a: Double?, _ b: Double?, _ estimate: Double?, _ bounds: (Double, Double)?,
        seen: Double? = nil, p: Double? = nil, _ verdict: ChangeVerdict, _ reason: String, operation: String = "all"
    ) -> MetricShift {
        MetricShift(
            metric: metric, operation: operation, samples: 30, a: a, b: b, shift: estimate,
            interval: bounds.map { ConfidenceInterval(lower: $0.0, upper: $0.1, level: 0.98) }, pValue: p,
            noise: seen.map { $0 / 2 }, minimumDetectable: seen, verdict: verdict, reason: reason)
    }

    static let outcome = ComparisonOutcome(
        a: "raft[batch=1]", b: "path:/tmp/<new>|\"build\" & more", isPaired: true, margin: 0.02, level: 0.01,
        cells: [
            CellComparison(
                title: "raft, 3 nodes, memory, 16 × 1 closed", samples: 30,
                shifts: [
                    shift(
                        "throughput_per_s", 24_100, 23_110, -0.041, (-0.053, -0.029), seen: 0.035, p: 0.00001,
                        .regressed,
                        "B's throughput_per_s is 4.1 % lower"),
                    shift(
                        "server_cpu_us_per_op", 41.2, 38.3, -0.07, (-0.09, -0.05), seen: 0.04, p: 0.0031, .improved, "x"
                    ),
                    shift(
                        "fairness_jain", 0.997, 0.998, 0.001, (-0.001, 0.003), seen: 0.022, p: 0.41, .noChangeShown, "x"
                    ),
                    shift(
                        "latency_p99_ns", 812_000, nil, nil, nil, .inconclusive,
                        "put.latency_p99_ns is missing in 1 of 60 trials", operation: "put"),
                ],
                control: [
                    shift("throughput_per_s", 24_100, 24_140, 0.0017, (-0.011, 0.014), .noChangeShown, "<control>"),
                    shift("server_cpu_us_per_op", 41.2, 41.3, 0.003, (-0.012, 0.016), .noChangeShown, "x"),
                    shift("fairness_jain", 0.997, 0.997, 0, (-0.001, 0.001), .noChangeShown, "x"),
                    shift("latency_p99_ns", 812_000, 818_000, 0.007, (-0.02, 0.031), .noChangeShown, "x"),
                ],
                sentence:
                    "B's throughput_per_s is 4.1 % lower than A's (2.9 % to 5.3 % lower), beyond the margin of 2 %"
                    + " over 30 pairs"),
            CellComparison(
                title: "raft against unreplicated, synced", samples: 30,
                shifts: [
                    shift("throughput_per_s", 900, 4_700, 4.2, (3.9, 4.6), seen: 0.06, p: 0.00001, .improved, "x")
                ],
                control: [shift("throughput_per_s", 900, 890, -0.011, (-0.03, 0.009), .noChangeShown, "x")],
                doubts: ["the correctness of 3 of 30 trials of B is unknown"],
                sentence: "B's throughput_per_s is 420 % higher than A's (390 % to 460 % higher)"),
            CellComparison(
                title: "zab, 3 nodes, memory, 16 × 1 closed", samples: 0, shifts: [], control: [],
                problems: ["3 of 3 blocks are not whole: block 1 lacks B"],
                sentence: "nothing can be said: 3 of 3 blocks are not whole: block 1 lacks B"),
        ],
        notes: ["kernel: 6.1 before, 6.6 now"], verdict: .regressed,
        sentence: "regressed: 1 of 5 metrics worse in B by more than 2 %")

    @Test("comparison.md matches its golden file")
    func markdown() throws {
        try Golden.expect(ComparisonReport.markdown(of: Self.outcome), "comparison.md")
    }

    @Test("the text on a terminal matches its golden file")
    func terminal() throws {
        try Golden.expect(ComparisonReport.text(of: Self.outcome, in: TextStyle(width: 100)), "comparison.txt")
    }

    @Test("two runs give one table, worst first")
    func twoRuns() throws {
        var outcome = Self.outcome
        outcome.isPaired = false
        try Golden.expect(ComparisonReport.text(of: outcome, in: TextStyle(width: 100)), "two-runs.txt")
    }

    private static func drawing(_ outcome: ComparisonOutcome) -> String? {
        ComparisonReport.document(of: outcome).pictures.first?.svg
    }

    @Test("comparison.svg matches its golden file, is valid XML and escapes text")
    func drawing() throws {
        let text = try #require(Self.drawing(Self.outcome))
        try Golden.expect(text, "comparison.svg")
        #expect(XMLParser(data: Data(text.utf8)).parse())
        #expect(text.contains("prefers-color-scheme:dark"))
        #expect(!text.contains("<script") && !text.contains("<new>"))
    }

    @Test("the chart is valid XML even with extreme bounds")
    func extremes() throws {
        var outcome = Self.outcome
        outcome.cells = []
        #expect(Self.drawing(outcome) == nil)
        outcome.cells = [Self.outcome.cells[0]]
        outcome.cells[0].title = String(repeating: "long & ", count: 100) + "\u{1}"
        outcome.cells[0].shifts[0].interval = ConfidenceInterval(lower: -1, upper: 1e300, level: 0.9)
        outcome.cells[0].shifts[0].shift = 1e300
        let text = try #require(Self.drawing(outcome))
        #expect(XMLParser(data: Data(text.utf8)).parse())
        #expect(!text.contains("nan") && !text.contains("inf"))
    }

    @Test("a margin of any size can be drawn", arguments: [0.5, 0.7, 0.99, 3])
    func wideMargin(margin: Double) throws {
        var outcome = Self.outcome
        outcome.margin = margin
        #expect(try #require(Self.drawing(outcome)).contains("nan") == false)
    }

    @Test("all files are written into the folder")
    func files() throws {
        let folder = try TemporaryFolder()
        #expect(try ComparisonReport.write(Self.outcome, to: folder.path) == "\(folder.path)/comparison.html")
        #expect(try ComparisonOutcome.load(from: "\(folder.path)/comparison.json") == Self.outcome)
        for name in ["comparison.svg", "comparison.md"] { #expect(AtomicFile.exists("\(folder.path)/\(name)")) }
    }

    @Test(
        "percentages are rounded according to their size",
        arguments: [
            (0.0, "0 %"), (0.0031, "0.31 %"), (0.00996, "1 %"), (0.041, "4.1 %"), (0.384, "38 %"), (4.2, "420 %"),
            (1e300, "far more than 100 %"),
        ])
    func percent(share: Double, text: String) {
        #expect(ShiftWords.percent(share) == text)
    }

    @Test("bounds state their direction")
    func bounds() {
        func text(_ low: Double, _ high: Double) -> String {
            ShiftWords.bounds(ConfidenceInterval(lower: low, upper: high, level: 0.9))
        }
        #expect(text(-0.053, -0.029) == "2.9 % to 5.3 % lower")
        #expect(text(0.029, 0.053) == "2.9 % to 5.3 % higher")
        #expect(text(-0.012, 0.009) == "1.2 % lower to 0.9 % higher")
    }
}
