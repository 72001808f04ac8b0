import KeyValue
import ByteCoding
import ProtocolKit
import Testing

@testable import Consensus

@Suite("Primary-backup: an asynchronous primary's writes may be lost")
struct PrimaryBackupRollbackTests {
    typealias Stepped = SteppedBackup

    private var options: PrimaryBackupOptions {
        var options = PrimaryBackupOptions()
        options.mode = .asynchronous
        options.replica.snapshotBytes = 600
        options.replica.snapshotChunkBytes = 16
        return options
    }

    /// An active primary that has acknowledged and applied `count` unreplicated writes.
    private func primary(_ count: UInt64) -> Stepped {
        var node = SteppedBackup.established(options: options)
        for sequence in 0..<count {
            node.request(.put(key: "k", value: Bytes("\(sequence)")), sequence)
            #expect(node.updates(to: 1).isEmpty, "what isn't durable isn't shipped")
            node.persist()
            #expect(node.replies == [.done])
            #expect(node.updates(to: 1).map(\.wantsAnswer) == [false])
        }
        return node
    }

    @Test("a write is answered after the local sync, and the log shipped afterwards")
    func answersAtOnce() {
        let node = primary(3)
        #expect(node.node.replica.commitIndex == LogIndex(1))
        #expect(node.node.replica.lastApplied == LogIndex(4))
        #expect(node.value == .value("2"))
    }

    @Test("a deposed primary truncates its conflicting entries and rolls back its state")
    func takesBack() {
        var node = primary(3)
        node.receive(.update(Update(epoch: 4, after: 1, of: 3, [4], commit: 1)), from: 1)
        #expect(node.count(.conflictTruncated) == 1)
        #expect(node.epochs == [3, 4])
        #expect(node.value == .absent)
        node.receive(.update(Update(epoch: 4, after: 2, of: 4, [], commit: 2)), from: 1)
        #expect(node.value == .value("4.2"))
    }

    @Test("snapshots contain only committed entries")
    func snapshotsWait() {
        var node = primary(20)
        #expect(node.node.frozen != nil)
        #expect(node.node.replica.snapshots.writer.isIdle)
        node.match(10, from: 1)
        #expect(node.node.replica.snapshots.writer.isIdle)
        node.match(21, from: 1)
        #expect(!node.node.replica.snapshots.writer.isIdle)
        #expect(node.node.replica.snapshots.writer.mark.index <= LogIndex(21))
    }

    @Test("with a snapshot stored, the state is read back from it and the log")
    func rebuilds() {
        var node = primary(20)
        node.match(21, from: 1)
        for _ in 0..<100 where node.node.replica.snapshots.stored == nil { node.persist() }
        #expect(node.node.replica.snapshots.stored != nil)
        for sequence in 20..<25 as Range<UInt64> {
            node.request(.put(key: "k", value: "lost"), sequence)
            node.persist()
        }
        #expect(node.value == .value("lost"))
        node.receive(.update(Update(epoch: 4, after: 21, of: 3, [4], commit: 21)), from: 1)
        var reads = 0
        while node.node.rebuilding != nil, reads < 100 {
            #expect(PrimaryBackupSystem.replicaState(of: node.node) == nil, "a state that isn't complete is hidden")
            node.readSnapshot()
            reads += 1
        }
        #expect(reads > 1)
        #expect(node.value == .value("19"))
        #expect(node.node.replica.lastApplied == LogIndex(21))
    }

    @Test("backups report their progress in replies to heartbeats")
    func heartbeats() {
        var node = primary(2)
        node.heartbeat()
        #expect(node.updates(to: 1).map(\.wantsAnswer) == [true])
        var backup = Stepped(1, options: options)
        backup.receive(.update(Update(epoch: 3, after: 0, of: 0, [3, 3], wantsAnswer: false)), from: 0)
        backup.persist()
        #expect(backup.answers(to: 0).isEmpty)
        backup.receive(.update(Update(epoch: 3, after: 2, of: 3, [], round: 5)), from: 0)
        #expect(backup.answers(to: 0).map(\.answer.outcome) == [.matched(LogIndex(2))])
    }
}
