import ByteCoding
import ProtocolKit
import Testing

@testable import Banking
@testable import Commit

@Suite("Participant, step by step")
struct ParticipantTests {
    private let bench: CommitBench

    init() throws { bench = try Self.open() }

    /// Participant 0 (node 1 of 4) with accounts 0, 3, 6 ... 27 of 1,000 each. Transactions 1 to 9 are used up.
    static func open(options: VariantOptions = VariantOptions(), mutation: String? = nil) throws -> CommitBench {
        let bench = try CommitBench(1, options: options, mutation: mutation)
        bench.commit(1, .open(first: 0, count: 30, balance: 1_000))
        bench.step(.timer(.acknowledgement))
        return bench
    }

    /// A payment between an account and one of another participant.
    static func post(_ account: UInt32, _ delta: Int64) -> Work {
        .pay(
            delta < 0
                ? Payment(from: account, to: 1, amount: -delta) : Payment(from: 1, to: account, amount: delta))
    }

    @Test("a yes vote is sent only when the prepare record is durable")
    func forcesPrepare() throws {
        let effects = bench.receive(CommitBench.begin(10, Self.post(0, -10)))
        #expect(effects.kinds == [.prepare])
        #expect(effects.votes == [.yes])
        #expect(effects.sends.map(\.after) == [bench.effects.lastTicket])
        #expect(bench.balance(0) == 1_000, "nothing changes before the decision")
    }

    @Test("a commit is applied, recorded, and acknowledged after its record is durable")
    func commits() throws {
        bench.receive(CommitBench.begin(10, Self.post(0, -10)))
        #expect(bench.receive(.commit(id: 10)).kinds.isEmpty, "the record waits for the next one")
        #expect(bench.balance(0) == 990)
        let flushed = bench.step(.timer(.acknowledgement))
        #expect(flushed.kinds == [.commit])
        #expect(flushed.messages == [.acknowledge([10])])
        #expect(flushed.sends[0].after == bench.effects.lastTicket)
    }

    @Test("an acknowledgement is piggybacked on the next yes vote")
    func carries() throws {
        bench.commit(10, Self.post(0, -10))
        let effects = bench.receive(CommitBench.begin(11, Self.post(3, 10)))
        guard case .vote(let ballot)? = effects.messages.first else { throw Failure() }
        #expect(ballot.acknowledged == [10])
        #expect(bench.step(.timer(.acknowledgement)).messages.isEmpty)
    }

    @Test(
        "an overdraft or an unknown account causes a no vote, which isn't logged",
        arguments: [(UInt32(0), Int64(-1_001), AbortReason.insufficientFunds), (30, 1, .noSuchAccount)])
    func votesNo(account: UInt32, delta: Int64, reason: AbortReason) throws {
        let effects = bench.receive(CommitBench.begin(10, Self.post(account, delta)))
        #expect(effects.votes == [.no(reason)])
        #expect(effects.kinds.isEmpty)
        #expect(bench.receive(CommitBench.begin(11, Self.post(0, -1))).votes == [.yes], "no lock is left")
    }

    @Test("an abort keeps the balance and releases the lock without forcing its record")
    func aborts() throws {
        bench.receive(CommitBench.begin(10, Self.post(0, -10)))
        let effects = bench.receive(.abort(id: 10))
        #expect(effects.isEmpty, "an abort is neither forced nor acknowledged")
        #expect(bench.balance(0) == 1_000)
        let next = bench.receive(CommitBench.begin(11, Self.post(0, -1)))
        #expect(next.kinds == [.abort, .prepare])
        #expect(next.votes == [.yes])
    }

    @Test("under wait-die an older transaction waits for the holder, and a younger one dies")
    func waitDie() throws {
        bench.receive(CommitBench.begin(20, Self.post(0, -10)))
        #expect(bench.receive(CommitBench.begin(21, Self.post(0, -1))).votes == [.no(.lockConflict)])
        #expect(bench.receive(CommitBench.begin(15, Self.post(0, -1))).votes.isEmpty, "it waits")
        #expect(bench.receive(CommitBench.begin(12, Self.post(0, -1))).votes.isEmpty, "it waits too")
        let effects = bench.receive(.commit(id: 20))
        #expect(effects.votes == [.yes])
        #expect(bench.shard.waiting.count == 1)
    }

