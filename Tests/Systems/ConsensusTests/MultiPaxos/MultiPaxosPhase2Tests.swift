import KeyValue
import ByteCoding
import ProtocolKit
import Testing

@testable import Consensus

@Suite("Multi-Paxos's leader in phase 2")
struct MultiPaxosLeaderTests {
    private let ballot = Ballot.round(1, of: 0)

    private func put(_ value: Bytes = "v") -> KeyValueCommand { .put(key: "k", value: value) }

    @Test("the leader chooses a value with a quorum of acceptances, counting its own once it is durable")
    func choosing() throws {
        var leader = Stepped(leader: 0, of: 5, by: 1, 2)
        leader.request(put())
        for peer in 1...4 as ClosedRange<UInt32> {
            let accept = try #require(leader.accepts(to: peer).last)
            #expect(accept.ballot == ballot && accept.values == [.command(1, proposedIn: ballot)])
        }
        leader.receive(.accepted(ballot, through: 1), from: 3)
        leader.receive(.accepted(ballot, through: 1), from: 3)
        #expect(leader.node.replica.commitIndex == .zero, "a duplicate answer counts once")
        leader.receive(.accepted(ballot, through: 1), from: 4)
        #expect(leader.node.replica.commitIndex == .zero, "its own isn't durable")
        leader.persist()
        #expect(leader.replies == [.done])
        #expect(leader.node.replica.commitIndex == LogIndex(1))
    }

    @Test("the leader ignores acceptances from other ballots, from learners, and for unproposed slots")
    func counting() {
        var leader = Stepped(leader: 0, by: 1)
        leader.request(put())
        leader.persist()
        leader.receive(.accepted(.round(0, of: 0), through: 1), from: 1)
        leader.receive(.accepted(.round(9, of: 0), through: 1), from: 1)
        leader.receive(.accepted(ballot, through: 2), from: 1)
        leader.receive(.accepted(ballot, through: 1, isVoter: false), from: 1)
        leader.receive(.accepted(ballot, through: 1), from: 7)
        #expect(leader.node.replica.commitIndex == .zero)
        leader.receive(.accepted(ballot, through: 1), from: 2)
        #expect(leader.node.replica.commitIndex == LogIndex(1))
    }

    @Test("the leader pipelines Accepts up to the window size")
    func pipeline() {
        var options = MultiPaxosOptions()
        (options.batchValues, options.window) = (1, 2)
        var leader = Stepped(leader: 0, by: 1, options: options)
        var sent: [UInt64] = []
        for sequence in 0..<4 as Range<UInt64> {
            leader.request(put(), sequence)
            sent += leader.accepts(to: 1).flatMap { $0.values.map(\.index.rawValue) }
        }
        #expect(sent == [1, 2])
        leader.receive(.accepted(ballot, through: 1), from: 1)
        #expect(leader.accepts(to: 1).flatMap { $0.values.map(\.index.rawValue) } == [3])
        #expect(leader.accepts(to: 2).isEmpty, "node 2 has answered nothing")
    }

    @Test("the leader applies values in slot order even if they are chosen out of order")
    func order() {
        var leader = Stepped(leader: 0, by: 1)
        leader.request(put("first"), 0)
        leader.request(put("second"), 1)
        leader.persist()
        leader.receive(.accepted(ballot, through: 0, strays: 2...2), from: 1)
        #expect(leader.node.replica.commitIndex == .zero && leader.replies.isEmpty)
        leader.receive(.accepted(ballot, through: 1), from: 2)
        #expect(leader.node.replica.commitIndex == LogIndex(2))
        #expect(leader.replies == [.done, .done])
    }

    @Test("the leader resends values that a heartbeat round shows to be lost")
    func lost() throws {
        var leader = Stepped(leader: 0, by: 1)
        leader.request(put())
        leader.persist()
        leader.heartbeat()
        let round = try #require(leader.accepts(to: 1).last).round
        leader.receive(.accepted(ballot, through: 0, round: round), from: 1)
        leader.heartbeat()
        let next = try #require(leader.accepts(to: 1).last)
        if next.values.isEmpty {
            leader.receive(.accepted(ballot, through: 0, round: next.round), from: 1)
        }
        #expect(leader.accepts(to: 1).last?.values.first?.index == LogIndex(1))
    }

