import ProtocolKit
import Testing

@testable import Consensus

@Suite("Raft elections")
struct RaftElectionTests {
    @Test("a server votes once per term and persists the vote before sending it")
    func oneVote() throws {
        var follower = SteppedServer()
        follower.receive(.voteRequest(1), from: 1)
        #expect(follower.vote(to: 1)?.isGranted == true)
        #expect(try #require(follower.sent(to: 1).first).after == follower.effects.lastTicket)
        #expect(
            try RaftHardState(decoding: #require(follower.hardStates.last))
                == RaftHardState(term: Term(1), vote: NodeID(1)))
        follower.receive(.voteRequest(1), from: 2)
        #expect(follower.vote(to: 2)?.isGranted == false)
        follower.receive(.voteRequest(1), from: 1)
        #expect(follower.vote(to: 1)?.isGranted == true)
    }

    @Test("a restarted server remembers its vote")
    func votePersists() {
        var follower = SteppedServer(term: 4, vote: 2, incarnation: 2)
        follower.wait(SteppedServer.election)
        follower.receive(.voteRequest(4), from: 1)
        #expect(follower.vote(to: 1)?.isGranted == false)
        follower.receive(.voteRequest(4), from: 2)
        #expect(follower.vote(to: 2)?.isGranted == true)
    }

    @Test(
        "a vote goes only to a log that is at least as up to date",
        arguments: [(3, 2, false), (2, 3, false), (3, 3, true), (1, 4, true), (4, 3, true)])
    func upToDate(last: UInt64, lastTerm: UInt64, isGranted: Bool) {
        var follower = SteppedServer(term: 4, log: [1, 1, 3])
        follower.receive(.voteRequest(5, last: last, of: lastTerm), from: 1)
        #expect(follower.vote(to: 1)?.isGranted == isGranted)
        #expect(follower.node.currentTerm == Term(5))
    }

    @Test("vote requests are ignored for an election timeout after leader contact or a restart")
    func stickiness() {
        var follower = SteppedServer()
        follower.receive(.appendEntries(AppendEntries(term: 1, after: 0, of: 0, [])), from: 1)
        follower.wait(SteppedServer.election - 1)
        for pre in [true, false] {
            follower.receive(.voteRequest(9, pre: pre), from: 2)
            #expect(follower.vote(to: 2) == nil)
            #expect(follower.node.currentTerm == Term(1))
        }
        follower.wait(1)
        follower.receive(.voteRequest(9), from: 2)
        #expect(follower.vote(to: 2)?.isGranted == true)

        var restarted = SteppedServer(term: 1, incarnation: 2)
        restarted.wait(SteppedServer.election - 1)
        restarted.receive(.voteRequest(2), from: 2)
        #expect(restarted.vote(to: 2) == nil)
        restarted.wait(1)
        restarted.receive(.voteRequest(2), from: 2)
        #expect(restarted.vote(to: 2)?.isGranted == true)
    }

    @Test("a pre-vote changes neither the candidate's nor the voter's durable state")
    func preVote() {
        var candidate = SteppedServer(term: 3)
        candidate.timeOut()
        #expect(candidate.node.role == .preCandidate)
        #expect(candidate.node.currentTerm == Term(3))
        #expect(candidate.hardStates.isEmpty)

        var voter = SteppedServer(term: 3)
        voter.receive(.voteRequest(4, pre: true), from: 1)
        #expect(voter.vote(to: 1) == VoteResponse(term: Term(4), isGranted: true, isPreVote: true))
        #expect(voter.node.currentTerm == Term(3))
        #expect(voter.hardStates.isEmpty)
        voter.receive(.voteRequest(3, pre: true), from: 1)
        #expect(voter.vote(to: 1) == VoteResponse(term: Term(3), isGranted: false, isPreVote: true))
    }

    @Test("a candidate's own vote counts once it is durable")
    func ownVote() {
        var single = SteppedServer(of: 1)
        single.timeOut()
        #expect(single.node.role == .candidate)
        single.persist()
        #expect(single.node.role == .leader)
        #expect(single.node.replica.commitIndex == .zero)
        single.persist()
        #expect(single.node.replica.commitIndex == LogIndex(1))
    }

    @Test("a leader that loses its quorum for an election timeout steps down and refuses its reads")
    func checkQuorum() {
        var leader = SteppedServer.established()
        leader.request(.get(key: "k"))
        leader.wait(SteppedServer.election - 1)
        leader.pass(.timer(RaftTimer.heartbeat))
        #expect(leader.node.role == .leader)
        leader.wait(1)
        leader.pass(.timer(RaftTimer.heartbeat))
        #expect(leader.node.role == .follower)
        #expect(leader.replies == [.refused(.noLeader)])
    }

    @Test("a higher term in any answer deposes a leader")
    func deposed() {
        var leader = SteppedServer()
        leader.elect()
        leader.receive(
            .appendResponse(AppendResponse(term: Term(9), round: 0, outcome: .matched(.zero))), from: 2)
        #expect(leader.node.role == .follower)
        #expect(leader.node.currentTerm == Term(9))
        #expect(leader.hardStates.count == 1)
    }

    @Test("election timeouts are drawn between one and two times the shortest, differently for each seed")
    func timeouts() {
        var drawn: Set<UInt64> = []
        for seed in 0..<50 {
            var server = Server(id: NodeID(0), members: [NodeID(0), NodeID(1), NodeID(2)])
            var effects = Effects<Server>()
            server.step(
                .start(Recovery(incarnation: 1, seed: UInt64(seed))), at: Now(monotonic: 0, wall: 0), effects: &effects)
            #expect((SteppedServer.election..<2 * SteppedServer.election).contains(server.election.timeout))
            drawn.insert(server.election.timeout)
        }
        #expect(drawn.count > 40)
    }
}