    @Test("a waiting transaction dies if the new holder is older")
    func waitDieHandover() throws {
        bench.receive(CommitBench.begin(20, Self.post(0, -10)))
        bench.receive(CommitBench.begin(12, Self.post(0, -1)))
        bench.receive(CommitBench.begin(15, Self.post(0, -1)))
        let effects = bench.receive(.commit(id: 20))
        #expect(effects.votes == [.yes, .no(.lockConflict)], "12 goes on, and 15 may not wait for it")
    }

    @Test("under no-wait every conflict causes a no vote")
    func noWait() throws {
        let bench = try Self.open(options: VariantOptions([("locking", "no-wait")]))
        bench.receive(CommitBench.begin(20, Self.post(0, -10)))
        #expect(bench.receive(CommitBench.begin(15, Self.post(0, -1))).votes == [.no(.lockConflict)])
    }

    @Test("a reader keeps its locks until its vote, and votes no when they were lost")
    func reads() throws {
        let effects = bench.receive(CommitBench.begin(20, .read(first: 0, count: 0)))
        guard case .values(20, let stamp, let values)? = effects.readings.first else { throw Failure() }
        #expect(values == [10_000])
        #expect(bench.receive(CommitBench.begin(21, Self.post(0, -1))).votes == [.no(.lockConflict)])
        #expect(bench.receive(.read(.prepare(id: 20, stamp: stamp + 1))).readings == [.refuse(id: 20, .locksLost)])
        #expect(bench.receive(.read(.prepare(id: 20, stamp: stamp))).readings == [.readOnly(id: 20)])
        #expect(bench.receive(CommitBench.begin(22, Self.post(0, -1))).votes == [.yes])
        #expect(bench.receive(.read(.prepare(id: 20, stamp: stamp))).readings == [.refuse(id: 20, .locksLost)])
    }

    @Test("a waiting reader isn't starved by later transfers on free accounts")
    func noStarvation() throws {
        bench.receive(CommitBench.begin(30, Self.post(0, -10)))
        #expect(bench.receive(CommitBench.begin(20, .read(first: 0, count: 0))).messages.isEmpty, "it waits")
        #expect(bench.receive(CommitBench.begin(31, Self.post(3, -1))).votes == [.no(.lockConflict)])
        let effects = bench.receive(.commit(id: 30))
        guard case .values(20, _, let values)? = effects.readings.first else { throw Failure() }
        #expect(values == [9_990])
    }

    @Test("a duplicate PREPARE gets the same vote, and is ignored once the transaction is decided")
    func repeated() throws {
        let message = CommitBench.begin(10, Self.post(0, -10))
        bench.receive(message)
        let again = bench.receive(message)
        #expect(again.votes == [.yes])
        #expect(again.kinds.isEmpty)
        bench.receive(.commit(id: 10))
        #expect(bench.receive(message).isEmpty)
        bench.receive(CommitBench.begin(11, Self.post(3, 1), oldest: 11))
        #expect(bench.shard.decided[0].outcome(of: TransactionID(10)) == nil, "forgotten")
        #expect(bench.receive(message).isEmpty, "too old to be prepared again")
        #expect(bench.balance(0) == 990)
    }

    @Test("a late ABORT doesn't reverse a commit that the participant has forgotten, not even after a restart")
    func lateAbort() throws {
        let bench = try Self.open(options: VariantOptions([("presumed", "nothing")]))
        bench.commit(10, Self.post(0, -10))
        bench.receive(CommitBench.begin(11, Self.post(3, 1), oldest: 11))
        bench.receive(.abort(id: 10))
        #expect(bench.shard.decidedNow.isEmpty)
        let again = try bench.restarted()
        #expect(again.shard.outcome(of: TransactionID(10)) == true)
        #expect(again.balance(0) == 990)
    }

    @Test("a duplicate COMMIT is acknowledged once its record is durable")
    func repeatedCommit() throws {
        bench.commit(10, Self.post(0, -10))
        bench.receive(.commit(id: 10))
        let effects = bench.step(.timer(.acknowledgement))
        #expect(effects.messages == [.acknowledge([10, 10])])
        #expect(effects.sends[0].after == bench.effects.lastTicket)
    }

