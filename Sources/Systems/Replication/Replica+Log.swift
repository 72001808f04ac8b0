import ByteCoding
import ProtocolKit

/// The result of merging a leader's entries into a follower's log.
public enum LogAgreement: Hashable, Sendable {
    /// The logs agree through this index.
    case matched(LogIndex)
    /// The entry at `previousIndex` is missing or of another term. The follower's first entry of that other term
    /// (`conflictTerm`, zero when missing) is at `conflictIndex` (Raft paper, end of section 5.3).
    case conflict(previousIndex: LogIndex, conflictTerm: Term, conflictIndex: LogIndex)
}

/// Selects which existing entries a follower overwrites.
///
/// Only `conflicting` is correct; the others are planted faults.
public enum ReplacedEntries: UInt8, Sendable { case conflicting, all, none }

// Log replication.
extension Replica where Log == EntryLog {
    /// Appends an entry on the leader.
    @inlinable
    public mutating func append(
        _ kind: EntryKind, _ payload: Bytes, tag: UInt64, effects: inout Effects<some ProtocolNode>
    ) {
        let index = LogIndex(log.lastIndex.rawValue &+ 1)
        let record = LogRecord(index: index, tag: tag, kind: kind.rawValue, payload: payload)
        effects.append(record)
        log.append(record)
    }

    /// Appends a client's command on the leader.
    ///
    /// The client is answered once it is applied.
    @inlinable
    public mutating func append(
        command request: Machine.Request, of token: RequestToken, tag: UInt64, at now: Now,
        effects: inout Effects<some ProtocolNode>
    ) {
        guard hasRoom else { return refuse(token, effects: &effects) }
        if Machine.hasDeadlines { tick(tag: tag, isBeforeCommand: true, at: now, effects: &effects) }
        append(.command, request.payload, tag: tag, effects: &effects)
        noteAppended(command: request, of: token, tag: tag)
    }

    /// Advances replicated time if a tick is due.
    ///
    /// The leader calls this on every heartbeat.
    public mutating func tick(
        tag: UInt64, isBeforeCommand: Bool = false, at now: Now, effects: inout Effects<some ProtocolNode>
    ) {
        guard let time = clock.next(for: machine, isBeforeCommand: isBeforeCommand, at: now) else { return }
        append(.tick, Tick.payload(time), tag: tag, effects: &effects)
    }

    /// Records that `ticket` covers the whole log, and returns whether the durable index advanced immediately.
    @inlinable
    public mutating func noteWritten(through ticket: Ticket) -> Bool {
        durable.note(log.lastIndex, after: ticket)
    }

    /// Merges the leader's entries, which follow the entry with index `previous` and tag `tag`.
    ///
    /// - Returns: nil if the leader contradicts a committed entry, which halts the node.
    @inlinable
    public mutating func merge(
        _ entries: ContiguousArray<LogRecord>, after previous: LogIndex, of tag: UInt64,
        replacing replaced: ReplacedEntries = .conflicting, effects: inout Effects<some ProtocolNode>
    ) -> LogAgreement? {
        guard previous == log.lastIndex, tag == log.lastTag else {
            return mergeOverlapping(entries, after: previous, of: tag, replacing: replaced, effects: &effects)
        }
        for entry in entries {
            effects.append(entry)
            log.append(entry)
        }
        return .matched(log.lastIndex)
    }

    /// The entries don't simply continue the log: some are there already, some conflict, or there is a gap.
    @usableFromInline
    package mutating func mergeOverlapping(
        _ entries: ContiguousArray<LogRecord>, after previous: LogIndex, of tag: UInt64,
        replacing replaced: ReplacedEntries, effects: inout Effects<some ProtocolNode>
    ) -> LogAgreement? {
        let match = LogIndex(previous.rawValue + UInt64(entries.count))
        // Compacted entries were committed, so they match the leader's.
        guard match > log.baseIndex else { return .matched(match) }
        if previous >= log.baseIndex, log.tag(at: previous) != tag { return conflict(at: previous) }
        for entry in entries where entry.index > log.baseIndex {
            if let known = log.tag(at: entry.index) {
                // Only a real conflict truncates: an old message must not remove what a newer one has brought.
                if known == entry.tag, replaced != .all || entry.index <= commitIndex { continue }
                if replaced == .none { continue }
                guard entry.index > commitIndex else {
                    halt("the leader's entry \(entry.index) conflicts with a committed one", effects: &effects)
                    return nil
                }
                truncate(from: entry.index, effects: &effects)
            }
            effects.append(entry)
            log.append(entry)
        }
        return .matched(match)
    }

    /// Describes a conflict at an index so that the leader can backtrack by whole terms.
    private func conflict(at index: LogIndex) -> LogAgreement {
        guard let term = log.term(at: index) else {
            return .conflict(previousIndex: index, conflictTerm: .zero, conflictIndex: log.lastIndex.next)
        }
        let first = max(log.firstIndex(withTagAtLeast: term.rawValue), commitIndex.next)
        return .conflict(previousIndex: index, conflictTerm: term, conflictIndex: first)
    }

