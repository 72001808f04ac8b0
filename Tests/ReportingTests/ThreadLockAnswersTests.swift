import Harness
import Measurement
import ProtocolKit
import Records
import Testing
import Verification
import Workload

@testable import Reporting

@Suite("The answers about locks among threads")
struct ThreadLockAnswersTests {
    /// A one-second trial with the given number of acquisitions per thread.
    private func trial(
        _ name: String, _ acquisitions: [UInt64], overtakes: Double = 9, group: String = "", isViolated: Bool = false
    ) throws -> TrialRecord {
        var plan = PlannedTrial(
            variant: name, subject: .threads, family: .locks, nodes: 1,
            workload: WorkloadOptions(mix: try OperationMix(parsing: "acquire")))
        plan.clients = acquisitions.count
        plan.group = group
        var record = Fixtures.mcs
        record.plan = plan
        record.host?.processorCount = 2
        record.windowNanoseconds = 1_000_000_000
        let count = acquisitions.reduce(0, +)
        record.operations = [OperationRecord(kind: "acquire", completed: count, latency: LatencyHistogram())]
        record.setExtra("overtakes", overtakes)
        record.setCompletedPerClient(acquisitions)
        if isViolated {
            record.verdicts = [
                JudgedProperty(property: "x", verdict: .violated(Counterexample(summary: "both inside")), basis: "x")
            ]
        }
        return record
    }

    @Test("the answers name the fastest and the fairest lock, what fairness costs, and threads that share processors")
    func answers() throws {
        let slow = [UInt64](repeating: 50_000, count: 8)
        let fast: [UInt64] = [2_600_000, 200_000, 200_000, 200_000, 200_000, 200_000, 200_000, 200_000]
        let sentences = ThreadLockAnswers.sentences(for: [
            try trial("ttas", [2_000_000, 3_000_000]), try trial("mcs", [2_000_000, 2_000_000], overtakes: 0),
            try trial("broken", [9_000_000, 9_000_000], isViolated: true),
            try trial("ttas", fast), try trial("mcs", slow, overtakes: 0),
        ])
        #expect(
            sentences == [
                "With 2 threads ttas is the fastest correct lock: 5.00 M/s, 25 % more than mcs, in a single measurement.",
                "With 8 threads ttas is the fastest correct lock: 4.00 M/s, 10.0 times as much as mcs, in a single measurement.",
                "With 2 threads the fairest lock is mcs, which served every request in the order of arrival. That costs 20 % of "
                    + "the throughput: 4.00 M/s against 5.00 M/s of ttas, whose least served thread got 0.80 of an equal share.",
                "With 8 threads the fairest lock is mcs, which served every request in the order of arrival. That costs 90 % of "
                    + "the throughput: 400 k/s against 4.00 M/s of ttas, whose least served thread got 0.40 of an equal share.",
                "Warning: 8 threads are more than the 2 processors of this machine. These figures show how well a "
                    + "lock tolerates preemption of its holder or the next waiter; they differ with more processors.",
            ])
    }

    @Test("the answers show no difference if repetitions overlap, and tell loads apart by their groups")
    func repetitions() throws {
        let trials = try ["hot", "cold"].flatMap { group in
            try [4, 5, 6].flatMap { rate in
                [
                    try trial("tas", [UInt64(rate) * 100_000, 1], group: group),
                    try trial("clh", [UInt64(rate) * 100_000, 90_000], group: group),
                ]
            }
        }
        let sentences = ThreadLockAnswers.sentences(for: trials)
        #expect(
            sentences.first
                == "hot: With 2 threads no difference is shown between the two fastest correct locks, clh (590 k/s) and tas (500 k/s)."
        )
        #expect(sentences.contains { $0.hasPrefix("cold: With 2 threads") })
    }

    @Test("the answers are empty without two locks to compare")
    func nothing() throws {
        #expect(ThreadLockAnswers.sentences(for: []).isEmpty)
        #expect(ThreadLockAnswers.sentences(for: [try trial("tas", [5, 5]), Fixtures.jump]).isEmpty)
    }
}
