import ByteCoding
import ProtocolKit

/// A message type that supports snapshot transfer.
public protocol SnapshotMessages: WireCodable, Sendable {
    /// Wraps a request for snapshot parts.
    static func snapshotRequest(_ request: SnapshotFetchRequest) -> Self
    /// Wraps a snapshot part.
    static func snapshotPart(_ part: SnapshotFetchPart) -> Self
}

/// A peer's snapshot, complete and durable.
public struct FetchedSnapshot<Machine: StateMachine>: Sendable {
    package let mark: SnapshotMark
    package let machine: Machine

    package init(mark: SnapshotMark, machine: Machine) {
        self.mark = mark
        self.machine = machine
    }
}

/// Stores and writes a replica's snapshots, and fetches a peer's when the entries it needs have been compacted.
public struct ReplicaSnapshots<Machine: StateMachine>: Sendable {
    /// The minimum bytes of applied commands between snapshots.
    @usableFromInline package let dueBytes: Int
    /// The chunk size for writing and sending snapshots.
    @usableFromInline package let chunkBytes: Int
    /// Nanoseconds after which a peer that is silent is asked again.
    @usableFromInline package let patience: UInt64
    /// Whether snapshots begin with a protocol-specific header.
    @usableFromInline package let hasHeader: Bool

    /// The header of the last recovered or fetched snapshot.
    package private(set) var header: Bytes?
    @usableFromInline package var writer = SnapshotWriter<Machine>()
    @usableFromInline package var fetch: SnapshotFetch<Machine>?
    /// When a peer last asked for a part of the stored snapshot.
    @usableFromInline package var servedAt: UInt64?
    /// Bytes applied since the last snapshot.
    @usableFromInline package var appliedBytes = 0

    /// The snapshot that a ticket made durable, if any.
    package enum Event {
        case none
        /// A snapshot of the local state.
        case taken(SnapshotMark)
        /// A peer's snapshot, with the state.
        case fetched(SnapshotMark, Machine)
    }

    package init(dueBytes: Int, chunkBytes: Int, patience: UInt64, hasHeader: Bool = false) {
        self.dueBytes = dueBytes
        self.chunkBytes = chunkBytes
        self.patience = patience
        self.hasHeader = hasHeader
    }

    /// The number of parts sent, one after another, in reply to a request.
    package static var partsPerRequest: Int { 16 }

    /// The mark of the snapshot on disk.
    @inlinable
    package var stored: SnapshotMark? { writer.stored }

    /// The bytes of applied commands that trigger the next snapshot.
    ///
    /// This is at least the size of the last snapshot, so that a large state isn't rewritten constantly and recovery
    /// reads at most about as much log as snapshot.
    @inlinable
    package var threshold: Int { max(dueBytes, writer.bytes) }

    /// Whether it is time to start a snapshot.
    @inlinable
    public var isDue: Bool { appliedBytes >= threshold }

    /// Whether a snapshot is being committed or fetched, so that ``persisted(through:)`` must be called.
    @inlinable
    public var isPending: Bool { writer.ticket != .none || fetch != nil }

    /// The state of the snapshot that was found on disk.
    package mutating func recover(_ mark: SnapshotMark, _ data: Bytes) throws(WireError) -> Machine {
        var assembler = SnapshotAssembler<Machine>(hasHeader: hasHeader)
        try assembler.take(data)
        let machine = try assembler.finish()
        header = assembler.header
        writer.stored = mark
        writer.bytes = data.count
        return machine
    }

    /// Begins a snapshot of a state, if none is in progress.
    ///
    /// - Parameter header: protocol-specific data to include.
    @usableFromInline
    package mutating func begin(
        _ machine: Machine, at mark: SnapshotMark, header: Bytes? = nil, now: Now,
        effects: inout Effects<some ProtocolNode>
    ) {
        guard writer.isIdle, fetch == nil, mark.index > (stored?.index ?? .zero) else { return }
        // A new snapshot would restart a peer's fetch, so postpone it, up to a limit.
        if let servedAt, now.monotonic < servedAt + 2 * patience, appliedBytes < 8 * threshold { return }
        appliedBytes = 0
        writer.begin(machine, at: mark, header: header, effects: &effects)
    }

    /// Writes one chunk per event loop pass, or one per millisecond on an idle node.
    @usableFromInline
    package mutating func continueWriting(at now: Now, effects: inout Effects<some ProtocolNode>) {
        writer.writeNext(chunkBytes: chunkBytes, effects: &effects)
        if writer.isWriting { effects.setTimer(ReplicaTimer.writing, at: now.monotonic + .milliseconds(1)) }
    }

