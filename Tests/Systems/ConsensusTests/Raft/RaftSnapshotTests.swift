import ByteCoding
import ProtocolKit
import Replication
import Testing

@testable import Consensus

@Suite("Raft snapshots")
struct RaftSnapshotTests {
    private var options: RaftOptions {
        var options = RaftOptions()
        options.replica.snapshotBytes = 2_000
        options.replica.snapshotChunkBytes = 256
        return options
    }

    /// Returns a leader that has applied `count` commands and taken a snapshot. `chunks` is the largest number of
    /// snapshot writes in one pass.
    ///
    /// Server 2 answers once at the start if `hasHeardOfBoth` is set, and never otherwise.
    private func compactedLeader(_ count: UInt64, hasHeardOfBoth: Bool = false) -> (SteppedServer, chunks: Int) {
        var leader = SteppedServer(options: options)
        var chunks = 0
        func look() {
            chunks = max(chunks, leader.effects.list.count { if case .writeSnapshot = $0 { true } else { false } })
        }
        leader.elect()
        if hasHeardOfBoth { leader.match(1, from: 2) }
        for sequence in 0..<count {
            leader.request(.put(key: Bytes("key \(sequence % 50)"), value: Bytes("value \(sequence)")), sequence)
            look()
            leader.match(sequence + 2, from: 1)
            look()
            leader.persist()
            look()
        }
        return (leader, chunks)
    }

    /// The snapshot on a server's disk.
    private func snapshot(of server: SteppedServer) throws -> (mark: SnapshotMark, data: Bytes) {
        let (mark, data) = try #require(server.disk.synced.snapshot)
        return (mark, Bytes(data))
    }

    @Test("a snapshot is written in chunks, and all but a tail of the covered log is discarded")
    func compaction() throws {
        let (leader, chunks) = compactedLeader(200)
        let (mark, data) = try snapshot(of: leader)
        #expect(data.count > 3 * 256)
        #expect(chunks == 4, "the configuration and one chunk, each preceded by its length")
        #expect(leader.node.replica.log.baseIndex > .zero)
        #expect(leader.node.replica.log.baseIndex < mark.index)
        #expect(leader.disk.written.log.first?.index == leader.node.replica.log.baseIndex.next)
        #expect(leader.node.replica.lastApplied == LogIndex(201))
    }

    @Test("a follower whose pipeline was lost is offered the snapshot once its next entry is compacted")
    func lostPipeline() {
        var (leader, _) = compactedLeader(200, hasHeardOfBoth: true)
        #expect(leader.node.peers[1].progress.mode == .replicate)
        #expect(leader.node.peers[1].progress.next <= leader.node.replica.log.baseIndex)
        leader.heartbeat(answeredBy: [], match: 0)
        #expect(leader.sent(to: 2).contains { if case .installSnapshot = $0.message { true } else { false } })
        #expect(leader.node.peers[1].progress.mode == .snapshot)
    }

    @Test("a server recovers from its snapshot and the log that follows it")
    func recovery() throws {
        let (leader, _) = compactedLeader(200)
        let (mark, data) = try snapshot(of: leader)
        let records = Array(leader.node.replica.log.records[leader.node.replica.log.head...])
        let server = SteppedServer(
            options: options, term: 1, vote: 0, records: records, incarnation: 2, snapshot: (mark, data))
        var (restarted, effects) = (server.node, server.effects)
        #expect(!restarted.replica.isHalted)
        #expect(restarted.currentTerm == Term(1))
        #expect(restarted.replica.lastApplied == mark.index)
        #expect(restarted.replica.log.lastIndex == leader.node.replica.log.lastIndex)
        restarted.commit(through: leader.node.replica.commitIndex, effects: &effects)
        #expect(restarted.replica.machine.digest == leader.node.replica.machine.digest)
    }

