import Harness
import Measurement
import ProtocolKit
import Records
import Testing
import Verification
import Workload

@testable import Reporting

@Suite("The answers about sagas")
struct SagaAnswersTests {
    /// Five repetitions that differ by a percent each.
    private func trials(
        _ name: String, rate: UInt64, accounts: Int = 16, dirty: Double? = nil, parked: UInt64 = 0
    ) -> [TrialRecord] {
        (0..<5).map { repetition in
            var record = Fixtures.record(
                1, name, subject: .cluster, family: .commit, nodes: 4, mix: "transfer=95,audit=5",
                change: { $0.workload.keyCount = accounts })
            record.windowNanoseconds = 1_000_000_000
            let completed = rate * (100 + UInt64(repetition)) / 100
            record.operations = [OperationRecord(kind: "transfer", completed: completed, latency: LatencyHistogram())]
            record.setExtra("dirty_audits_share", dirty)
            record.setExtra("half_done_ns", dirty.map { _ in 1_200_000 })
            if parked > 0 { record.events = [NamedCount(name: "transactionParked", count: parked)] }
            record.verdicts = [JudgedProperty(property: "compensated", verdict: .correct, basis: "x")]
            return record
        }
    }

    @Test("the answers report the gain over two-phase commit and the anomalies that users see")
    func answers() {
        let sentences = SagaAnswers.sentences(
            for: trials("2pc", rate: 10_000) + trials("saga", rate: 20_000, dirty: 0.5)
                + trials("outbox", rate: 10_000, dirty: 0.25))
        #expect(sentences.count == 2)
        #expect(sentences.first?.hasPrefix("saga did 2.0 times as much as 2pc (") == true, "\(sentences)")
        #expect(sentences.first?.hasSuffix("; no difference is shown between outbox and 2pc.") == true, "\(sentences)")
        #expect(
            sentences.last
                == "Without locks, users see what is half done: with saga up to 50 % of audits found a wrong sum, and "
                + "a transfer was half done for 1.20 ms on average; with outbox up to 25 % of audits found a wrong sum, and a "
                + "transfer was half done for 1.20 ms on average. At rest all sums were right.")
    }

    @Test("the answers name each load and any parked transactions, and are empty without such protocols")
    func loads() {
        let few = trials("2pc", rate: 1_000) + trials("saga", rate: 3_000, parked: 7)
        let many = trials("2pc", rate: 9_000, accounts: 10_000) + trials("saga", rate: 3_000, accounts: 10_000)
        let sentences = SagaAnswers.sentences(for: few + many)
        #expect(sentences.count == 3)
        #expect(sentences.first?.contains("saga did 3.0 times as much as 2pc") == true, "\(sentences)")
        #expect(sentences.dropFirst().first?.contains("2pc did 3.0 times as much as saga") == true, "\(sentences)")
        #expect(sentences.last?.contains("7 transactions") == true, "\(sentences)")
        #expect(SagaAnswers.sentences(for: trials("2pc", rate: 1_000)).isEmpty)
    }
}
