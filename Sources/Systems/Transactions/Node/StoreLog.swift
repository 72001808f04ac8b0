import ByteCoding
import ProtocolKit

/// Writes a node's log.
struct StoreLog: Sendable {
    enum Kind: UInt8 {
        /// A prepared ``Branch``.
        case prepare = 1
        /// A ``Decisions/Decision``, which is the commit point. It also commits this node's own branch.
        case decision
        /// The outcome of the branch in the record's tag: a commit timestamp, or 0 for an abort.
        case outcome
    }

    private static let chunkBytes = 64 << 10

    private var last = LogIndex.zero
    private var checkpoint = LogIndex.zero
    /// Outcomes need no sync of their own. They are written before the next record, or at the next tick.
    private var outcomes: [(id: UInt64, timestamp: UInt64)] = []

    var isFlushed: Bool { outcomes.isEmpty }
    var recordsSinceCheckpoint: UInt64 { last.rawValue - checkpoint.rawValue }

    /// Continues a recovered log, and returns the records that the checkpoint doesn't contain.
    mutating func resume(_ recovery: Recovery) -> ArraySlice<LogRecord> {
        checkpoint = recovery.snapshot?.mark.index ?? .zero
        last = max(recovery.log.last?.index ?? .zero, checkpoint)
        return recovery.log.drop { [checkpoint] in $0.index <= checkpoint }
    }

    mutating func append(_ kind: Kind, _ content: some WireCodable, _ effects: inout Effects<StoreNode>) -> Ticket {
        flush(&effects)
        last = last.next
        return effects.append(LogRecord(index: last, tag: 0, kind: kind.rawValue, payload: content.encoded()))
    }

    mutating func noteOutcome(of id: UInt64, timestamp: UInt64?) { outcomes.append((id, timestamp ?? 0)) }

    mutating func flush(_ effects: inout Effects<StoreNode>) {
        for (id, timestamp) in outcomes {
            last = last.next
            effects.append(LogRecord(index: last, tag: id, kind: Kind.outcome.rawValue, payload: timestamp.encoded()))
        }
        outcomes.removeAll(keepingCapacity: true)
    }

    /// Replaces the log by a checkpoint, which also covers the outcomes that weren't written yet.
    mutating func writeCheckpoint(_ state: borrowing ByteWriter, _ effects: inout Effects<StoreNode>) {
        outcomes.removeAll(keepingCapacity: true)
        effects.beginSnapshot(SnapshotMark(index: last, tag: 0))
        let region = state.readable
        for start in stride(from: 0, to: region.count, by: Self.chunkBytes) {
            effects.writeSnapshot(
                Bytes(copying: UnsafeRawBufferPointer(rebasing: region[start...].prefix(Self.chunkBytes))))
        }
        effects.commitSnapshot()
        effects.discardPrefix(through: last)
        effects.count(.snapshotTaken)
        checkpoint = last
    }
}
