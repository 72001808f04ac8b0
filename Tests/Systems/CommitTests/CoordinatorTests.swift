import ProtocolKit
import Testing

@testable import Banking
@testable import Commit

@Suite("Coordinator, step by step")
struct CoordinatorTests {
    private let bench: CommitBench

    init() throws { bench = try CommitBench(0) }

    static let first = UInt64(1) << 40 | 1
    static let transfer = BankOperation.transfer(id: 7, from: 0, to: 1, amount: 10)

    @Test("if all vote yes, the commit record is forced before the client and the participants are notified")
    func commits() throws {
        let begun = bench.ask(Self.transfer)
        #expect(begun.sends.map(\.to) == [1, 2])
        #expect(begun.kinds.isEmpty)
        #expect(bench.receive(CommitBench.yes(Self.first), from: 1).isEmpty)
        let decided = bench.receive(CommitBench.yes(Self.first), from: 2)
        #expect(decided.kinds == [.commit])
        #expect(decided.replies.map(\.response) == [.result(.committed)])
        #expect(decided.replies[0].after == bench.effects.lastTicket)
        #expect(decided.messages == [.commit(id: Self.first), .commit(id: Self.first)])
        #expect(decided.sends.allSatisfy { $0.after == bench.effects.lastTicket })
    }

    @Test("a duplicate vote counts once")
    func oneVoteEach() throws {
        bench.ask(Self.transfer)
        bench.receive(CommitBench.yes(Self.first), from: 1)
        #expect(bench.receive(CommitBench.yes(Self.first), from: 1).kinds.isEmpty)
        #expect(bench.receive(CommitBench.yes(Self.first), from: 3).kinds.isEmpty, "a stranger's vote")
    }

    @Test("a no vote aborts without a log record, and only the other participants are notified")
    func aborts() throws {
        bench.ask(Self.transfer)
        bench.receive(CommitBench.yes(Self.first), from: 2)
        let effects = bench.receive(CommitBench.no(Self.first, .insufficientFunds), from: 1)
        #expect(effects.kinds.isEmpty)
        #expect(effects.sends.map(\.to) == [2])
        #expect(effects.messages == [.abort(id: Self.first)])
        #expect(effects.replies.map(\.response) == [.result(.aborted(.insufficientFunds))])
        #expect(bench.table.count == 0)
        #expect(bench.log.isEmpty)
    }

    @Test("a missing vote aborts the transaction after the timeout")
    func timesOut() throws {
        bench.ask(Self.transfer)
        bench.receive(CommitBench.yes(Self.first), from: 1)
        bench.now += .milliseconds(999)
        #expect(bench.step(.timer(.tick)).replies.isEmpty)
        bench.now += .milliseconds(1)
        let effects = bench.step(.timer(.tick))
        #expect(effects.replies.map(\.response) == [.result(.aborted(.unavailable))])
        #expect(effects.messages == [.abort(id: Self.first), .abort(id: Self.first)])
    }

    @Test("when many transactions time out at once, the later ones are still resent")
    func manyTimeouts() throws {
        for number in UInt64(0)..<1_100 { bench.ask(Self.transfer, number) }
        bench.now += .milliseconds(700)
        for number in UInt64(1_100)..<1_110 { bench.ask(Self.transfer, number) }
        bench.now += .milliseconds(300)
        let effects = bench.step(.timer(.tick))
        #expect(effects.replies.count == 1_100)
        let prepared = effects.messages.count { if case .prepare = $0 { true } else { false } }
        #expect(prepared == 20)
        #expect(bench.table.count == 10)
    }

    @Test("an unknown transaction counts as aborted, and a question about an undecided one gets no answer")
    func presumedAbort() throws {
        #expect(bench.receive(.inquire(id: 5), from: 1).messages == [.abort(id: 5)])
        bench.ask(Self.transfer)
        #expect(bench.receive(.inquire(id: Self.first), from: 1).isEmpty)
        bench.voteYes(Self.first)
        let answer = bench.receive(.inquire(id: Self.first), from: 1)
        #expect(answer.messages == [.commit(id: Self.first)])
        #expect(answer.sends[0].after == bench.effects.lastTicket, "not before the record is durable")
    }

    @Test("a fully acknowledged transaction is forgotten, and its end is logged with the next commit")
    func ends() throws {
        bench.ask(Self.transfer)
        bench.voteYes(Self.first)
        #expect(bench.receive(.acknowledge([Self.first]), from: 1).kinds.isEmpty)
        #expect(bench.receive(.acknowledge([Self.first]), from: 2).kinds.isEmpty, "not forced")
        #expect(bench.table.count == 0)
        #expect(try bench.restarted().table.count == 1, "sent again, which does no harm")
        bench.ask(Self.transfer, 1)
        bench.receive(CommitBench.yes(Self.first + 1), from: 1)
        #expect(bench.receive(CommitBench.yes(Self.first + 1), from: 2).kinds == [.end, .commit])
        #expect(try bench.restarted().table.count == 1)
    }

