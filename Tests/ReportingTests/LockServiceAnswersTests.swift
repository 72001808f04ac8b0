import Harness
import Measurement
import ProtocolKit
import Records
import Testing
import Verification
import Workload

@testable import Reporting

@Suite("The answers about lock services")
struct LockServiceAnswersTests {
    /// A one-second trial with constant latency.
    private func trial(
        _ name: String, nodes: Int, clients: Int, grants: UInt64, nanoseconds: UInt64 = 100_000,
        extras: [String: Double] = [:]
    ) -> TrialRecord {
        var record = Fixtures.record(
            1, name, subject: .cluster, family: .locks, nodes: nodes, mix: "acquire=1,release=1",
            change: { plan in
                plan.clients = clients
                plan.durability = .synced
                plan.workload.keyCount = 64
            })
        record.windowNanoseconds = 1_000_000_000
        var latency = LatencyHistogram()
        latency.record(nanoseconds)
        record.operations = ["acquire", "release"].map {
            OperationRecord(kind: $0, completed: grants, latency: latency)
        }
        for (name, value) in extras { record.setExtra(name, value) }
        record.verdicts = [JudgedProperty(property: "mutual-exclusion", verdict: .correct, basis: "x")]
        return record
    }

    @Test("compare services on any number of nodes, and say what safety costs a client")
    func answers() {
        let sentences = LockServiceAnswers.sentences(for: [
            trial("lock-server", nodes: 1, clients: 1, grants: 5_000, nanoseconds: 50_000),
            trial("raft-lock", nodes: 3, clients: 1, grants: 1_000, nanoseconds: 400_000),
            trial("lock-server", nodes: 1, clients: 64, grants: 60_000, extras: ["hand_over_ns": 100_000]),
            trial("raft-lock", nodes: 3, clients: 64, grants: 30_000, extras: ["hand_over_ns": 400_000]),
        ])
        #expect(
            sentences == [
                "With 1 client and 64 locks (synced) lock-server is granted most often: 5.00 k/s, 400 % more than raft-lock, "
                    + "in a single measurement.",
                "With 64 clients and 64 locks (synced) lock-server is granted most often: 60.0 k/s, 100 % more than "
                    + "raft-lock, in a single measurement.",
                "A client that waits has the lock 100 µs after its release with lock-server, and 400 µs after it with "
                    + "raft-lock (medians).",
                "An uncontended client acquires and releases a lock in 100 µs with lock-server and 800 µs with "
                    + "raft-lock (medians, synced).",
            ])
        #expect(LockServiceAnswers.sentences(for: [trial("raft-lock", nodes: 3, clients: 64, grants: 9)]).isEmpty)
    }

    @Test("don't rank services that ran different operations")
    func differentMixes() throws {
        var trials = ["redlock", "raft-lock"].map { trial($0, nodes: 3, clients: 4, grants: 100) }
        trials[1].plan.workload.mix = try OperationMix(parsing: "acquire=2,release=2,fenced-write=1")
        #expect(LockServiceAnswers.sentences(for: trials).first?.contains("ran different operations") == true)
    }

    @Test("report refused and accepted stale writes")
    func staleWrites() {
        func sentence(refused: Double, accepted: Double) -> String? {
            let extras = ["lock_overlaps": 7, "stale_writes_refused": refused, "stale_writes_accepted": accepted]
            return LockServiceAnswers.sentences(for: [
                trial("raft-lock", nodes: 3, clients: 4, grants: 100, extras: extras)
            ]).first
        }
        let met = "Users that outlived their lease overlapped with the next holder 7 times, which no lock can prevent."
        #expect(sentence(refused: 0, accepted: 0) == met)
        #expect(
            sentence(refused: 5, accepted: 0)
                == met + " Fencing tokens protected the data: all 5 stale writes were refused.")
        #expect(sentence(refused: 3, accepted: 2) == met + " 2 of 5 stale writes were accepted.")
    }

    @Test("requests, messages and syncs are given for each grant, if all services ran the same operations")
    func costs() throws {
        var trials = ["redlock", "raft-lock"].map { trial($0, nodes: 3, clients: 4, grants: 100) }
        trials[0].counters = .init(messages: 0, requests: 600, syncs: 0)
        trials[1].counters = .init(messages: 400, requests: 200, syncs: 50)
        let table = try #require(ClusterLockContest.all(of: trials).first?.costsOfGrant)
        #expect(
            table.rows.map { $0.map(\.text) } == [
                ["redlock", "6.00", "0.00", "0.00"], ["raft-lock", "2.00", "4.00", "0.50"],
            ])
        #expect(LockServiceAnswers.overview(trials).count == 1)
        trials[1].plan.workload.mix = try OperationMix(parsing: "acquire=2,release=2,fenced-write=1")
        #expect(LockServiceAnswers.overview(trials).isEmpty)
    }

    @Test("locks by messages and lock services are topics of their own")
    func topics() {
        let records = ["raymond", "raft-lock"].map { trial($0, nodes: 3, clients: 1, grants: 1) }
        #expect(Answers.byTopic(records).map(\.topic.name) == ["Locks by messages", "Lock services"])
    }

    @Test("a table shows every failure case of every service")
    func failures() {
        let records = ["lock-server", "raft-lock"].flatMap { name in
            LockFailureRecord.Case.allCases.map { failure in
                var record = LockFailureRecord(variant: name, failure: failure)
                record.runs = 5
                record.brokenRuns = name == "lock-server" && failure == .lostData ? 4 : 0
                record.longestWaitNanoseconds = 120_000_000
                return record
            }
        }
        var run = Fixtures.results
        run.run.lockFailures = records
        let text = Report.summary(of: run, in: TextStyle(width: 200))
        #expect(text.contains("Locks in the known failure cases"))
        #expect(text.contains("broken in 4 of 5 runs") && text.contains("no tokens"))
        #expect(
            LockFailureTable.answer(of: records).map(\.text) == [
                "In simulated failures, raft-lock kept exclusion within leases in every case; lock-server can grant "
                    + "a lock twice if a server loses its data."
            ])
        #expect(text.contains("Lock safety"))
        #expect(LockFailureTable.blocks(of: []).isEmpty)
    }
}
