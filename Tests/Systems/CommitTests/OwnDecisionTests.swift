import ProtocolKit
import Testing

@testable import Commit

/// A crash undoes a participant's own decision until its record is durable.
@Suite("A participant that decides by itself")
struct OwnDecisionTests {
    private static let everything = Work.pay(Payment(from: 0, to: 3, amount: 1_000))

    private static func assignment(_ number: UInt64, _ work: Work) -> Assignment {
        Assignment(
            id: TransactionID(number), age: TransactionID(number), oldest: TransactionID(1), participants: NodeSet(0),
            deciders: NodeSet(0), work: work)
    }

    @Test("in three-phase commit, no message depends on a termination before its record is durable")
    func termination() throws {
        let settings = try ThreePhaseCommitSystem(options: VariantOptions(), mutation: nil).settings
        var node = ThreePhaseCommit(id: NodeID(1), members: 4, settings: settings)
        var effects = Effects<ThreePhaseCommit>()
        var now = UInt64.seconds(1)
        /// Returns the tickets that the step's messages wait for.
        @discardableResult func step(_ input: Input<ThreePhaseCommit>) -> [Ticket] {
            effects.removeAll()
            node.step(input, at: Now(monotonic: now, wall: now), effects: &effects)
            return effects.list.compactMap { if case .send(_, _, let ticket) = $0 { ticket } else { nil } }
        }
        @discardableResult func receive(_ message: ThreePhaseMessage) -> [Ticket] {
            step(.message(message, from: NodeID(0)))
        }
        step(.start(Recovery(incarnation: 1, seed: 1)))
        receive(.prepare(Self.assignment(1, .open(first: 0, count: 30, balance: 1_000))))
        receive(.commit(id: 1))
        receive(.prepare(Self.assignment(2, Self.everything)))
        step(.persisted(through: effects.lastTicket))
        receive(.preCommit(id: 2))
        for _ in 0..<3 {
            now += .seconds(10)
            step(.timer(.tick))
        }
        try #require(node.roles.participant.shard.outcome(of: TransactionID(2)) == true)
        #expect(node.roles.participant.shard.decidedNow.isEmpty, "the decision doesn't count yet")
        let record = effects.lastTicket
        #expect(receive(.read(.read(Self.assignment(3, .read(first: 0, count: 1))))) == [record], "a balance")
        #expect(receive(.prepare(Self.assignment(4, Self.everything))) == [record], "a refusal for lack of funds")
    }

    @Test(
        "no message depends on a commit in one phase or by hand before its record is durable", arguments: [false, true])
    func twoPhase(isByHand: Bool) throws {
        let bench = try ParticipantTests.open()
        if isByHand {
            bench.receive(CommitBench.begin(10, Self.everything))
            bench.ask(.resolve(transaction: 10, commits: true))
        } else {
            bench.receive(CommitBench.begin(10, Self.everything, participants: NodeSet(0), deciders: []))
        }
        let record = bench.effects.lastTicket
        let read = bench.receive(CommitBench.begin(11, .read(first: 0, count: 1), participants: NodeSet(0)))
        #expect(read.sends.map(\.after) == [record])
        let refusal = bench.receive(CommitBench.begin(12, Self.everything))
        #expect(refusal.votes == [.no(.insufficientFunds)] && refusal.sends.map(\.after) == [record])
    }
}