    @Test("an unacknowledged commit is resent, even after a restart")
    func sendsAgain() throws {
        bench.ask(Self.transfer)
        bench.voteYes(Self.first)
        bench.receive(.acknowledge([Self.first]), from: 1)
        bench.now += .milliseconds(250)
        let again = bench.step(.timer(.tick))
        #expect(again.sends.map(\.to) == [2])
        let restarted = try bench.restarted()
        restarted.now += .milliseconds(250)
        let sends = restarted.step(.timer(.tick)).sends
        #expect(sends.map(\.to) == [1, 2], "acknowledgements aren't recorded")
        #expect(restarted.receive(.inquire(id: Self.first), from: 2).messages == [.commit(id: Self.first)])
    }

    @Test("a lock conflict causes a retry under a new number, and an abort once retries run out")
    func retries() throws {
        let bench = try CommitBench(0, options: VariantOptions([("retries", "1")]))
        bench.ask(Self.transfer)
        let rest = bench.receive(CommitBench.no(Self.first, .lockConflict), from: 1)
        #expect(rest.replies.isEmpty)
        bench.now += .milliseconds(2)
        let again = bench.step(.timer(.retry))
        guard case .prepare(let begin)? = again.messages.first else { throw Failure() }
        #expect(begin.id.rawValue == Self.first + 1 && begin.age.rawValue == Self.first)
        let given = bench.receive(CommitBench.no(Self.first + 1, .lockConflict), from: 1)
        #expect(given.replies.map(\.response) == [.result(.aborted(.lockConflict))])
    }

