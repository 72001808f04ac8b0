import ByteCoding
import ProtocolKit
import Testing

@testable import Consensus

@Suite("A Paxos acceptor")
struct PaxosAcceptorTests {
    @Test("an acceptor promises the highest ballot that it has heard of, once that is durable, and refuses lower ones")
    func promises() throws {
        var acceptor = Stepped(1)
        acceptor.receive(.prepare(1, Ballot(2, 0)), from: 0)
        let (message, ticket) = try #require(acceptor.sent(to: 0).first)
        #expect(message == .promise(1, Ballot(2, 0)))
        #expect(ticket > .none && ticket == acceptor.effects.lastTicket)
        acceptor.receive(.prepare(1, Ballot(1, 2)), from: 2)
        #expect(acceptor.said(to: 2) == .preempted(1, Ballot(2, 0)))
        #expect(acceptor.sent(to: 2).first?.after == ticket, "the promise that it speaks of isn't durable yet")
        acceptor.receive(.prepare(1, Ballot(3, 2)), from: 2)
        #expect(acceptor.said(to: 2) == .promise(1, Ballot(3, 2)))
    }

    @Test("an acceptor accepts only at or above its promised ballot")
    func accepts() throws {
        var acceptor = Stepped(1)
        acceptor.receive(.prepare(1, Ballot(3, 2)), from: 2)
        acceptor.persist()
        acceptor.receive(.accept(.decree(1, by: 0), Ballot(2, 0)), from: 0)
        #expect(acceptor.said(to: 0) == .preempted(1, Ballot(3, 2)))
        #expect(acceptor.node.replica.log.lastIndex == .zero)
        acceptor.receive(.accept(.decree(1, by: 2), Ballot(3, 2)), from: 2)
        let (message, ticket) = try #require(acceptor.sent(to: 2).first)
        #expect(message == .accepted(1, Ballot(3, 2)))
        #expect(ticket == acceptor.effects.lastTicket, "an acceptance is durable before it is sent")
        acceptor.receive(.accept(.decree(1, by: 0), Ballot(4, 0)), from: 0)
        #expect(acceptor.said(to: 0) == .accepted(1, Ballot(4, 0)))
    }

    @Test("an acceptor answers a duplicate without writing it again")
    func repeated() {
        var acceptor = Stepped(1)
        acceptor.receive(.accept(.decree(1, by: 0), Ballot(2, 0)), from: 0)
        #expect(!acceptor.appended.isEmpty)
        acceptor.receive(.accept(.decree(1, by: 0), Ballot(2, 0)), from: 0)
        #expect(acceptor.appended.isEmpty)
        #expect(acceptor.said(to: 0) == .accepted(1, Ballot(2, 0)))
        acceptor.receive(.prepare(1, Ballot(2, 0)), from: 0)
        #expect(acceptor.appended.isEmpty)
    }

    @Test("an acceptor reports its highest-ballot value to a later proposer")
    func tells() {
        var acceptor = Stepped(1)
        acceptor.receive(.accept(.decree(1, by: 0), Ballot(2, 0)), from: 0)
        acceptor.receive(.accept(.decree(1, by: 2), Ballot(3, 2)), from: 2)
        acceptor.receive(.prepare(1, Ballot(4, 0)), from: 0)
        #expect(
            acceptor.said(to: 0)
                == .promise(1, Ballot(4, 0), PValue(ballot: Ballot(3, 2), record: .decree(1, by: 2))))
    }

    @Test("an acceptor keeps each slot's durable promises and acceptances after a crash")
    func remembers() {
        var acceptor = Stepped(1)
        acceptor.receive(.accept(.decree(2, by: 0), Ballot(2, 0)), from: 0)
        acceptor.receive(.prepare(1, Ballot(7, 2)), from: 2)
        acceptor.persist()
        acceptor.receive(.accept(.decree(3, by: 0), Ballot(2, 0)), from: 0)
        acceptor = acceptor.restarted()
        acceptor.receive(.prepare(1, Ballot(6, 0)), from: 0)
        #expect(acceptor.said(to: 0) == .preempted(1, Ballot(7, 2)))
        acceptor.receive(.prepare(2, Ballot(3, 2)), from: 2)
        #expect(
            acceptor.said(to: 2) == .promise(2, Ballot(3, 2), PValue(ballot: Ballot(2, 0), record: .decree(2, by: 0))))
        acceptor.receive(.prepare(3, Ballot(3, 2)), from: 2)
        #expect(acceptor.said(to: 2) == .promise(3, Ballot(3, 2)), "that acceptance wasn't durable, nor was it sent")
    }

    @Test("an acceptor that lost its disk acts only as a learner, even after further restarts")
    func replaced() {
        var acceptor = Stepped(1)
        acceptor.receive(.prepare(1, Ballot(7, 2)), from: 2)
        acceptor.persist()
        acceptor = acceptor.restarted(losingDisk: true)
        acceptor.persist()
        for _ in 0..<2 {
            #expect(acceptor.node.status.role == "learner")
            acceptor.receive(.prepare(1, Ballot(6, 0)), from: 0)
            #expect(acceptor.sent(to: 0).isEmpty)
            acceptor.receive(.accept(.decree(1, by: 0), Ballot(6, 0)), from: 0)
            #expect(acceptor.sent(to: 0).isEmpty)
            acceptor = acceptor.restarted()
        }
        let value = PValue(ballot: Ballot(6, 0), record: .decree(1, by: 0))
        acceptor.receive(.decisions(after: .zero, .init(1, Ballot(6, 0)), [value]), from: 0)
        #expect(acceptor.node.replica.lastApplied == LogIndex(1))
    }

    @Test("an acceptor answers a proposal for a decided slot with the decision")
    func decidedSlot() {
        var acceptor = Stepped(1)
        acceptor.receive(.accept(.decree(1, by: 0), Ballot(2, 0)), from: 0)
        acceptor.receive(.notice(.init(1, Ballot(2, 0))), from: 0)
        acceptor.receive(.prepare(1, Ballot(9, 2)), from: 2)
        let value = PValue(ballot: Ballot(2, 0), record: .decree(1, by: 0))
        #expect(
            acceptor.said(to: 2)
                == .decisions(after: .zero, .init(1, Ballot(2, 0)), [value]))
    }

    @Test("an acceptor ignores slots out of reach, unknown nodes, and ballots of other proposers")
    func passesOver() {
        var acceptor = Stepped(1)
        acceptor.receive(.prepare(1 + PaxosLimits.reach, Ballot(1, 0)), from: 0)
        acceptor.receive(.prepare(1, Ballot(1, 9)), from: 9)
        acceptor.receive(.accept(.decree(1, by: 2), Ballot(1, 2)), from: 0)
        #expect(acceptor.outbox.isEmpty)
        #expect(acceptor.disk.written.log.isEmpty)
    }
}
