import ByteCoding
import ProtocolKit
import Replication
import Testing

@testable import Consensus

@Suite("Raft messages on the wire")
struct RaftWireTests {
    static let messages: [RaftMessage] = [
        .requestVote(RequestVote(term: Term(3), lastLogIndex: LogIndex(9), lastLogTerm: Term(2), isPreVote: true)),
        .voteResponse(VoteResponse(term: Term(3), isGranted: true, isPreVote: false)),
        .appendEntries(AppendEntries(term: 7, after: 4, of: 2, [2, 3, 7, 7], commit: 4, round: 12)),
        .appendEntries(AppendEntries(term: 7, after: 4, of: 2, [])),
        .appendResponse(AppendResponse(term: Term(7), round: 4, outcome: .matched(LogIndex(8)))),
        .appendResponse(
            AppendResponse(
                term: Term(7), round: 4,
                outcome: .conflict(
                    previousIndex: LogIndex(8), conflictTerm: Term(2), conflictIndex: LogIndex(3)))),
        .installSnapshot(
            InstallSnapshot(term: Term(7), mark: SnapshotMark(index: LogIndex(90), tag: 6))),
        .snapshotRequest(SnapshotFetchRequest(offset: 4_096)),
        .snapshotPart(
            SnapshotFetchPart(
                mark: SnapshotMark(index: LogIndex(90), tag: 6), offset: 4_096, data: "some bytes", isLast: false)),
        .timeoutNow(TimeoutNow(term: Term(7))),
        .appendEntries(
            AppendEntries(
                term: Term(7), previousIndex: .zero, previousTerm: .zero, commitIndex: .zero, round: 1,
                entries: [
                    LogRecord(
                        index: LogIndex(1), tag: 7, kind: EntryKind.configuration.rawValue,
                        payload: configuration.encoded())
                ])),
    ]

    private static let configuration = RaftConfiguration(
        voters: [Voter(NodeID(0)), Voter(NodeID(2), DiskNumber(7))], outgoing: [Voter(NodeID(0)), Voter(NodeID(2))],
        learners: [NodeID(4)])

    @Test("out-of-range numbers, oversized counts and decreasing terms are rejected")
    func oversized() {
        var counts = RaftWireTests.messages[2].encoded().array
        counts.replaceSubrange(41..<45, with: [255, 255, 255, 255])
        #expect(throws: WireError.self) { try RaftMessage(decoding: Bytes(counts)) }
        var terms = RaftWireTests.messages[0].encoded().array
        terms.replaceSubrange(1..<9, with: Array(repeating: 255, count: 8))
        #expect(throws: WireError.self) { try RaftMessage(decoding: Bytes(terms)) }
        let falling = RaftMessage.appendEntries(AppendEntries(term: 7, after: 4, of: 2, [3, 2]))
        expectInvalid(falling, what: "order of terms")
        #expect(throws: WireError.self) { try NoPeerMessage(decoding: Bytes([1])) }
    }

    @Test("a malformed configuration entry is rejected on the wire and on disk")
    func notAConfiguration() {
        let record = LogRecord(
            index: LogIndex(1), tag: 1, kind: EntryKind.configuration.rawValue, payload: Bytes([1, 2, 3]))
        let message = RaftMessage.appendEntries(
            AppendEntries(
                term: Term(1), previousIndex: .zero, previousTerm: .zero, commitIndex: .zero, round: 0,
                entries: [record]))
        #expect(throws: WireError.self) { try RaftMessage(decoding: message.encoded()) }
        #expect(SteppedServer(1, term: 1, records: [record]).node.replica.isHalted)
    }

    @Test("random and corrupted messages are rejected or handled without a crash")
    func random() {
        var server = SteppedServer(1, term: 3, log: [1, 2, 3])
        var leader = SteppedServer(term: 3, log: [1, 2, 3])
        leader.elect()
        forEachDamaged(Self.messages) { message, random in
            if server.node.replica.isHalted { server = SteppedServer(1, term: 3, log: [1, 2, 3]) }
            server.receive(message, from: UInt32(random.below(4)))
            if leader.node.role != .leader {
                leader = SteppedServer(term: 3, log: [1, 2, 3])
                leader.elect()
            }
            leader.receive(message, from: UInt32(random.below(4)))
        }
    }
}
