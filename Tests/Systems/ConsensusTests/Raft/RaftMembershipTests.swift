import ByteCoding
import ProtocolKit
import Replication
import Testing

@testable import Consensus

@Suite("Raft's membership")
struct RaftMembershipTests {
    /// A leader of voters 0, 1 and 2 among five nodes, with its no-op at index 1 committed.
    private func leader() -> SteppedServer {
        SteppedServer.established(of: 5, options: RaftOptions.with { $0.voters = 3 })
    }

    /// The same leader after entry 2 has added learner 3, which has caught up.
    private func leaderWithLearner() -> SteppedServer {
        var server = leader()
        server.ask(.addLearner(NodeID(3)))
        server.persist()
        server.match(2, from: 1)
        for _ in 0..<3 { server.heartbeat(answeredBy: [1, 2, 3], match: 2) }
        return server
    }

    private func voters(_ server: SteppedServer) -> [UInt32] {
        server.node.configurations.latest.voters.map(\.node.rawValue)
    }

    private func refusal(_ server: SteppedServer) -> String? {
        guard case .refused(.rejected(let reason))? = server.replies.first else { return nil }
        return reason
    }

    @Test("a non-member receives nothing, and a learner receives the log but doesn't count")
    func learner() {
        var leader = leader()
        #expect(leader.sent(to: 3).isEmpty)
        leader.ask(.addLearner(NodeID(3)))
        #expect(leader.appends(to: 3).count == 1)
        leader.persist()
        leader.match(2, from: 3)
        #expect(leader.node.replica.commitIndex == LogIndex(1))
        leader.match(2, from: 1)
        #expect(leader.node.replica.commitIndex == LogIndex(2))
        #expect(leader.replies == [.done])
        #expect(leader.node.configurations.latest.learners == [NodeID(3)])
    }

    @Test("a joint configuration commits only with both majorities")
    func joint() {
        var leader = leaderWithLearner()
        leader.ask(.setVoters([NodeID(0), NodeID(3)]))
        #expect(leader.node.configurations.latest.isJoint)
        leader.persist()
        // Servers 0 and 1 are a majority of the old voters but not of the new ones.
        leader.match(3, from: 1)
        #expect(leader.node.replica.commitIndex == LogIndex(2))
        leader.match(3, from: 3)
        #expect(leader.node.replica.commitIndex == LogIndex(3))
        #expect(!leader.node.configurations.latest.isJoint)
        #expect(voters(leader) == [0, 3])
        #expect(leader.replies.isEmpty, "the change isn't done before the new configuration is committed")
        leader.persist()
        leader.match(4, from: 3)
        #expect(leader.replies == [.done])
    }

    @Test("a removed server receives its removal and nothing afterwards")
    func departing() {
        var leader = leaderWithLearner()
        leader.ask(.remove(NodeID(2)))
        leader.persist()
        leader.match(3, from: 1)
        #expect(leader.appends(to: 2).contains { $0.entries.contains { $0.index == LogIndex(4) } })
        leader.persist()
        leader.match(4, from: 1)
        leader.match(4, from: 2)
        leader.heartbeat()
        #expect(leader.appends(to: 2).isEmpty)
        #expect(!leader.appends(to: 1).isEmpty)
    }

    @Test("a removed leader hands over once the new configuration is committed")
    func removedLeader() {
        var leader = leader()
        leader.ask(.remove(NodeID(0)))
        leader.persist()
        leader.match(2, from: 1)
        leader.match(2, from: 2)
        #expect(!leader.node.configurations.latest.isJoint)
        #expect(voters(leader) == [1, 2])
        leader.request(.put(key: "k", value: "v"))
        leader.persist()
        leader.match(3, from: 1)
        #expect(leader.node.replica.commitIndex == LogIndex(2), "its own copy doesn't count any more")
        leader.match(3, from: 2)
        #expect(leader.node.role == .follower)
        #expect(leader.sent(to: 1).contains { if case .timeoutNow = $0.message { true } else { false } })
        #expect(leader.disconnected == [ConnectionID(1)], "what becomes of the entry after it won't be known here")
        leader.timeOut(periods: 10)
        #expect(leader.node.role == .follower)
    }

    @Test("one change at a time, and none before an entry of the current term is committed")
    func oneAtATime() {
        var leader = SteppedServer(of: 5, options: RaftOptions.with { $0.voters = 3 })
        leader.elect()
        leader.ask(.addLearner(NodeID(3)))
        #expect(refusal(leader)?.contains("under way") == true)
        leader.match(1, from: 1)
        leader.ask(.addLearner(NodeID(3)))
        #expect(leader.replies.isEmpty)
        leader.ask(.addLearner(NodeID(4)), 1)
        #expect(refusal(leader)?.contains("under way") == true)
    }

