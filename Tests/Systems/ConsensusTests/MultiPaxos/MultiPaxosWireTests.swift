import ByteCoding
import ProtocolKit
import Replication
import Testing

@testable import Consensus

@Suite("Multi-Paxos messages on the wire")
struct MultiPaxosWireTests {
    private static let low = Ballot.round(2, of: 1)
    private static let high = Ballot.round(3, of: 2)
    static let messages: [MultiPaxosMessage] = [
        .prepare(high, from: 5), .promise(high, from: 5, decided: 4),
        .promise(
            high, from: 5, decided: 4, PValue(ballot: low, record: .command(5, proposedIn: .round(1, of: 0))),
            PValue(ballot: low, record: .command(9, proposedIn: low, "")), next: 12),
        .accept(high, decided: 4, round: 17),
        .accept(high, decided: 4, .command(5, proposedIn: low), .command(6, proposedIn: high)),
        .accepted(high, through: 6, round: 17), .accepted(high, through: 6, strays: 8...9, isVoter: false),
        .confirmed(high, round: 17), .preempted(high),
        .snapshotOffer(high, through: LogIndex(90)),
        .snapshotRequest(SnapshotFetchRequest(offset: 4_096)),
        .snapshotPart(
            SnapshotFetchPart(
                mark: SnapshotMark(index: LogIndex(90), tag: 0), offset: 4_096, data: "some bytes", isLast: true)),
    ]

    @Test("unknown tags, out-of-range numbers and inconsistent values are rejected")
    func contradictions() {
        #expect(throws: WireError.self) { try MultiPaxosMessage(decoding: Bytes([0])) }
        #expect(throws: WireError.self) { try MultiPaxosMessage(decoding: Bytes([99])) }
        for message in Self.messages.prefix(10) {
            for start in stride(from: 1, through: message.encoded().count - 8, by: 8).prefix(message.numbers) {
                var bytes = message.encoded().array
                bytes.replaceSubrange(start..<start + 8, with: Array(repeating: 255, count: 8))
                #expect(throws: WireError.self) { try MultiPaxosMessage(decoding: Bytes(bytes)) }
            }
        }
        let value = PValue(ballot: Self.low, record: .command(5, proposedIn: Self.low))
        let young = PValue(ballot: Self.low, record: .command(5, proposedIn: Self.high))
        let unknown = LogRecord(index: LogIndex(5), tag: Self.low.rawValue, kind: 77, payload: "v")
        let wrong: [MultiPaxosMessage] = [
            .promise(Self.high, from: 5, value, value), .promise(Self.high, from: 6, value),
            .promise(Self.high, from: 5, young), .promise(Self.high, from: 5, value, next: 5),
            .promise(Self.high, from: 5, PValue(ballot: Self.low, record: unknown)),
            .accept(Self.low, .command(1, proposedIn: Self.high)), .accept(Self.low, unknown),
            .accepted(Self.low, through: 1, strays: 1...1).reversed,
        ]
        for message in wrong {
            #expect(throws: WireError.self, "\(message)") { try MultiPaxosMessage(decoding: message.encoded()) }
        }
    }

    @Test("random and corrupted messages are rejected or handled without a crash")
    func random() {
        var nodes = [Stepped(node: 1), Stepped(leader: 0, by: 1)]
        forEachDamaged(Self.messages) { message, random in
            for node in nodes.indices { nodes[node].receive(message, from: UInt32(random.below(4))) }
            guard random.below(50) == 0 else { return }
            nodes = [Stepped(node: 1), Stepped(leader: 0, by: 1)]
            nodes[1].request(.put(key: "k", value: "v"))
            nodes[1].persist()
        }
        #expect(nodes.allSatisfy { !$0.node.replica.isHalted })
    }
}

extension MultiPaxosMessage {
    /// How many bounded numbers come right after the tag.
    fileprivate var numbers: Int {
        switch self {
        case .promise, .accepted: 5
        case .accept(let message): message.values.isEmpty ? 3 : 4
        case .preempted: 1
        default: 2
        }
    }

    /// The message with an inverted range of slots beyond a gap.
    fileprivate var reversed: MultiPaxosMessage {
        guard case .accepted(var message) = self else { return self }
        message.strayFirst = message.strayLast.next
        return .accepted(message)
    }
}
