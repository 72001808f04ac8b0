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

    /// The last piece of the checkpoint in progress; nil without one.
    private var ending: Bytes?

    var isCheckpointing: Bool { ending != nil }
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

    /// Begins a checkpoint of the state after the last record.
    ///
    /// - Parameter ending: its last piece.
    mutating func beginCheckpoint(ending: Bytes, _ effects: inout Effects<StoreNode>) {
        // A crash may come before the checkpoint is complete, so the log needs these too.
        flush(&effects)
        effects.beginSnapshot(SnapshotMark(index: last, tag: 0))
        (checkpoint, self.ending) = (last, ending)
    }

    /// Completes the checkpoint, and discards the records that it covers.
    mutating func endCheckpoint(_ effects: inout Effects<StoreNode>) {
        guard let ending = ending.take() else { return }
        for start in stride(from: 0, to: ending.count, by: Self.chunkBytes) {
            effects.writeSnapshot(ending[start..<min(ending.count, start + Self.chunkBytes)])
        }
        effects.commitSnapshot()
        effects.discardPrefix(through: checkpoint)
        effects.count(.snapshotTaken)
    }
}
