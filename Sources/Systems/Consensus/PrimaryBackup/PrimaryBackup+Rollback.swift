import ProtocolKit
import Replication

/// A state that is read back from the local snapshot.
@usableFromInline
struct Rebuilding<Machine: StateMachine>: Sendable {
    let mark: SnapshotMark
    var nextOffset = UInt64(0)
    var assembler = SnapshotAssembler<Machine>()
}

// An asynchronous primary applies entries that may still be lost. They are kept out of snapshots, and rolled back if
// another primary overwrites them.
extension PrimaryBackup {
    /// Starts a snapshot of the applied state as soon as all of it is committed.
    @usableFromInline
    mutating func beginSnapshot(at now: Now, effects: inout Effects<Self>) {
        guard replica.snapshots.writer.isIdle, rebuilding == nil else { return }
        let state = frozen ?? (replica.machine, SnapshotMark(index: replica.lastApplied, tag: replica.appliedTag))
        let isCommitted = state.mark.index <= replica.commitIndex
        frozen = isCommitted ? nil : state
        if isCommitted { replica.snapshots.begin(state.machine, at: state.mark, now: now, effects: &effects) }
    }

    /// Whether applied entries have been overwritten.
    @inlinable
    var hasLostApplied: Bool { rebuilding == nil && replica.log.tag(at: replica.lastApplied) != replica.appliedTag }

    /// Rebuilds the state from the stored snapshot, if any, and the committed entries after it.
    @usableFromInline
    mutating func rollBack(effects: inout Effects<Self>) {
        replica.machine = Machine()
        (replica.lastApplied, replica.appliedTag) = (.zero, 0)
        replica.snapshots.appliedBytes = 0
        frozen = nil
        rebuilding = replica.snapshots.stored.map { Rebuilding(mark: $0) }
        if rebuilding == nil { apply(effects: &effects) } else { readBack(effects: &effects) }
    }

    /// The transfer ID for local snapshot reads; reads for a peer use that peer's ID.
    var ownTransfer: UInt64 { UInt64(replica.id.rawValue) }

    private func readBack(effects: inout Effects<Self>) {
        effects.readSnapshot(
            transfer: ownTransfer, offset: rebuilding?.nextOffset ?? 0,
            maximumBytes: options.replica.snapshotChunkBytes)
    }

    /// A part of the local snapshot has been read.
    mutating func rebuild(from part: SnapshotPart, effects: inout Effects<Self>) {
        guard let mark = rebuilding?.mark else { return }
        guard part.mark == mark else { return rollBack(effects: &effects) }
        guard part.offset == rebuilding?.nextOffset else { return }
        do {
            try rebuilding!.assembler.take(part.data)
            rebuilding!.nextOffset += UInt64(part.data.count)
            guard part.isLast else { return readBack(effects: &effects) }
            replica.machine = try rebuilding!.assembler.finish()
            (replica.lastApplied, replica.appliedTag) = (mark.index, mark.tag)
            rebuilding = nil
            apply(effects: &effects)
        } catch {
            replica.halt("the stored snapshot can't be read: \(error)", effects: &effects)
        }
    }
}