    @Test("the leader waits for its own disk first with parallel=off")
    func sequential() {
        var leader = Stepped(leader: 0, by: 1, options: MultiPaxosOptions.with { $0.isParallel = false })
        leader.request(put())
        #expect(leader.accepts(to: 1).isEmpty)
        leader.persist()
        #expect(leader.accepts(to: 1).isEmpty == false)
    }

    @Test("the leader steps down without a quorum, and its commands wait for the next leader's decision")
    func stepsDown() {
        for isLost in [false, true] {
            var leader = Stepped(leader: 0, by: 1)
            leader.request(put("own"))
            leader.persist()
            leader.wait(2 * leader.node.options.electionTimeout)
            leader.heartbeat()
            #expect(leader.node.role == .follower)
            #expect(leader.replies.isEmpty, "it may still be decided")
            let later = Ballot.round(2, of: 1)
            let other = LogRecord.command(1, proposedIn: later, "other")
            let value = isLost ? other : leader.node.replica.log[LogIndex(1)]
            leader.receive(.accept(later, decided: 1, value), from: 1)
            #expect(leader.replies == [isLost ? .refused(.redirect(NodeID(1))) : .done])
        }
    }

    @Test("the leader catches up a node that lost its disk, despite its earlier acknowledgements")
    func replaced() {
        var options = MultiPaxosOptions()
        (options.batchValues, options.window) = (1, 1)
        var cluster = SteppedCluster(multiPaxos: 3, options: options)
        cluster.elect(0, by: 1)
        for sequence in 0..<5 as Range<UInt64> { cluster[0].request(put(), sequence) }
        cluster.settle(0, 1, 2)
        #expect(cluster[0].node.replica.commitIndex == LogIndex(5))
        cluster.crash(1, losingDisk: true)
        cluster[0].pass(.linkUp(NodeID(1)))
        cluster.runHeartbeats(3, among: [0, 1, 2])
        cluster.settle(0, 1, 2)
        #expect(cluster[1].node.replica.lastApplied == LogIndex(5))
        #expect(cluster[1].node.replica.machine.digest == cluster[0].node.replica.machine.digest)
    }

    @Test("the leader offers a snapshot to an acceptor that needs compacted slots, then sends the rest")
    func snapshot() {
        var options = MultiPaxosOptions()
        (options.replica.snapshotBytes, options.replica.snapshotChunkBytes) = (2_000, 256)
        var cluster = SteppedCluster(multiPaxos: 3, options: options)
        cluster.elect(0, by: 1)
        for sequence in 0..<2_000 as Range<UInt64> {
            cluster[0].request(put(Bytes("\(sequence)")), sequence)
            if sequence % 20 == 0 { cluster.settle(0, 1) }
            cluster[0].outbox.removeAll { $0.peer == NodeID(2) }
        }
        cluster.settle(0, 1)
        #expect(cluster[0].node.replica.log.baseIndex > .zero)
        cluster.lose(2)
        cluster[2] = cluster[2].restarted()
        cluster[0].pass(.linkUp(NodeID(2)))
        cluster.runHeartbeats(6, among: [0, 1, 2])
        cluster.settle(0, 1, 2)
        #expect(cluster[2].node.replica.lastApplied == cluster[0].node.replica.lastApplied)
        #expect(cluster[2].node.replica.machine.digest == cluster[0].node.replica.machine.digest)
        #expect(cluster[2].node.replica.log.baseIndex > .zero, "the first slots came as a snapshot")
    }
}

@Suite("Multi-Paxos's acceptor in phase 2")
struct MultiPaxosAcceptorTests {
    private let ballot = Ballot.round(2, of: 1)

