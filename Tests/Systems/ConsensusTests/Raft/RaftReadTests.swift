import KeyValue
import ProtocolKit
import Testing

@testable import Consensus

@Suite("Raft reads")
struct RaftReadTests {
    private func established(_ reads: LogReads) -> SteppedServer {
        SteppedServer.established(options: RaftOptions.with { $0.reads = reads })
    }

    private func leader(_ reads: LogReads) -> SteppedServer {
        var leader = SteppedServer(options: RaftOptions.with { $0.reads = reads })
        leader.elect()
        return leader
    }

    @Test("a new leader serves no read before an entry of its own term is committed")
    func waitsForOwnTerm() {
        var leader = leader(.readIndex)
        leader.request(.get(key: "k"))
        leader.match(0, from: 1)
        #expect(leader.replies.isEmpty)
        leader.match(1, from: 1)
        #expect(leader.replies.isEmpty)
        #expect(leader.appends(to: 1).map(\.round) == [leader.node.replica.reads.round])
        leader.match(1, from: 1)
        #expect(leader.replies == [.absent])
    }

    @Test("one round confirms all reads that wait for it, and a round begun before a read doesn't")
    func readIndex() {
        var leader = established(.readIndex)
        let before = leader.node.replica.reads.round
        leader.request(.get(key: "a"), 0)
        #expect(leader.appends(to: 1).count == 1)
        #expect(leader.appends(to: 1).first?.entries.isEmpty == true)
        leader.match(1, from: 1, round: before)
        #expect(leader.replies.isEmpty)
        leader.match(1, from: 2, round: before + 1)
        #expect(leader.replies == [.absent])

        leader.pass(command(.get(key: "k"), 1), command(.get(key: "k"), 2))
        #expect(leader.appends(to: 1).count == 1)
        leader.match(1, from: 1)
        #expect(leader.replies == [.absent, .absent])
    }

    @Test("a read through the log waits for its entry")
    func log() {
        var leader = established(.log)
        leader.request(.get(key: "k"))
        #expect(leader.node.replica.log.lastIndex == LogIndex(2))
        leader.persist()
        #expect(leader.replies.isEmpty)
        leader.match(2, from: 1)
        #expect(leader.replies == [.absent])
    }

    @Test(
        "a lease runs from the sending of the round that a quorum acknowledged, a tenth short of the election timeout")
    func lease() {
        var leader = leader(.lease)
        leader.wait(SteppedServer.election / 2)
        leader.pass(.timer(RaftTimer.heartbeat))
        let sentAt = leader.nanoseconds
        leader.wait(SteppedServer.election / 2)
        leader.match(1, from: 1)
        leader.nanoseconds = sentAt + SteppedServer.election * 9 / 10 - 1
        leader.request(.get(key: "k"), 0)
        #expect(leader.replies == [.absent])
        leader.wait(1)
        leader.request(.get(key: "k"), 1)
        #expect(leader.replies.isEmpty)
        leader.match(1, from: 2)
        #expect(leader.replies == [.absent])
    }

    private func command(_ command: KeyValueCommand, _ sequence: UInt64, on connection: UInt64 = 1) -> Input<Server> {
        let token = RequestToken(connection: ConnectionID(connection), sequence: sequence)
        return .request(.content(KeyValueRequest(command)), token)
    }

    @Test("a confirmed read waits for the write that its connection sent before it; others' reads don't")
    func behindOwnWrite() {
        var leader = established(.readIndex)
        leader.pass(
            command(.put(key: "k", value: "1"), 0), command(.get(key: "k"), 1), command(.get(key: "k"), 0, on: 2))
        leader.persist()
        let round = leader.node.replica.reads.round
        leader.match(1, from: 1, round: round)
        #expect(leader.replies == [.absent], "the second connection's")
        leader.match(2, from: 1, round: round)
        #expect(leader.replies == [.done, .value("1")])
    }