    @Test(
        "an invalid change is rejected with a reason",
        arguments: [
            (RaftAdministration.addLearner(NodeID(9)), "there is no node 9"),
            (.addLearner(NodeID(1)), "node 1 is in the cluster already"),
            (.promote(NodeID(4)), "node 4 is not a learner"), (.remove(NodeID(4)), "node 4 is not in the cluster"),
            (.setVoters([NodeID(0), NodeID(4)]), "node 4 is neither a voter nor a learner"),
            (.transfer(NodeID(3)), "node 3 has no vote"), (.transfer(NodeID(0)), "node 0 leads already"),
        ])
    func nonsense(request: RaftAdministration, reason: String) {
        var leader = leaderWithLearner()
        leader.ask(request)
        #expect(refusal(leader) == reason)
    }

    @Test("a learner is given a vote only once it has caught up")
    func catchUp() {
        var leader = leader()
        leader.ask(.addLearner(NodeID(3)))
        leader.persist()
        leader.match(2, from: 1)
        leader.ask(.promote(NodeID(3)))
        #expect(refusal(leader)?.contains("has not caught up") == true)
        for _ in 0..<3 { leader.heartbeat(answeredBy: [1, 2, 3], match: 2) }
        leader.ask(.promote(NodeID(3)))
        #expect(leader.replies.isEmpty)
        #expect(voters(leader) == [0, 1, 2, 3])
    }

    @Test("truncating a configuration restores the previous one")
    func truncation() {
        var follower = SteppedServer(1, of: 5, options: leader().node.options)
        let changed = RaftConfiguration(voters: [Voter(NodeID(0)), Voter(NodeID(1))], learners: [NodeID(3)])
        let record = LogRecord(
            index: LogIndex(1), tag: 1, kind: EntryKind.configuration.rawValue, payload: changed.encoded())
        follower.receive(
            .appendEntries(
                AppendEntries(
                    term: Term(1), previousIndex: .zero, previousTerm: .zero, commitIndex: .zero, round: 0,
                    entries: [record])), from: 0)
        #expect(voters(follower) == [0, 1])
        follower.receive(.appendEntries(AppendEntries(term: 2, after: 0, of: 0, [2])), from: 2)
        #expect(voters(follower) == [0, 1, 2])
    }

    @Test("the configuration is recovered with the log")
    func recovery() {
        let leader = leaderWithLearner()
        let records = Array(leader.node.replica.log.records[leader.node.replica.log.head...])
        let restarted = SteppedServer(
            0, of: 5, options: leader.node.options, term: 1, records: records, incarnation: 2)
        #expect(restarted.node.configurations.latest == leader.node.configurations.latest)
    }

    @Test("a non-voter doesn't campaign or redirect clients to a silent leader")
    func silent() {
        var outsider = SteppedServer(4, of: 5, options: leader().node.options)
        outsider.receive(.appendEntries(AppendEntries(term: 1, after: 0, of: 0, [])), from: 0)
        outsider.timeOut(periods: 3)
        #expect(outsider.node.currentTerm == Term(1))
        outsider.request(.get(key: "k"))
        #expect(outsider.replies == [.refused(.noLeader)])
    }

    @Test("a voter that the latest configuration leaves out campaigns until that is committed (thesis, section 4.2.2)")
    func leavingVoter() {
        var leader = leader()
        leader.ask(.remove(NodeID(0)))
        leader.persist()
        leader.match(2, from: 1)
        leader.match(2, from: 2)
        leader.persist()
        #expect(voters(leader) == [1, 2])
        // When it restarts, no other server has the C_new entry.
        let log = leader.node.replica.log
        var server = SteppedServer(
            0, of: 5, options: leader.node.options, term: 1, records: Array(log.records[log.head...]), incarnation: 2)
        server.timeOut()
        #expect(server.node.role == .preCandidate)
        for voter in [1, 2] as [UInt32] { server.receiveVote(in: Term(2), from: voter, isPreVote: true) }
        server.persist()
        server.receiveVote(in: Term(2), from: 1)
        #expect(server.node.role == .candidate, "its own vote counts for nothing")
        server.receiveVote(in: Term(2), from: 2)
        #expect(server.node.role == .leader)
        server.persist()
        server.match(4, from: 1)
        server.match(4, from: 2)
        #expect(server.node.role == .follower, "it leaves once its successors have it all")
        server.timeOut(periods: 4)
        #expect(server.node.role == .follower)
    }

