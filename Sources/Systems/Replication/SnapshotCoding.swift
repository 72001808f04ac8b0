import ByteCoding
import ProtocolKit

/// Writes a state's snapshot to disk, a chunk at a time, from a frozen copy: no step does all of it.
///
/// Each chunk on disk has a 32-bit length prefix, because reads and transfers don't preserve chunk boundaries.
@usableFromInline
package struct SnapshotWriter<Machine: SnapshottableState>: Sendable {
    /// The mark of the complete snapshot on disk, if any.
    @usableFromInline package var stored: SnapshotMark?
    /// The frozen copy that is being written.
    @usableFromInline package var frozen: Machine.Snapshot?
    /// The snapshot that is being written or committed.
    @usableFromInline package var mark = SnapshotMark(index: .zero, tag: 0)
    /// The ticket of the snapshot that is complete but not yet durable.
    @usableFromInline package var ticket = Ticket.none
    /// Bytes of the snapshot that is being written, or was written last.
    @usableFromInline package var bytes = 0

    @usableFromInline
    package init() {}

    /// Whether chunks are left to write.
    @inlinable
    package var isWriting: Bool { frozen != nil }

    /// Whether no snapshot is in progress.
    @inlinable
    package var isIdle: Bool { frozen == nil && ticket == .none }

    /// Begins a snapshot of a state.
    ///
    /// - Parameter header: protocol-specific data, written as the first chunk.
    @usableFromInline
    package mutating func begin(
        _ machine: Machine, at mark: SnapshotMark, header: Bytes? = nil, effects: inout Effects<some ProtocolNode>
    ) {
        assert(isIdle, "one snapshot at a time")
        self.mark = mark
        bytes = 0
        frozen = machine.snapshot()
        effects.beginSnapshot(mark)
        if let header { write(header, effects: &effects) }
    }

    private mutating func write(_ chunk: Bytes, effects: inout Effects<some ProtocolNode>) {
        var length = ByteWriter(capacity: 64)
        length.write(UInt32(chunk.count))
        effects.writeSnapshot(length.bytes())
        effects.writeSnapshot(chunk)
        bytes += 4 + chunk.count
    }

    /// Writes the next chunk, or completes the snapshot after the last.
    @usableFromInline
    package mutating func writeNext(chunkBytes: Int, effects: inout Effects<some ProtocolNode>) {
        guard frozen != nil else { return }
        if let chunk = frozen!.nextChunk(bytes: chunkBytes) {
            write(chunk, effects: &effects)
        } else {
            frozen = nil
            ticket = effects.commitSnapshot()
        }
    }

    /// Abandons the snapshot being written, unless it is already complete.
    @usableFromInline
    package mutating func abandon() {
        frozen = nil
    }

    /// Handles a durable ticket, and returns whether it completes the snapshot.
    @usableFromInline
    package mutating func persisted(through durable: Ticket) -> Bool {
        guard ticket != .none, ticket <= durable else { return false }
        ticket = .none
        stored = mark
        return true
    }
}

/// Reassembles a state from arbitrarily split pieces of a stored snapshot.
@usableFromInline
package struct SnapshotAssembler<Machine: SnapshottableState>: Sendable {
    private var machine = Machine()
    private var pending: [UInt8] = []
    private let hasHeader: Bool
    /// The protocol-specific first chunk, if any.
    package private(set) var header: Bytes?

    /// A generous limit on the chunk size; real chunks hold about 64 KiB or a single item.
    private static var limit: Int { WireLimits.messageBytes }

    /// - Parameter hasHeader: whether the first chunk is the protocol's own.
    package init(hasHeader: Bool = false) {
        self.hasHeader = hasHeader
    }

    /// Takes the next piece.
    package mutating func take(_ data: Bytes) throws(WireError) {
        data.withUnsafeBytes { pending.append(contentsOf: $0) }
        guard let first = try length(at: 0), pending.count >= 4 + first else { return }
        let gathered = Bytes(pending)
        var offset = 0
        while let count = try length(at: offset), gathered.count >= offset + 4 + count {
            let chunk = gathered[offset + 4..<offset + 4 + count]
            if hasHeader, header == nil {
                header = chunk.compacted()
            } else {
                try machine.restore(chunk: chunk)
            }
            offset += 4 + count
        }
        pending = gathered[offset..<gathered.count].array
    }

    /// The length of the chunk at an offset, or nil if its length prefix is incomplete.
    private func length(at offset: Int) throws(WireError) -> Int? {
        guard pending.count >= offset + 4 else { return nil }
        let length = (0..<4).reduce(0) { $0 | Int(pending[offset + $1]) << ($1 * 8) }
        guard length <= Self.limit else {
            throw .tooLarge(what: "snapshot chunk", value: UInt64(length), limit: UInt64(Self.limit))
        }
        return length
    }

    /// The state, once all pieces are taken.
    package func finish() throws(WireError) -> Machine {
        guard pending.isEmpty, !hasHeader || header != nil else { throw .truncated }
        return machine
    }
}