    @Test("a write that is committed doesn't confirm the read behind it")
    func notConfirmedByOwnWrite() {
        var leader = established(.readIndex)
        leader.pass(command(.put(key: "k", value: "1"), 0))
        leader.persist()
        let round = leader.node.replica.reads.round
        leader.pass(command(.get(key: "k"), 1))
        leader.match(2, from: 1, round: round)
        #expect(leader.replies == [.done], "the follower may have answered before the read came")
        leader.match(2, from: 1)
        #expect(leader.replies == [.value("1")])
    }

    @Test("a read shows no later write, though that is applied before the read is confirmed")
    func beforeLaterWrite() {
        var leader = established(.readIndex)
        leader.pass(
            command(.put(key: "k", value: "1"), 0), command(.get(key: "k"), 1), command(.put(key: "k", value: "2"), 2),
            command(.get(key: "k"), 3))
        leader.persist()
        let round = leader.node.replica.reads.round
        leader.match(3, from: 1, round: round - 1)
        #expect(leader.replies == [.done, .done])
        leader.match(3, from: 1, round: round)
        #expect(leader.replies == [.value("1"), .value("2")])
    }

    @Test("under a lease a read waits for the write that its connection sent before it, and for nothing else")
    func leaseBehindOwnWrite() {
        var leader = established(.lease)
        leader.heartbeat(answeredBy: [1], match: 1)
        leader.pass(
            command(.get(key: "k"), 0), command(.put(key: "k", value: "1"), 1), command(.get(key: "k"), 2),
            command(.put(key: "k", value: "2"), 3), command(.get(key: "k"), 0, on: 2))
        #expect(leader.replies == [.absent, .absent])
        leader.persist()
        leader.match(3, from: 1)
        #expect(leader.replies == [.done, .value("1"), .done])
    }

    @Test("a read that came before the lease isn't overtaken by a later one of its connection")
    func beforeLease() {
        var leader = leader(.lease)
        leader.request(.get(key: "k"), 0)
        leader.match(1, from: 1)
        #expect(leader.replies.isEmpty, "the round that gave the lease began before the read came")
        leader.request(.get(key: "k"), 1)
        #expect(leader.replies == [.absent, .absent])
        leader.match(1, from: 1)
        #expect(leader.replies.isEmpty)
    }

    @Test("a deposed leader refuses reads that wait for a write, but still answers the write")
    func deposedWithOwnWrite() {
        var leader = established(.readIndex)
        leader.pass(command(.put(key: "k", value: "1"), 0), command(.get(key: "k"), 1))
        leader.match(1, from: 1)
        #expect(leader.replies.isEmpty)
        leader.receive(.appendEntries(AppendEntries(term: 2, after: 2, of: 1, [])), from: 2)
        #expect(leader.replies == [.refused(.noLeader)])
        leader.receive(.appendEntries(AppendEntries(term: 2, after: 2, of: 1, [], commit: 2)), from: 2)
        #expect(leader.replies == [.done])
    }

    @Test("a deposed leader refuses waiting reads and redirects new ones")
    func deposed() {
        var leader = established(.readIndex)
        leader.request(.get(key: "k"))
        leader.receive(.appendEntries(AppendEntries(term: 2, after: 1, of: 1, [])), from: 2)
        #expect(leader.replies == [.refused(.noLeader)])
        leader.request(.get(key: "k"), 1)
        #expect(leader.replies == [.refused(.redirect(NodeID(2)))])
    }

    @Test("a follower confirms a round without waiting for the disk, and entries only after it")
    func confirmsAtOnce() throws {
        var follower = SteppedServer(1)
        follower.receive(.appendEntries(AppendEntries(term: 1, after: 0, of: 0, [1], round: 3)), from: 0)
        let both = follower.acknowledgements(to: 0)
        #expect(both.map(\.response.outcome) == [.matched(.zero), .matched(LogIndex(1))])
        #expect(both.map(\.response.round) == [3, 3])
        #expect(both[0].after < both[1].after)
        #expect(both[0].after == follower.node.hardStateTicket)
    }
}
