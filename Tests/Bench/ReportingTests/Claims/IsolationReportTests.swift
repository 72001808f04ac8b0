import Records
import Testing

@testable import Reporting

@Suite("The report on transactions")
struct IsolationReportTests {
    private func trial(_ level: String, rate: Double, _ extras: [String: Double]) -> TrialRecord {
        .made("mvcc[level=\(level)]", rate: rate, family: .commit, mix: "list-append", proving: [level], extras: extras)
    }

    private func tables(_ trials: [TrialRecord]) -> [[[String]]] {
        Topic.transactions.overview(Contest.all(of: trials)).compactMap { block in
            if case .table(let table) = block { table.rows.map { $0.map(\.text) } } else { nil }
        }
    }

    private var trials: [TrialRecord] {
        [
            trial(
                "read-committed", rate: 15_000, ["anomaly_g_single": 1, "anomaly_g2_item": 1, "aborts_per_commit": 0]),
            trial(
                "serializable", rate: 10_000,
                ["anomaly_g_single": 0, "aborts_per_commit": 2, "aborts_per_commit_write_conflict": 2]),
        ]
    }

    @Test("an anomaly is seen, not seen, or unknown if the record doesn't say")
    func anomalies() {
        #expect(tables(trials)[0].map { [$0[4], $0[6]] } == [["seen", "seen"], ["not seen", "unknown"]])
        #expect(tables(trials)[2].map { $0[1] } == ["0", "2"])
        #expect(
            trials.sentences.contains(
                "mvcc[level=read-committed] showed read skew (G-single), within the promised level."))
        #expect(!trials.map(\.violated).sentences.contains { $0.contains("within the promised level") })
    }

    @Test("a level has a price only if it was measured in turns with the weakest")
    func price() {
        #expect(tables(trials)[1][1][2] == "not compared: they weren't measured in turns")
        #expect(tables(trials.map { $0.inTurns() })[1][1][2].hasPrefix("read-committed was 50 % faster than this"))
    }
}
