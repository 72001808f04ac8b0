import ByteCoding
import ProtocolKit
import Testing

@testable import Commit

@Suite("Lost answers and transactions in doubt")
struct DoubtTests {
    private let bench: CommitBench

    init() throws { bench = try ParticipantTests.open() }

    /// A transfer of account 0 at participant 0.
    private static func pay(_ id: UInt64, from: UInt32 = 0) -> Work {
        .pay(Payment(from: from, to: 1, amount: 10, id: id))
    }

    /// The participant's answer to a question about a transfer of account 0.
    private func standing(_ transfer: UInt64, _ bench: CommitBench, question: UInt64) -> TransferMemory.Standing? {
        let find = Work.find(transfer: transfer, payer: 0)
        let effects = bench.receive(CommitBench.begin(question, find, participants: NodeSet(0), deciders: []))
        guard case .values(question, _, let values)? = effects.readings.first else { return nil }
        #expect(effects.sends[0].after == bench.effects.lastTicket, "the answer is durable")
        return values.first.flatMap(TransferMemory.Standing.init)
    }

    // MARK: Lost answers

    @Test("a transfer is pending, then committed, after a restart too")
    func committed() throws {
        let bench = try ParticipantTests.open(options: VariantOptions([("checkpoint", "10")]))
        bench.receive(CommitBench.begin(20, Self.pay(7)))
        #expect(standing(7, bench, question: 21) == .pending)
        bench.receive(.commit(id: 20))
        #expect(standing(7, bench, question: 22) == .committed)
        #expect(standing(7, try bench.restarted(), question: 23) == .committed)
        for id in UInt64(30)..<50 { bench.commit(id, Self.pay(0, from: 3)) }
        #expect(bench.snapshot != nil)
        #expect(standing(7, try bench.restarted(), question: 60) == .committed, "from a checkpoint")
    }

    @Test("a queried transfer that hasn't arrived yet is cancelled, and refused when it arrives")
    func givenUp() throws {
        #expect(standing(7, bench, question: 20) == .givenUp)
        let again = try bench.restarted()
        for bench in [bench, again] {
            #expect(bench.receive(CommitBench.begin(21, Self.pay(7))).votes == [.no(.duplicate)])
            #expect(bench.receive(CommitBench.begin(22, Self.pay(8))).votes == [.yes])
        }
    }

    @Test("a queried transfer that is waiting for locks is cancelled")
    func givenUpWhileWaiting() throws {
        bench.receive(CommitBench.begin(30, Self.pay(6)))
        #expect(bench.receive(CommitBench.begin(20, Self.pay(7))).votes.isEmpty, "it waits")
        #expect(standing(7, bench, question: 31) == .givenUp)
        #expect(bench.receive(.commit(id: 30)).votes == [.no(.duplicate)])
    }

    @Test("a second transfer with the same id is refused")
    func duplicate() throws {
        bench.commit(20, Self.pay(7))
        #expect(bench.receive(CommitBench.begin(21, Self.pay(7))).votes == [.no(.duplicate)])
        #expect(bench.balance(0) == 990)
    }

    @Test("a transfer that is too old to be remembered is refused as forgotten")
    func forgotten() throws {
        bench.commit(20, Self.pay(7))
        bench.commit(21, Self.pay(100))
        #expect(bench.receive(CommitBench.begin(22, Self.pay(7))).votes == [.no(.forgotten)])
        #expect(standing(7, bench, question: 23) == .forgotten)
    }

    @Test("the coordinator asks the payer's participant, and answers PENDING if it is unavailable")
    func coordinator() throws {
        let bench = try CommitBench(0)
        let asked = bench.ask(.outcome(transfer: 7, payer: 4))
        #expect(asked.sends.map(\.to) == [2])
        guard case .read(.read(let question))? = asked.messages.first else {
            Issue.record("no question: \(asked)")
            return
        }
        #expect(question.work == .find(transfer: 7, payer: 4))
        func answer(_ standing: TransferMemory.Standing) -> BankResponse? {
            let id = bench.table.oldestKept.rawValue
            let values = ReadMessage.values(id: id, stamp: 1, values: [standing.rawValue])
            let response = bench.receive(.read(values), from: 2).replies.first?.response
            bench.ask(.outcome(transfer: 7, payer: 4))
            return response
        }
        #expect(answer(.committed) == .result(.committed))
        #expect(answer(.givenUp) == .result(.aborted(.notDone)))
        #expect(answer(.pending) == .pending)
        let reason = answer(.forgotten)?.rejection ?? ""
        #expect(reason.contains("newest 64"))
        bench.now += .seconds(1)
        #expect(bench.step(.timer(.tick)).replies.map(\.response) == [.pending], "it didn't answer in time")
        bench.step(.linkDown(NodeID(2)))
        bench.now += .seconds(1)
        #expect(bench.ask(.outcome(transfer: 7, payer: 4)).replies.map(\.response) == [.pending])
    }

    // MARK: Decisions by hand

    /// A participant with transaction 20 in doubt, decided by hand.
    private static func resolved(committed: Bool) throws -> CommitBench {
        let bench = try ParticipantTests.open()
        bench.receive(CommitBench.begin(20, pay(7)))
        let effects = bench.ask(.resolve(transaction: 20, commits: committed))
        #expect(effects.kinds == [committed ? .commitByHand : .abortByHand])
        #expect(effects.replies.map(\.response) == [.result(committed ? .committed : .aborted(.byHand))])
        #expect(effects.replies[0].after == bench.effects.lastTicket)
        return bench
    }

