import Harness
import Measurement
import ProtocolKit
import Records
import Testing
import Verification
import Workload

@testable import Reporting

@Suite("The answers about locks by messages")
struct MessageLockAnswersTests {
    /// A one-second trial.
    private func trial(
        _ name: String, grants: UInt64, clients: Int = 16, messages: UInt64? = nil, handOver: Double? = nil,
        verdict: Verdict = .correct, change: (inout PlannedTrial) -> Void = { _ in }
    ) -> TrialRecord {
        var record = Fixtures.record(
            1, name, subject: .cluster, family: .locks, nodes: 4, mix: "acquire=1,release=1",
            change: { plan in
                plan.clients = clients
                plan.workload.keyCount = 1
                change(&plan)
            })
        record.windowNanoseconds = 1_000_000_000
        record.operations = ["acquire", "release"].map {
            OperationRecord(kind: $0, completed: grants, latency: LatencyHistogram())
        }
        record.counters.messages = messages
        record.setExtra("hand_over_ns", handOver)
        record.verdicts = [JudgedProperty(property: "mutual-exclusion", verdict: verdict, basis: "x")]
        return record
    }

    @Test("the answers name the lock that is granted most often, and what a grant costs")
    func answers() {
        let broken = Verdict.violated(Counterexample(summary: "both inside"))
        let sentences = MessageLockAnswers.sentences(for: [
            trial("lamport", grants: 2_000, clients: 1), trial("raymond", grants: 3_000, clients: 1),
            trial("lamport", grants: 4_000, messages: 36_000, handOver: 100_000),
            trial("raymond", grants: 5_000, messages: 10_000, handOver: 150_000),
            trial("broken", grants: 90_000, messages: 1, handOver: 1, verdict: broken),
        ])
        #expect(
            sentences == [
                "With 1 client and one lock on 4 nodes raymond is granted most often: 3.00 k/s, 50 % more than lamport, in a "
                    + "single measurement.",
                "With 16 clients and one lock on 4 nodes raymond is granted most often: 5.00 k/s, 25 % more than lamport, in a "
                    + "single measurement.",
                "There a grant takes the fewest messages between nodes with raymond, 2.0 on average, and the most with "
                    + "lamport, 9.0.",
                "A client that waits has the lock 100 µs after its release with lamport, and 150 µs after it with raymond "
                    + "(medians).",
            ])
    }

    @Test("the answers show no difference if repetitions overlap, and are empty for a single lock")
    func repetitions() {
        let alike = [4, 5, 6].flatMap { rate in
            [trial("lamport", grants: rate * 1_000), trial("maekawa", grants: rate * 1_000 + 500)]
        }
        #expect(
            MessageLockAnswers.sentences(for: alike) == [
                "With 16 clients and one lock on 4 nodes no difference is shown between the two that are granted most often, "
                    + "maekawa (5.50 k/s) and lamport (5.00 k/s)."
            ])
        #expect(MessageLockAnswers.sentences(for: [trial("lamport", grants: 1_000), Fixtures.raft]).isEmpty)
    }

    @Test("the answers report which locks stop working after a crash")
    func crashes() throws {
        let kill = try TimedFault(parsing: "1s kill 3")
        func struck(_ name: String, served: Double) -> TrialRecord {
            var record = trial(name, grants: 1_000) { $0.faults = [kill] }
            record.availability = [("", 1), ("kill 3", served)].map { since, share in
                AvailabilityRecord(
                    side: "all", since: since, fromNanoseconds: 0, toNanoseconds: 1_000_000_000, clients: 16, kinds: [],
                    longestSilenceNanoseconds: 0, servedShare: share)
            }
            return record
        }
        let trials = [struck("lamport", served: 0.01), struck("raymond", served: 0), struck("maekawa", served: 0.6)]
        #expect(
            MessageLockAnswers.sentences(for: trials) == [
                "After a node was killed, lamport and raymond granted no lock any more; maekawa still did."
            ])
        #expect(
            MessageLockAnswers.sentences(for: [trials[2]]) == ["After a node was killed, maekawa still granted locks."])
    }
}
