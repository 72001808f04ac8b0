import Records
import Testing

@testable import Reporting

@Suite("Claims about faults")
struct FaultClaimTests {
    private static func crashed(
        _ name: String, role: String = "coordinator", outage: UInt64 = 500_000_000, blockedFor milliseconds: UInt64
    ) throws -> TrialRecord {
        try TrialRecord.made(name, family: .commit, mix: "transfer", proving: ["atomic"])
            .struck("kill 0 at votes-in", as: "kill 0 at votes-in", role: role, outage: outage).with {
                $0.faults[0].wasReached = true
                $0.events = [
                    NamedCount(name: "participantBlocked", count: 30),
                    NamedCount(name: "blockedMilliseconds", count: 30 * milliseconds),
                ]
            }
    }

    @Test("the outage stands beside the time for which participants were blocked")
    func blocking() throws {
        #expect(
            try [Self.crashed("2pc", blockedFor: 500), Self.crashed("3pc", blockedFor: 200)].sentences == [
                "After the coordinator was killed at 'votes-in', the longest time without service was 500 ms with both; a "
                    + "blocked participant's mean wait for the outcome was 200 ms with 3pc and 500 ms with 2pc. Both "
                    + "verdicts are correct."
            ])
    }

    @Test("one fault that hit different roles gets a sentence for each, with the role that it hit")
    func roles() throws {
        let sentences = try [
            Self.crashed("2pc", role: "participant", blockedFor: 500),
            Self.crashed("paxos-commit", role: "acceptor", blockedFor: 200),
        ].sentences
        #expect(sentences.count == 2 && !sentences.joined().contains("coordinator"))
        #expect(sentences[0].hasPrefix("After a participant was killed at 'votes-in', with 2pc,"))
        #expect(sentences[1].hasPrefix("After an acceptor was killed at 'votes-in', with paxos-commit,"))
    }

    @Test("nothing is claimed about a crash point that wasn't reached", arguments: [false, nil])
    func notReached(wasReached: Bool?) throws {
        let record = try Self.crashed("2pc", blockedFor: 0).with {
            $0.faults[0].wasReached = wasReached
            $0.faults.removeLast()
        }
        #expect(
            [record].sentences == [
                "With 2pc, 'kill 0 at votes-in' never happened, so nothing is said about its effect."
            ])
    }

    @Test("the share served is stated, and the failures that a later fault may have caused are not")
    func served() throws {
        let record = try TrialRecord.made("raft").struck("kill follower", as: "kill 1", role: "follower", outage: 1)
            .with {
                $0.availability[0].kinds = [
                    KindAvailability(kind: "put", attempted: 100, answered: 84, indeterminate: 16)
                ]
                ($0.availability[0].demand, $0.availability[0].unmetDemand) = (100, 98)
            }
        #expect([record].sentences[0].contains("next event was 2.0 %; the number of failed operations was 16."))
        #expect(![record.with { $0.faults[1].fault = "kill 0" }].sentences[0].contains("failed"))
    }

    @Test("after a kill, the share of aborts is what the clients saw")
    func aborted() throws {
        let record = try Self.crashed("2pc", blockedFor: 1).with {
            $0.events = [
                NamedCount(name: "transactionAborted", count: 99), NamedCount(name: "transactionCommitted", count: 1),
            ]
        }
        #expect(Figure.aborted.reading(of: ResultRow(repetitions: [.whole(record)]))?.text == "0 %")
    }

    @Test("unknown verdicts aren't counted as kept promises")
    func unknown() throws {
        let trials = try (1...5).map { number in
            try TrialRecord.made("s\(number)").judged(.unknown(reason: "no reads"))
                .struck("kill leader", as: "kill 2", role: "leader", outage: UInt64(number) * 100_000_000)
        }
        #expect(
            trials.sentences == [
                "After the leader was killed, the longest time without service was from 100 ms with s1 to 500 ms "
                    + "with s5 (all rows: unproved). All verdicts are unknown."
            ])
    }

    @Test("a verdict names the properties that were checked, not the promise")
    func properties() throws {
        let record = try Self.crashed("2pc", blockedFor: 500).with { $0.promise = "atomic, serializable" }
        #expect([record].sentences[0].hasSuffix("The verdict is correct (atomic)."))
        #expect(try !Report.render([record].results, format: .markdown).contains("serializable"))
    }
}