    private static func list(_ bench: CommitBench) -> [DoubtfulTransaction] {
        guard case .doubts(let doubts)? = bench.ask(.inDoubt).replies.first?.response else { return [] }
        return doubts
    }

    @Test("a transaction in doubt is listed with its locked accounts")
    func listed() throws {
        #expect(Self.list(bench).isEmpty)
        bench.receive(CommitBench.begin(20, Self.pay(7, from: 3)))
        bench.now += .milliseconds(1_500)
        #expect(
            Self.list(bench) == [
                DoubtfulTransaction(
                    transaction: 20, standing: .inDoubt, coordinator: 0, milliseconds: 1_500,
                    command: "TRANSFER 7 3 1 10", accounts: [3])
            ])
    }

    @Test("a manual decision releases the locks, and the participant keeps inquiring", arguments: [true, false])
    func byHand(committed: Bool) throws {
        let bench = try Self.resolved(committed: committed)
        for bench in [bench, try bench.restarted()] {
            #expect(bench.balance(0) == (committed ? 990 : 1_000))
            #expect(Self.list(bench).map(\.standing) == [committed ? .committedByHand : .abortedByHand])
            #expect(bench.shard.outcome(of: TransactionID(20)) == nil, "it tells no other participant")
            #expect(bench.receive(CommitBench.begin(21, Self.pay(8))).votes == [.yes])
            bench.now += .seconds(1)
            #expect(bench.step(.timer(.tick)).messages.contains(.inquire(id: 20)))
            bench.receive(committed ? .commit(id: 20) : .abort(id: 20))
            #expect(Self.list(bench).map(\.transaction) == [21], "the outcome agrees")
        }
    }

    @Test(
        "a decision that contradicts the outcome stays on the list until an operator removes it",
        arguments: [true, false])
    func contradicted(committed: Bool) throws {
        let bench = try Self.resolved(committed: committed)
        let outcome = committed ? TwoPhaseMessage.abort(id: 20) : .commit(id: 20)
        let counted = bench.receive(outcome).contains { effect in
            if case .count(.contradictedByHand, 1) = effect { true } else { false }
        }
        #expect(counted)
        bench.receive(outcome)
        bench.step(.timer(.acknowledgement))
        let again = try bench.restarted()
        for bench in [bench, again] {
            #expect(Self.list(bench).map(\.standing) == [committed ? .wronglyCommitted : .wronglyAborted])
            #expect(bench.balance(0) == (committed ? 990 : 1_000))
            #expect(bench.shard.outcome(of: TransactionID(20)) == !committed)
        }
        #expect(again.ask(.forget(transaction: 20)).replies.map(\.response) == [.doubts([])])
        #expect(Self.list(try again.restarted(incarnation: 3)).isEmpty)
    }

    @Test("a checkpoint keeps decisions by hand")
    func checkpoint() throws {
        let bench = try ParticipantTests.open(options: VariantOptions([("checkpoint", "10")]))
        for id in UInt64(20)...21 { bench.receive(CommitBench.begin(id, Self.pay(id, from: id == 20 ? 0 : 6))) }
        for id in UInt64(20)...21 { bench.ask(.resolve(transaction: id, commits: true)) }
        bench.receive(.abort(id: 21))
        for id in UInt64(30)..<50 { bench.commit(id, Self.pay(id, from: 3)) }
        bench.step(.timer(.acknowledgement))
        #expect(bench.snapshot != nil)
        let again = try bench.restarted()
        #expect(Self.list(again).map(\.standing) == [.committedByHand, .wronglyCommitted])
        #expect(again.balance(0) == 990)
        #expect(again.receive(CommitBench.begin(60, Self.pay(60))).votes == [.yes], "its locks stay free")
    }

    @Test("a decision by hand about an unknown transaction is refused with a hint")
    func refused() throws {
        for request in [CommitRequest.resolve(transaction: 99, commits: true), .forget(transaction: 99)] {
            let reason = bench.ask(request).replies.first?.response.rejection ?? ""
            #expect(reason.contains("99") && reason.contains("INDOUBT"))
        }
        let coordinator = try CommitBench(0).ask(.inDoubt).replies.first?.response
        #expect(coordinator == .refused(.rejected("this node is a coordinator; ask the participant that is in doubt")))
    }

    // MARK: Wrong clusters

    @Test("a transaction that names a nonexistent participant is refused")
    func stranger() throws {
        for participants in [NodeSet(0).union(NodeSet(7)), NodeSet(1)] {
            let effects = bench.receive(CommitBench.begin(20, Self.pay(7), participants: participants))
            #expect(effects.votes == [.no(.noSuchAccount)])
        }
    }

    @Test("a coordinator doesn't start on the log of a larger cluster, nor on a participant's")
    func otherLog() throws {
        let larger = DecisionRecord(participants: NodeSet(0).union(NodeSet(7)))
        let records = [(RecordKind.commit, larger.encoded()), (.commitByHand, larger.encoded())]
        for (kind, payload) in records {
            let record = LogRecord(index: LogIndex(1), tag: 1 << 40 | 1, kind: kind.rawValue, payload: payload)
            let bench = try CommitBench(0, recovery: Recovery(incarnation: 2, seed: 1, log: [record]))
            let reasons = bench.startEffects.compactMap { if case .halt(let reason) = $0 { reason } else { nil } }
            #expect(reasons.count == 1 && reasons[0].hasPrefix("the log or checkpoint of node 0"), "\(reasons)")
        }
    }
}