    @Test("an acceptor accepts at or above its promised ballot, raising the promise, and rejects lower ballots")
    func promised() {
        var acceptor = Stepped(node: 0)
        acceptor.receive(.prepare(ballot), from: 1)
        acceptor.receive(.accept(.round(1, of: 2), .command(1, proposedIn: .round(1, of: 2))), from: 2)
        #expect(acceptor.said(to: 2) == .preempted(ballot))
        #expect(acceptor.node.replica.log.lastIndex == .zero)
        acceptor.receive(.accept(ballot, .command(1, proposedIn: ballot)), from: 1)
        #expect(acceptor.said(to: 1) == .accepted(ballot, through: 1))
        #expect(
            acceptor.sent(to: 1).last?.after == acceptor.node.replica.log.journal.ticket, "not before it is durable")
        let higher = Ballot.round(2, of: 2)
        acceptor.receive(.accept(higher, .command(1, proposedIn: ballot)), from: 2)
        #expect(acceptor.node.promised == higher && acceptor.node.replica.log.ballot(at: LogIndex(1)) == higher)
    }

    @Test("an acceptor accepts slots out of order and reports those beyond a gap")
    func gaps() {
        var acceptor = Stepped(node: 0)
        acceptor.receive(.accept(ballot, .command(2, proposedIn: ballot), .command(3, proposedIn: ballot)), from: 1)
        #expect(acceptor.sent(to: 1).map(\.message).last == .accepted(ballot, through: 0, strays: 2...3))
        acceptor.receive(.accept(ballot, decided: 3, .command(1, proposedIn: ballot)), from: 1)
        #expect(acceptor.said(to: 1) == .accepted(ballot, through: 3))
        #expect(acceptor.node.replica.lastApplied == LogIndex(3))
    }

    @Test("an acceptor answers all Accepts of a pass with one message and doesn't write duplicates")
    func batches() {
        var acceptor = Stepped(node: 0)
        let values = (1...2).map { LogRecord.command($0, proposedIn: ballot) }
        acceptor.pass(
            .message(.accept(ballot, values[0]), from: NodeID(1)),
            .message(.accept(ballot, values[1]), from: NodeID(1)))
        #expect(acceptor.sent(to: 1).map(\.message) == [.accepted(ballot, through: 2)])
        acceptor.receive(.accept(ballot, values[0], values[1]), from: 1)
        #expect(acceptor.appended.isEmpty)
        #expect(acceptor.said(to: 1) == .accepted(ballot, through: 2))
    }

    @Test("an acceptor commits only values that it accepted in the leader's ballot")
    func learning() {
        var acceptor = Stepped(node: 0)
        let old = Ballot.round(1, of: 2)
        acceptor.receive(.accept(old, .command(1, proposedIn: old, "lost")), from: 2)
        acceptor.receive(.accept(ballot, decided: 1), from: 1)
        #expect(acceptor.node.replica.commitIndex == .zero)
        #expect(acceptor.said(to: 1) == .accepted(ballot, through: 0))
        acceptor.receive(.accept(ballot, decided: 1, .command(1, proposedIn: ballot, "chosen")), from: 1)
        #expect(acceptor.node.replica.lastApplied == LogIndex(1))
        #expect(acceptor.node.replica.machine.query(KeyValueRequest(.get(key: "k")).payload) == .value("chosen"))
    }

    @Test("an acceptor keeps exactly its durable acceptances after a crash")
    func recovers() {
        var acceptor = Stepped(node: 0)
        acceptor.receive(.accept(ballot, .command(1, proposedIn: ballot)), from: 1)
        acceptor.persist()
        acceptor.receive(.accept(ballot, .command(2, proposedIn: ballot)), from: 1)
        acceptor = acceptor.restarted()
        #expect(acceptor.node.replica.log.lastIndex == LogIndex(1))
        #expect(acceptor.node.replica.log.ballot(at: LogIndex(1)) == ballot)
        #expect(acceptor.node.promised == ballot)
    }

    @Test("an acceptor ignores unknown nodes, ballots of other proposers, and slots out of reach")
    func strangers() {
        var acceptor = Stepped(node: 0)
        acceptor.receive(.accept(.round(3, of: 7), .command(1, proposedIn: .round(3, of: 7))), from: 7)
        acceptor.receive(.accept(ballot, .command(1, proposedIn: ballot)), from: 2)
        acceptor.receive(.prepare(ballot), from: 2)
        #expect(acceptor.effects.list.isEmpty)
        acceptor.receive(.accept(ballot, .command(PaxosLimits.reach + 1, proposedIn: ballot)), from: 1)
        #expect(acceptor.node.replica.log.lastIndex == .zero)
    }
}