    @Test("after a restart an undecided branch is in doubt: it holds its locks and asks")
    func inDoubt() throws {
        bench.receive(CommitBench.begin(10, Self.post(0, -10)))
        let again = try bench.restarted()
        #expect(again.balance(0) == 1_000)
        #expect(again.receive(CommitBench.begin(11, Self.post(0, -1))).votes == [.no(.lockConflict)])
        again.now += .seconds(1)
        #expect(again.step(.timer(.tick)).messages == [.inquire(id: 10)])
        again.receive(.commit(id: 10))
        #expect(again.balance(0) == 990)
        again.step(.timer(.acknowledgement))
        #expect(try again.restarted(incarnation: 3).balance(0) == 990)
    }

    @Test("a checkpoint keeps balances, decisions and prepared branches, and empties the log")
    func checkpoint() throws {
        let bench = try Self.open(options: VariantOptions([("checkpoint", "10")]))
        bench.receive(CommitBench.begin(10, Self.post(27, -7)))
        for id in UInt64(11)...40 { bench.commit(id, Self.post(0, -1)) }
        bench.step(.timer(.acknowledgement))
        #expect(bench.snapshot != nil)
        #expect(bench.log.count < 10)
        let again = try bench.restarted()
        #expect(again.balance(0) == 970)
        #expect(again.shard.decided[0].outcome(of: TransactionID(40)) == true)
        again.receive(.commit(id: 10))
        #expect(again.balance(27) == 993)
    }

    @Test("records that a checkpoint contains are not redone on top of it")
    func undiscarded() throws {
        let bench = try Self.open(options: VariantOptions([("checkpoint", "10")]))
        bench.receive(CommitBench.begin(10, Self.post(27, -7)))
        for id in UInt64(11)...14 { bench.commit(id, Self.post(0, -1)) }
        bench.step(.timer(.acknowledgement))
        let mark = try #require(bench.snapshot?.mark)
        #expect(bench.undiscarded.contains { $0.index <= mark.index })
        let recovery = Recovery(incarnation: 2, seed: 1, snapshot: bench.snapshot, log: bench.undiscarded)
        let again = try CommitBench(1, recovery: recovery)
        #expect(again.shard.branches.filter { $0.state == .prepared }.count == 1)
        again.receive(.commit(id: 10))
        #expect(again.shard.branches.allSatisfy { $0.state == .free })
        #expect(again.balance(0) == 996)
    }

    @Test("readers and waiters of a silent coordinator are removed, but prepared branches stay")
    func lettingGo() throws {
        bench.receive(CommitBench.begin(10, Self.post(0, -10)))
        bench.receive(CommitBench.begin(9, Self.post(0, -1)))
        bench.now += .seconds(60)
        bench.step(.timer(.tick))
        #expect(bench.shard.waiting.isEmpty)
        #expect(bench.shard.branchCount == 1)
        #expect(bench.receive(CommitBench.begin(12, Self.post(0, -1))).votes == [.no(.lockConflict)])
    }

    @Test("an unreadable log halts the node")
    func unreadable() throws {
        let record = LogRecord(index: LogIndex(1), tag: 1, kind: 1, payload: Bytes([9]))
        let bench = try CommitBench(1, recovery: Recovery(incarnation: 2, seed: 1, log: [record]))
        let isHalted = bench.effects.list.contains { if case .halt = $0 { true } else { false } }
        #expect(isHalted)
    }
}

private struct Failure: Error {}

@Suite("Sharding")
struct ShardingTests {
    @Test("the local indices at all participants cover exactly the range of accounts", arguments: 1...8)
    func places(participants: Int) {
        let sharding = Sharding(participants: participants)
        for first in UInt32(0)..<12 {
            for count in UInt32(0)..<12 {
                for participant in 0..<participants {
                    let expected = (first..<first + count).filter { sharding.participant(of: $0) == participant }
                        .map { sharding.place(of: $0) }
                    let places = sharding.places(first: first, count: count, at: participant)
                    #expect(Array(places) == expected)
                }
            }
        }
    }
}
