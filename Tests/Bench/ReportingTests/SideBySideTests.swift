import Records
import ProtocolKit
import Testing
import Verification

@testable import Reporting

@Suite("The table of real systems side by side")
struct SideBySideTests {
    /// A lock's trial without faults, and one with a late holder that overlapped others.
    private func trials(_ variant: String, isReal: Bool, late properties: [(String, Verdict)]) -> [TrialRecord] {
        var record = Fixtures.raft
        (record.plan.variant, record.plan.family, record.plan.group) = (variant, .locks, "speed")
        if isReal { (record.subjectVersion, record.serverSettings) = ("etcd 3.4.23", []) }
        var late = record
        (late.plan.group, late.plan.workload.holdNanoseconds) = ("late", 2 * record.plan.workload.leaseNanoseconds)
        late.verdicts = properties.map { JudgedProperty(property: $0, verdict: $1, basis: "") }
        late.setExtra("lock_overlaps", 3)
        return [late, record]
    }

    private func rows(_ records: [TrialRecord]) -> [String] {
        var results = Fixtures.results
        results.records = records
        let parts = Report.summary(of: results, in: TextStyle(width: 300)).split(
            separator: "Which lock is fast and safe")
        return parts.dropFirst().flatMap { $0.split(separator: "\n").map(String.init) }
    }

    @Test("only a proved fencing counts as tokens, and a violation stays one")
    func tokens() {
        let shown = rows(
            trials("etcd-lock", isReal: true, late: [("mutual-exclusion", .correct), ("fencing", .correct)])
                + trials("bare", isReal: false, late: [("mutual-exclusion", .violated(Counterexample(summary: "two")))])
        )
        #expect(shown.contains { $0.hasPrefix("etcd-lock 3.4.23") && $0.contains("correct, fenced overlap") })
        #expect(shown.contains { $0.hasPrefix("bare") && $0.contains("violated, unfenced overlap") })
    }

    @Test("a fault that missed doesn't hide a violation")
    func missedFault() throws {
        var struck = trials(
            "etcd-lock", isReal: true, late: [("mutual-exclusion", .violated(Counterexample(summary: "two")))])
        var fault = FaultRecord(fault: "kill 0", afterNanoseconds: 1)
        fault.failure = "node 0 was down"
        struck[0].plan.faults = [try TimedFault(parsing: "1s kill 0")]
        struck[0].faults = [fault]
        let shown = rows(struck + trials("bare", isReal: false, late: []).suffix(1))
        #expect(shown.contains { $0.hasPrefix("etcd-lock") && $0.contains("violated, but a fault missed") })
    }

    @Test("a run without a real system has no such table")
    func ownSystems() {
        #expect(
            rows(["one", "two"].flatMap { trials($0, isReal: false, late: [("mutual-exclusion", .correct)]) }) == [])
    }
}
