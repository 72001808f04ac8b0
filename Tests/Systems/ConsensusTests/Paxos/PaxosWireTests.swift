import ByteCoding
import ProtocolKit
import Replication
import Testing

@testable import Consensus

@Suite("Paxos messages on the wire")
struct PaxosWireTests {
    private static let value = PValue(ballot: Ballot(3, 1), record: .decree(5, by: 2))
    static let messages: [PaxosMessage] = [
        .prepare(5, Ballot(3, 0), .init(4, Ballot(2, 2))), .promise(5, Ballot(3, 0)),
        .promise(5, Ballot(4, 0), value), .accept(.decree(5, by: 0), Ballot(3, 0), .init(4, Ballot(2, 2))),
        .accepted(5, Ballot(3, 0)), .preempted(5, Ballot(9, 2)), .notice(.init(4, Ballot(2, 2))), .learn(5),
        .decisions(
            after: LogIndex(2), .init(9, Ballot(2, 2)),
            [value, PValue(ballot: Ballot(3, 1), record: .decree(6, by: 1))]),
        .snapshotRequest(SnapshotFetchRequest(offset: 4_096)),
        .snapshotPart(
            SnapshotFetchPart(
                mark: SnapshotMark(index: LogIndex(90), tag: 70), offset: 4_096, data: "some bytes", isLast: true)),
    ]

    @Test("unknown tags, out-of-range numbers and inconsistent values are rejected")
    func contradictions() {
        #expect(throws: WireError.self) { try PaxosMessage(decoding: Bytes([99])) }
        for message in Self.messages.prefix(9) {
            var bytes = message.encoded().array
            bytes.replaceSubrange(1..<9, with: Array(repeating: 255, count: 8))
            #expect(throws: WireError.self) { try PaxosMessage(decoding: Bytes(bytes)) }
        }
        expectInvalid(PaxosMessage.promise(4, Ballot(4, 0), Self.value), what: "slot of a promise")
        let gap = PaxosMessage.decisions(after: .zero, .nothing, [Self.value, Self.value])
        expectInvalid(gap, what: "order of decisions")
    }

    @Test("a malformed decree is rejected")
    func notADecree() {
        let sound = LogRecord.decree(1, by: 0).payload.array
        var long = sound
        long[8] = 200
        for payload in [[], [1, 2, 3], Array(sound.dropLast()), sound + [0], long] {
            let record = LogRecord(
                index: LogIndex(1), tag: Ballot(1, 0).rawValue, kind: EntryKind.command.rawValue,
                payload: Bytes(payload))
            #expect(throws: WireError.self) {
                try PaxosMessage(decoding: PaxosMessage.accept(record, Ballot(1, 0)).encoded())
            }
        }
    }

    @Test("random and corrupted messages are rejected or handled without a crash")
    func random() {
        var acceptor = Stepped(1)
        var proposer = Stepped(0)
        forEachDamaged(Self.messages) { message, random in
            acceptor.receive(message, from: UInt32(random.below(4)))
            proposer.receive(message, from: UInt32(random.below(4)))
            guard random.below(50) == 0 else { return }
            acceptor = Stepped(1)
            proposer = Stepped(0)
            proposer.request(.put(key: "k", value: "v"))
            proposer.persist()
        }
        #expect(!acceptor.node.replica.isHalted && !proposer.node.replica.isHalted)
    }
}
