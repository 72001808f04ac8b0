import Harness
import Measurement
import ProtocolKit
import Records
import Testing
import Verification
import Workload

@testable import Reporting

@Suite("The answers about commit protocols")
struct CommitAnswersTests {
    private static func trial(_ name: String, change: (inout PlannedTrial) -> Void = { _ in }) -> TrialRecord {
        var record = Fixtures.record(
            1, name, subject: .cluster, family: .commit, nodes: 4, mix: "local=25,transfer=75", change: change)
        record.verdicts = [JudgedProperty(property: "atomic", verdict: .correct, basis: "x")]
        return record
    }

    /// A trial with one constant latency for local transfers and another for distributed ones.
    private static func steady(_ name: String, local: UInt64, transfer: UInt64) -> TrialRecord {
        var record = trial(name)
        record.operations = [("local", local), ("transfer", transfer)].map { kind, nanoseconds in
            var latency = LatencyHistogram()
            latency.record(nanoseconds, count: 1_000)
            return OperationRecord(kind: kind, completed: 1_000, latency: latency)
        }
        record.events = [
            NamedCount(name: "lockMicroseconds", count: 2 * transfer), NamedCount(name: "locksReleased", count: 2_000),
        ]
        return record
    }

    /// A trial whose coordinator was killed at a point and came back 1.5 s later.
    private static func crashed(_ name: String, at point: String, blocked: UInt64, milliseconds: UInt64) throws
        -> TrialRecord
    {
        let faults = ["300ms kill 0 at \(point)", "1800ms restart 0"]
        let timed = try faults.map { try TimedFault(parsing: $0) }
        var record = trial(name) { $0.faults = timed }
        record.faults = timed.map { FaultRecord(fault: $0.text, afterNanoseconds: $0.afterNanoseconds) }
        record.events = [
            NamedCount(name: "participantBlocked", count: blocked),
            NamedCount(name: "blockedMilliseconds", count: blocked * milliseconds),
            NamedCount(name: "accountBlocked", count: blocked + 1),
        ].filter { $0.count > 0 }
        return record
    }

    @Test("report the cost of atomicity and how long accounts are locked")
    func price() {
        let sentences = CommitAnswers.sentences(for: [
            Self.steady("2pc", local: 500_000, transfer: 1_000_000),
            Self.steady("3pc", local: 1_000_000, transfer: 1_500_000),
        ])
        #expect(
            sentences.suffix(2) == [
                "A transfer between two participants takes 1.00 ms with 2pc, 2.0 times as long as a "
                    + "local transaction at one (500 µs, 2pc); medians of one run. It is 3.0 times with 3pc.",
                "A transaction locks its accounts for 1.00 ms with 2pc, and 1.50 ms with 3pc (means).",
            ])
    }

    @Test("distinguish blocking from non-blocking protocols")
    func blocking() throws {
        let trials = [
            try Self.crashed("2pc[vote-timeout=200]", at: "prepare-sent", blocked: 3, milliseconds: 1_400),
            try Self.crashed("2pc[vote-timeout=200]", at: "votes-in", blocked: 20, milliseconds: 1_500),
            try Self.crashed("3pc[vote-timeout=200]", at: "votes-in", blocked: 1, milliseconds: 500),
            try Self.crashed("paxos-commit[vote-timeout=200]", at: "votes-in", blocked: 0, milliseconds: 0),
        ]
        #expect(
            CommitAnswers.sentences(for: trials) == [
                "2pc blocks until its coordinator returns: killed at 'votes-in' and away for 1.50 s, 20 participants waited "
                    + "for 1.50 s, with 21 accounts locked (measured once).",
                "3pc goes on without its coordinator: killed at 'votes-in' and away for 1.50 s, 1 participant waited for "
                    + "500 ms, with 2 accounts locked (measured once).",
                "paxos-commit blocked no participant, wherever its coordinator was killed.",
            ])
        let table = CoordinatorCrash.table(of: CoordinatorCrash.all(of: trials))
        #expect(table.caption == "all with vote-timeout=200")
        #expect(table.rows.map { $0[0].text } == ["2pc", "2pc", "3pc", "paxos-commit"])
        #expect(table.rows[1].map(\.text).prefix(6) == ["2pc", "votes-in", "20", "1.50 s", "< 1 ms", "21"])
        #expect(table.rows[3][2].text == "none")
        #expect(FaultAnswers.sentences(for: trials).isEmpty, "the table has said it")
    }

    @Test("report a crash point that the coordinator never reached")
    func notReached() throws {
        var trial = try Self.crashed("2pc", at: "delegated", blocked: 0, milliseconds: 0)
        trial.faults[1].failure = "node 0 still runs"
        let crashes = CoordinatorCrash.all(of: [trial])
        #expect(CoordinatorCrash.table(of: crashes).rows[0][2].text == "not reached")
        #expect(CoordinatorCrash.sentences(of: crashes).isEmpty)
    }
}