    @Test("a log superseded by a snapshot is removed on start", arguments: [false, true])
    func overtakenLog(isConflicting: Bool) throws {
        let (mark, data) = try snapshot(of: compactedLeader(200).0)
        let last = isConflicting ? mark.index.rawValue + 3 : mark.index.rawValue - 3
        let server = SteppedServer(
            1, options: options, term: 9, log: Array(repeating: 8, count: Int(last)),
            snapshot: (mark, data))
        #expect(server.node.replica.log.lastIndex == mark.index)
        #expect(server.node.replica.log.lastTerm == Term(mark.tag))
        let removals = server.effects.list.compactMap { effect -> LogIndex? in
            switch effect {
            case .truncateSuffix(let index), .discardPrefix(let index): index
            default: nil
            }
        }
        #expect(removals == [LogIndex(1), mark.index])
    }

    @Test("a snapshot that can't be read stops the server", arguments: [1, 5, 100])
    func corruptSnapshot(cut: Int) throws {
        let (mark, data) = try snapshot(of: compactedLeader(200).0)
        let damaged = SteppedServer(1, options: options, term: 1, snapshot: (mark, data[0..<data.count - cut]))
        #expect(damaged.node.replica.isHalted)
    }

    @Test(
        "a follower that is too far behind fetches the snapshot in parts, and uses it once it is durable",
        arguments: [false, true])
    func install(repeatsEverything: Bool) throws {
        var (leader, _) = compactedLeader(200)
        let mark = try snapshot(of: leader).mark
        var follower = SteppedServer(2, options: options, term: 1, log: [1, 1])
        var parts = 0
        /// The leader's messages to server 2, including those that follow its snapshot reads.
        func sending(_ leader: inout SteppedServer) -> [RaftMessage] {
            var messages = leader.sent(to: 2).map(\.message)
            while !leader.reads.isEmpty {
                if leader.readSnapshot() { messages += leader.sent(to: 2).map(\.message) }
            }
            return messages
        }
        leader.heartbeat()
        var messages = sending(&leader)
        for _ in 0..<200 where follower.node.replica.lastApplied < mark.index {
            var answers: [RaftMessage] = []
            for message in repeatsEverything ? messages + messages : messages {
                if case .snapshotPart = message { parts += 1 }
                follower.receive(message, from: 0)
                answers += follower.sent(to: 0).map(\.message)
            }
            if answers.isEmpty {
                #expect(follower.node.replica.lastApplied == .zero, "nothing is used before it is durable")
                follower.persist()
                answers += follower.sent(to: 0).map(\.message)
            }
            messages = []
            for answer in answers {
                leader.receive(answer, from: 2)
                messages += sending(&leader)
            }
        }
        #expect(parts > 3)
        #expect(follower.node.replica.lastApplied == mark.index)
        #expect(follower.node.replica.log.baseIndex == mark.index)
        for message in messages { follower.receive(message, from: 0) }
        #expect(follower.node.replica.log.lastIndex == leader.node.replica.log.lastIndex)
    }

    @Test("a follower doesn't fetch a snapshot whose entries it already has")
    func oldSnapshot() {
        var follower = SteppedServer(1)
        follower.receive(.appendEntries(AppendEntries(term: 1, after: 0, of: 0, [1, 1, 1], commit: 3)), from: 0)
        follower.persist()
        follower.receive(install(2), from: 0)
        #expect(follower.sent(to: 0).count == 1)
        #expect(follower.acknowledgements(to: 0).first?.response.outcome == .matched(LogIndex(3)))
        #expect(follower.node.replica.lastApplied == LogIndex(3))
    }

    private func install(_ index: UInt64) -> RaftMessage {
        .installSnapshot(InstallSnapshot(term: Term(1), mark: SnapshotMark(index: LogIndex(index), tag: 1)))
    }

    @Test(
        "a snapshot part that is malformed or lacks a configuration is dropped",
        arguments: [[1, 0, 0, 0, 99, 1], [0, 0, 0, 0]] as [[UInt8]])
    func senselessPart(data: [UInt8]) {
        var follower = SteppedServer(1)
        follower.receive(install(7), from: 0)
        let part = SnapshotFetchPart(
            mark: SnapshotMark(index: LogIndex(7), tag: 1), offset: 0, data: Bytes(data), isLast: true)
        follower.receive(.snapshotPart(part), from: 0)
        #expect(!follower.node.replica.isHalted)
        #expect(follower.node.replica.snapshots.fetch == nil)
        follower.persist()
        #expect(follower.node.replica.lastApplied == .zero)
    }
}