    @Test("an audit answers after every participant's read-only vote")
    func audits() throws {
        #expect(bench.ask(.audit).sends.map(\.to) == [1, 2, 3])
        for node in UInt32(1)...3 {
            bench.receive(
                .read(.values(id: Self.first, stamp: UInt64(node) * 10, values: [Int64(node)])), from: node)
        }
        #expect(
            bench.effects.list.sends.map(\.message) == [10, 20, 30].map { .read(.prepare(id: Self.first, stamp: $0)) })
        let vote = TwoPhaseMessage.read(.readOnly(id: Self.first))
        #expect(bench.receive(vote, from: 1).replies.isEmpty)
        #expect(bench.receive(vote, from: 2).replies.isEmpty)
        let effects = bench.receive(vote, from: 3)
        #expect(effects.replies.map(\.response) == [.result(.values([1, 2, 3]))])
        #expect(bench.log.isEmpty)
    }

    @Test("a range of balances is put together in account order")
    func ranges() throws {
        bench.ask(.balances(first: 2, count: 4))
        for (node, values) in [(UInt32(1), [Int64(103)]), (2, [104]), (3, [102, 105])] {
            bench.receive(.read(.values(id: Self.first, stamp: 1, values: values)), from: node)
        }
        for node in UInt32(1)...3 { bench.receive(.read(.readOnly(id: Self.first)), from: node) }
        #expect(bench.effects.list.replies.map(\.response) == [.result(.values([102, 103, 104, 105]))])
    }

    @Test("a transfer to the same account is rejected, and a participant redirects clients to the coordinator")
    func refuses() throws {
        let same = bench.ask(.transfer(id: 1, from: 3, to: 3, amount: 1))
        #expect(same.replies.map(\.response) == [.refused(.rejected("the accounts are the same"))])
        let participant = try CommitBench(2)
        #expect(participant.ask(.audit).replies.map(\.response) == [.refused(.redirect(NodeID(0)))])
    }

    @Test("a checkpoint keeps the commits that aren't acknowledged by all, and nothing else")
    func checkpoint() throws {
        let bench = try CommitBench(0, options: VariantOptions([("checkpoint", "10")]))
        for number in UInt64(0)..<20 {
            bench.ask(Self.transfer, number)
            let id = Self.first + number
            bench.voteYes(id)
            if number > 0 {
                bench.receive(.acknowledge([id]), from: 1)
                bench.receive(.acknowledge([id]), from: 2)
            }
        }
        #expect(bench.snapshot != nil)
        #expect(bench.log.count < 10)
        // The first, and the last, whose end waits for the next commit.
        #expect(try bench.restarted().table.count == 2)
        let recovery = Recovery(incarnation: 2, seed: 1, snapshot: bench.snapshot, log: bench.undiscarded)
        #expect(try CommitBench(0, recovery: recovery).table.count == 2, "the checkpoint's transactions aren't redone")
    }

    /// Commits a transfer between two nodes, and has `acknowledging` of them acknowledge it.
    private func commit(_ bench: CommitBench, _ number: UInt64, _ nodes: [UInt32], acknowledging: [UInt32]) {
        let begun = bench.ask(.transfer(id: number, from: nodes[0] - 1, to: nodes[1] - 1, amount: 1), number)
        guard case .prepare(let begin)? = begun.messages.first else {
            Issue.record("transaction \(number) isn't begun: \(begun)")
            return
        }
        #expect(begin.oldest == begin.id, "nothing older is undecided")
        for node in nodes { bench.receive(CommitBench.yes(begin.id.rawValue), from: node) }
        #expect(bench.effects.list.replies.map(\.response) == [.result(.committed)])
        for node in acknowledging { bench.receive(.acknowledge([begin.id.rawValue]), from: node) }
    }

    @Test("a participant that stays down stops only transactions that need it, and learns all outcomes when it returns")
    func absence() throws {
        var bench = try CommitBench(0, options: VariantOptions([("checkpoint", "50")])) { $0.bank.spanLimit = 100 }
        for number in UInt64(0)..<10 { commit(bench, number, [1, 2], acknowledging: [1]) }
        bench.step(.linkDown(NodeID(2)))
        bench.now += .milliseconds(250)
        let refused = bench.ask(Self.transfer, 10)
        #expect(refused.replies.map(\.response) == [.result(.aborted(.unavailable))])
        #expect(refused.messages.isEmpty, "nothing is locked for it")
        for number in UInt64(11)..<1_011 { commit(bench, number, [1, 3], acknowledging: [1, 3]) }
        #expect(bench.table.count == 10)
        #expect(bench.table.transactions.count < 20)
        #expect(bench.log.count < 50)
        let outcomes = (0..<10).map { TwoPhaseMessage.commit(id: Self.first + $0) }
        #expect(bench.step(.linkUp(NodeID(2))).sends.filter { $0.to == 2 }.map(\.message) == outcomes)
        bench = try bench.restarted()
        #expect(bench.receive(.inquire(id: Self.first + 3), from: 2).messages == [outcomes[3]])
        #expect(bench.receive(.inquire(id: Self.first + 10), from: 2).messages == [.abort(id: Self.first + 10)])
        bench.receive(.acknowledge((0..<10).map { Self.first + $0 }), from: 2)
        #expect(bench.table.transactions.allSatisfy { !$0.unacknowledged.contains(1) || $0.state == .free })
        #expect(bench.ask(Self.transfer, 11).sends.map(\.to) == [1, 2])
    }

    @Test("a connected but silent participant is probed by an occasional transaction")
    func silence() throws {
        bench.ask(Self.transfer)
        bench.now += .milliseconds(10)
        bench.receive(CommitBench.yes(Self.first), from: 1)
        bench.now += .milliseconds(990)
        #expect(bench.step(.timer(.tick)).replies.count == 1)
        #expect(bench.ask(Self.transfer, 1).sends.map(\.to) == [1, 2])
        #expect(bench.ask(Self.transfer, 2).replies.map(\.response) == [.result(.aborted(.unavailable))])
        #expect(bench.ask(.transfer(id: 3, from: 0, to: 2, amount: 1), 3).sends.map(\.to) == [1, 3])
        bench.receive(CommitBench.yes(Self.first + 1), from: 2)
        #expect(bench.ask(Self.transfer, 4).sends.map(\.to) == [1, 2])
    }

    @Test("a full coordinator takes transactions again once the oldest ones have ended")
    func full() throws {
        let bench = try CommitBench(0) { $0.bank.spanLimit = 3 }
        for number in UInt64(0)..<3 { bench.ask(Self.transfer, number) }
        #expect(bench.ask(Self.transfer, 3).replies.map(\.response) == [.refused(.overloaded)])
        bench.now += .milliseconds(1_000)
        #expect(bench.step(.timer(.tick)).replies.count == 3)
        #expect(bench.ask(Self.transfer, 4).sends.map(\.to) == [1, 2])
    }

    @Test("a participant that leaves too many commits unacknowledged gets no new transactions")
    func arrears() throws {
        let bench = try CommitBench(0) { $0.bank.unacknowledgedLimit = 5 }
        for number in UInt64(0)..<5 { commit(bench, number, [1, 2], acknowledging: [1]) }
        #expect(bench.ask(Self.transfer, 5).replies.map(\.response) == [.result(.aborted(.unavailable))])
        commit(bench, 6, [1, 3], acknowledging: [1, 3])
        bench.receive(.acknowledge([Self.first]), from: 2)
        #expect(bench.ask(Self.transfer, 7).sends.map(\.to) == [1, 2])
    }

    @Test("a PREPARE without an answer is sent again, at once when the link comes back")
    func preparesAgain() throws {
        bench.ask(Self.transfer)
        bench.receive(CommitBench.yes(Self.first), from: 1)
        #expect(bench.step(.linkUp(NodeID(1))).isEmpty)
        #expect(bench.step(.linkUp(NodeID(2))).sends.map(\.to) == [2])
        bench.now += .milliseconds(250)
        #expect(bench.step(.timer(.tick)).sends.map(\.to) == [2])
    }
}

private struct Failure: Error {}