    /// Handles a durable ticket.
    ///
    /// If it completes both a local and a fetched snapshot, the fetched one wins: it started later and replaced the
    /// other.
    package mutating func persisted(through ticket: Ticket) -> Event {
        let isTaken = writer.persisted(through: ticket)
        guard let fetch, let complete = fetch.complete, complete.ticket <= ticket, let mark = fetch.mark else {
            return isTaken ? .taken(writer.mark) : .none
        }
        header = fetch.assembler.header
        writer.stored = mark
        writer.bytes = Int(fetch.nextOffset)
        self.fetch = nil
        appliedBytes = 0
        return .fetched(mark, complete.machine)
    }

    /// Returns how far to compact the log once a stored snapshot covers `index`.
    ///
    /// A short tail is kept so that slightly lagging followers don't need the whole snapshot.
    package func keptTail(_ log: some ReplicaLog, through index: LogIndex) -> LogIndex {
        var kept = index
        var bytes = 0
        while kept > log.baseIndex, index.rawValue - kept.rawValue < 4_096 {
            bytes += log[kept].payload.count + 32
            if bytes > dueBytes / 4 { break }
            kept = kept.previous
        }
        return kept
    }
}

// Fetching.
extension ReplicaSnapshots {
    /// Fetches a peer's snapshot, unless one is on its way.
    package mutating func beginFetch<Node: ProtocolNode>(
        from peer: NodeID, at now: Now, effects: inout Effects<Node>
    ) where Node.Message: SnapshotMessages {
        guard fetch == nil else { return }
        fetch = SnapshotFetch(source: peer, hasHeader: hasHeader)
        ask(at: now, effects: &effects)
    }

    private mutating func ask<Node: ProtocolNode>(
        at now: Now, effects: inout Effects<Node>
    ) where Node.Message: SnapshotMessages {
        guard let source = fetch?.source, let request = fetch?.request(at: now) else { return }
        effects.send(.snapshotRequest(request), to: source)
        effects.setTimer(ReplicaTimer.fetching, at: now.monotonic + patience)
    }

    /// Repeats the request if no part has arrived in time, and eventually abandons the fetch.
    package mutating func retryFetch<Node: ProtocolNode>(
        at now: Now, effects: inout Effects<Node>
    ) where Node.Message: SnapshotMessages {
        guard let askedAt = fetch?.askedAt, fetch?.complete == nil else { return }
        guard now.monotonic >= askedAt + patience else {
            return effects.setTimer(ReplicaTimer.fetching, at: askedAt + patience)
        }
        if fetch!.attempts < 4 { ask(at: now, effects: &effects) } else { fetch = nil }
    }

    /// Gives up a fetch that isn't complete.
    package mutating func abandonFetch() {
        if fetch?.complete == nil { fetch = nil }
    }

    /// Handles a received part, provided that its snapshot is ahead of `decided`.
    ///
    /// - Parameter isHeader: validates the protocol-specific header.
    package mutating func take<Node: ProtocolNode>(
        _ part: SnapshotFetchPart, from peer: NodeID, decided: LogIndex, at now: Now, effects: inout Effects<Node>,
        isHeader: (Bytes) -> Bool = { _ in true }
    ) where Node.Message: SnapshotMessages {
        guard fetch?.source == peer else { return }
        guard part.mark.index > decided else { return abandonFetch() }
        // The fetched snapshot supersedes the local one being written.
        if fetch?.mark == nil { writer.abandon() }
        switch fetch!.take(part, effects: &effects, isHeader: isHeader) {
        case .ask: ask(at: now, effects: &effects)
        case .malformed: fetch = nil
        case .nothing, .stored: fetch?.askedAt = now.monotonic
        }
    }
}

// Serving.
extension ReplicaSnapshots {
    /// Handles a peer's request for parts of the stored snapshot.
    package mutating func serve(
        _ request: SnapshotFetchRequest, to peer: NodeID, at now: Now, effects: inout Effects<some ProtocolNode>
    ) {
        guard stored != nil else { return }
        servedAt = now.monotonic
        read(for: peer, from: request.offset, count: Self.partsPerRequest, effects: &effects)
    }

    /// Asks for a part of the stored snapshot. The transfer's name holds the peer and how many parts follow.
    private func read(for peer: NodeID, from offset: UInt64, count: Int, effects: inout Effects<some ProtocolNode>) {
        effects.readSnapshot(
            transfer: UInt64(count - 1) << 32 | UInt64(peer.rawValue), offset: offset, maximumBytes: chunkBytes)
    }

    /// Sends a part that has been read, and reads the next one.
    package func send<Node: ProtocolNode>(
        _ part: SnapshotPart, effects: inout Effects<Node>
    ) where Node.Message: SnapshotMessages {
        let message = SnapshotFetchPart(mark: part.mark, offset: part.offset, data: part.data, isLast: part.isLast)
        let peer = NodeID(UInt32(truncatingIfNeeded: part.transfer))
        effects.send(.snapshotPart(message), to: peer)
        let count = Int(part.transfer >> 32)
        guard count > 0, !part.isLast else { return }
        read(for: peer, from: part.offset + UInt64(part.data.count), count: count, effects: &effects)
    }
}
