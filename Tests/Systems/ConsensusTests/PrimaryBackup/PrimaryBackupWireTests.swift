import ByteCoding
import ProtocolKit
import Replication
import Testing

@testable import Consensus

@Suite("Primary-backup messages on the wire")
struct PrimaryBackupWireTests {
    static let messages: [PrimaryBackupMessage] = [
        .promiseRequest(PromiseRequest(epoch: ViewEpoch(7), isProbe: true)),
        .promise(
            ViewPromise(
                epoch: ViewEpoch(7), isProbe: false, promised: ViewEpoch(9), view: SteppedBackup.view(6, 2, 0, 2),
                end: LogEnd(epoch: ViewEpoch(6), index: LogIndex(12)))),
        .nomination,
        .viewProposal(SteppedBackup.view(7, 1, 0, 1, 2)),
        .viewAcceptance(ViewNumber(epoch: ViewEpoch(7), change: 3)),
        .outbid(ViewEpoch(8)),
        .update(Update(epoch: 7, after: 4, of: 2, [2, 3, 7, 7], commit: 4, round: 12)),
        .update(Update(epoch: 7, after: 4, of: 2, [], wantsAnswer: false)),
        .updateAnswer(UpdateAnswer(epoch: ViewEpoch(7), round: 4, isEligible: true, outcome: .matched(LogIndex(8)))),
        .updateAnswer(
            UpdateAnswer(
                epoch: ViewEpoch(7), round: 4, isEligible: false,
                outcome: .conflict(
                    previousIndex: LogIndex(8), conflictTerm: ViewEpoch(2), conflictIndex: LogIndex(3)))),
        .snapshotOffer(ViewEpoch(7), SnapshotMark(index: LogIndex(90), tag: 6)),
        .snapshotRequest(SnapshotFetchRequest(offset: 4_096)),
        .snapshotPart(
            SnapshotFetchPart(
                mark: SnapshotMark(index: LogIndex(90), tag: 6), offset: 4_096, data: "some bytes", isLast: false)),
    ]

    @Test("decreasing epochs, unknown kinds and out-of-range numbers are rejected")
    func refused() {
        let falling = PrimaryBackupMessage.update(Update(epoch: 7, after: 4, of: 2, [3, 2]))
        expectInvalid(falling, what: "order of epochs")
        var large = Self.messages[0].encoded().array
        large.replaceSubrange(1..<9, with: Array(repeating: 255, count: 8))
        #expect(throws: WireError.self) { try PrimaryBackupMessage(decoding: Bytes(large)) }
        #expect(throws: WireError.self) { try PrimaryBackupMessage(decoding: Bytes([12])) }
    }

    @Test("random and corrupted messages are rejected or handled without a crash")
    func random() {
        let makeBackup = { SteppedBackup(1, promised: 3, log: [1, 2, 3]) }
        let makePrimary = {
            var node = SteppedBackup(promised: 3, log: [1, 2, 3])
            node.becomePrimary()
            return node
        }
        var (backup, primary) = (makeBackup(), makePrimary())
        forEachDamaged(Self.messages) { message, random in
            if backup.node.replica.isHalted { backup = makeBackup() }
            if primary.node.role != .primary { primary = makePrimary() }
            let sender = UInt32(random.below(4))
            backup.receive(message, from: sender)
            primary.receive(message, from: sender)
        }
    }
}