    private func asked(_ server: SteppedServer) -> [UInt32] {
        (0..<5).filter { node in
            server.sent(to: node).contains { if case .requestVote = $0.message { true } else { false } }
        }
    }

    @Test("an isolated learner contacts all servers, and the leader informs it of its removal")
    func forgottenLearner() {
        var leader = leaderWithLearner()
        let log = leader.node.replica.log
        var learner = SteppedServer(
            3, of: 5, options: leader.node.options, term: 1, records: Array(log.records[log.head...]))
        learner.timeOut(periods: 3)
        #expect(asked(learner) == [0, 1, 2, 4])
        #expect(learner.node.role == .follower)
        leader.ask(.remove(NodeID(3)))
        leader.persist()
        leader.match(3, from: 1)
        // The leader has stopped replicating to the learner, which missed its removal.
        leader.match(3, from: 3)
        leader.heartbeat(answeredBy: [1, 2], match: 3)
        #expect(leader.appends(to: 3).isEmpty)
        for request in learner.sent(to: 0) { leader.receive(request.message, from: 3) }
        leader.heartbeat(answeredBy: [], match: 3)
        #expect(!leader.appends(to: 3).isEmpty)
    }

    @Test("a candidate whose voters don't answer retries with all servers")
    func oldConfiguration() {
        var voter = SteppedServer(0, of: 5, options: leader().node.options)
        voter.timeOut()
        #expect(asked(voter) == [1, 2])
        voter.timeOut()
        #expect(asked(voter) == [1, 2, 3, 4])
    }
}

@Suite("Raft servers that have lost their disk")
struct RaftReplacementTests {
    private func vote(_ disk: UInt32) -> RaftMessage {
        .voteResponse(VoteResponse(term: Term(1), isGranted: true, isPreVote: false, disk: DiskNumber(disk)))
    }

    @Test("a wiped server's vote doesn't count")
    func vote() {
        var candidate = SteppedServer(options: RaftOptions.with { $0.hasPreVote = false })
        candidate.timeOut()
        candidate.persist()
        candidate.receive(vote(3), from: 1)
        #expect(candidate.node.role == .candidate)
        candidate.receive(vote(0), from: 1)
        #expect(candidate.node.role == .candidate, "what the lost disk had promised is forgotten")
        candidate.receive(vote(0), from: 2)
        #expect(candidate.node.role == .leader)
    }

    @Test("a wiped server persists its new disk number and knows no voters")
    func disk() throws {
        let server = SteppedServer(1, incarnation: 4, isReplacement: true)
        #expect(server.node.configurations.latest.voters.isEmpty)
        let stored = try RaftHardState(decoding: #require(server.hardStates.last))
        #expect(stored.disk == DiskNumber(4))
        var restarted = Server(id: NodeID(1), members: (0..<3).map(NodeID.init), options: RaftOptions())
        var effects = Effects<Server>()
        restarted.step(
            .start(Recovery(incarnation: 5, seed: 1, hardState: stored.encoded())), at: server.now, effects: &effects)
        #expect(restarted.disk == DiskNumber(4))
        #expect(restarted.configurations.latest.voters.isEmpty)
    }

    @Test("a wiped server counts again after it is automatically readmitted by joint consensus")
    func admission() {
        var leader = SteppedServer.established()
        leader.match(1, from: 2)
        func answer(_ index: UInt64) {
            leader.receive(
                .appendResponse(
                    AppendResponse(
                        term: leader.node.currentTerm, round: leader.node.replica.reads.round,
                        outcome: .matched(LogIndex(index)), disk: DiskNumber(4))), from: 2)
        }
        answer(0)
        #expect(leader.node.peers[1].progress.match == .zero)
        leader.request(.put(key: "k", value: "v"))
        leader.persist()
        answer(2)
        #expect(leader.node.replica.commitIndex == LogIndex(1))
        leader.match(2, from: 1)
        #expect(leader.node.replica.commitIndex == LogIndex(2))
        for _ in 0..<4 where !leader.node.configurations.latest.isJoint {
            leader.heartbeat(answeredBy: [1], match: 2)
            answer(2)
        }
        #expect(leader.node.configurations.latest.isJoint)
        leader.persist()
        answer(3)
        #expect(leader.node.replica.commitIndex == LogIndex(2), "the former voters 0 and 1 must agree")
        leader.match(3, from: 1)
        #expect(leader.node.configurations.latest.voter(NodeID(2))?.disk == DiskNumber(4))
        leader.persist()
        answer(4)
        #expect(leader.node.replica.commitIndex == LogIndex(4))
    }
}