    /// Removes the entries from an index on, in memory and on disk.
    package mutating func truncate(from index: LogIndex, effects: inout Effects<some ProtocolNode>) {
        log.truncate(from: index)
        durable.truncate(from: index)
        effects.truncateSuffix(from: index)
        effects.count(.conflictTruncated)
    }
}

// Recovery and snapshots.
extension Replica where Log == EntryLog {
    /// Restores the snapshot and the log from disk in one step.
    ///
    /// This reads about twice the size of the state, or the state plus ``ReplicaOptions/snapshotBytes`` if that is
    /// more.
    ///
    /// - Throws: `WireError` if the data can't be decoded. A log with a gap halts the node.
    public mutating func recover(_ recovery: Recovery, effects: inout Effects<some ProtocolNode>) throws(WireError) {
        if let (mark, data) = recovery.snapshot {
            machine = try snapshots.recover(mark, data)
            commitIndex = mark.index
            lastApplied = mark.index
            appliedTag = mark.tag
        }
        recoverLog(recovery.log, effects: &effects)
        discardTarget = log.baseIndex
        durable.reset(to: log.lastIndex)
    }

    /// Restores the records after the discarded prefix.
    ///
    /// If the node crashed between storing a leader's snapshot and removing the log that it replaces, this removes the
    /// log.
    private mutating func recoverLog(_ records: [LogRecord], effects: inout Effects<some ProtocolNode>) {
        let mark = snapshots.stored ?? SnapshotMark(index: .zero, tag: 0)
        log.reset(to: mark)
        guard let first = records.first, let last = records.last else {
            if mark.index > .zero { effects.discardPrefix(through: mark.index) }
            return
        }
        if first.index == mark.index.next {
            for record in records { log.append(record) }
        } else if first.index <= mark.index, last.index >= mark.index,
            records[Int(mark.index.rawValue - first.index.rawValue)].tag == mark.tag
        {
            // The tag before the first record is unknown, so that record becomes the base.
            log.reset(to: SnapshotMark(index: first.index, tag: first.tag))
            for record in records.dropFirst() { log.append(record) }
        } else if first.index <= mark.index {
            effects.truncateSuffix(from: first.index)
            effects.discardPrefix(through: mark.index)
        } else {
            halt("the log begins at \(first.index), after a gap: \(mark.index) is stored", effects: &effects)
        }
    }

    /// Starts a snapshot of the applied state.
    ///
    /// - Parameter header: the protocol's own part, if it has one.
    public mutating func beginSnapshot(header: Bytes? = nil, at now: Now, effects: inout Effects<some ProtocolNode>) {
        let mark = SnapshotMark(index: lastApplied, tag: appliedTag)
        snapshots.begin(machine, at: mark, header: header, now: now, effects: &effects)
    }

    /// Handles a durable ticket while snapshots are in progress (``ReplicaSnapshots/isPending``).
    ///
    /// - Returns: a peer's snapshot that is durable now and newer than the state, to be installed.
    public mutating func snapshotPersisted(
        through ticket: Ticket, effects: inout Effects<some ProtocolNode>
    ) -> FetchedSnapshot<Machine>? {
        switch snapshots.persisted(through: ticket) {
        case .none: return nil
        case .taken(let mark):
            effects.count(.snapshotTaken)
            compact(mark, effects: &effects)
            return nil
        case .fetched(let mark, let machine):
            return mark.index > commitIndex ? FetchedSnapshot(mark: mark, machine: machine) : nil
        }
    }

    /// Discards the entries covered by a stored snapshot, except for a short tail.
    private mutating func compact(_ mark: SnapshotMark, effects: inout Effects<some ProtocolNode>) {
        let kept = snapshots.keptTail(log, through: mark.index)
        guard kept > discardTarget else { return }
        discardTarget = kept
        effects.discardPrefix(through: kept)
    }

    /// Replaces the state with a peer's snapshot.
    ///
    /// Later entries are kept if the log matches the snapshot's last entry.
    ///
    /// - Returns: whether the log was replaced, too.
    public mutating func install(_ snapshot: FetchedSnapshot<Machine>, effects: inout Effects<some ProtocolNode>)
        -> Bool
    {
        let mark = snapshot.mark
        machine = snapshot.machine
        commitIndex = mark.index
        lastApplied = mark.index
        appliedTag = mark.tag
        effects.count(.snapshotInstalled)
        disconnectClients(skippedBy: mark, effects: &effects)
        let isInLog = log.tag(at: mark.index) == mark.tag
        if isInLog {
            log.discard(through: mark.index)
        } else {
            // The log on disk may be compacted further than the log in memory.
            let first = max(log.baseIndex, discardTarget).next
            if log.lastIndex >= first { effects.truncateSuffix(from: first) }
            log.reset(to: mark)
            durable.reset(to: mark.index)
        }
        effects.discardPrefix(through: mark.index)
        discardTarget = log.baseIndex
        return !isInLog
    }
}
