import ByteCoding
import ProtocolKit

// Serving clients on the leader, and applying committed entries.
extension Replica {
    /// Makes this node the leader.
    ///
    /// - Parameter start: see ``leadershipStart``.
    public mutating func beginLeading(from start: LogIndex, at now: Now) {
        leader = id
        leadershipStart = start
        reads = ReadQueue()
        uncommittedBytes = 0
        clock.restart(machine.replicatedMilliseconds, at: now)
        snapshots.abandonFetch()
    }

    /// Steps down as leader.
    ///
    /// Reads are redirected, since they have no effect. Commands keep waiting, because they may still be committed.
    public mutating func endLeading(effects: inout Effects<some ProtocolNode>) {
        leader = nil
        leadershipStart = LogIndex(.max)
        for read in reads.removeAll() { redirect(read.token, effects: &effects) }
        reads = ReadQueue()
    }

    /// Whether the leader has applied everything that its predecessors committed.
    ///
    /// Until then it doesn't know the commit index and must not serve reads.
    @inlinable
    public var mayServeReads: Bool { lastApplied >= leadershipStart }

    /// Whether there is room for another command.
    @inlinable
    package var hasRoom: Bool {
        log.lastIndex.rawValue &- lastApplied.rawValue < UInt64(options.maximumUncommittedEntries)
            && uncommittedBytes < options.maximumUncommittedBytes
    }

    /// Records that a client waits for the log's last entry, its command.
    @inlinable
    package mutating func noteAppended(command request: Machine.Request, of token: RequestToken, tag: UInt64) {
        uncommittedBytes &+= request.payload.count
        pending.append(token, at: log.lastIndex, tag: tag)
        reads.order.note(write: log.lastIndex.rawValue, of: token.connection)
        if Machine.givesNotices { sessions.note(request.session, at: token.connection) }
    }

    /// Serves a request without confirming leadership: answers a read from the state, or appends a command.
    @inlinable
    public mutating func accept<Node: ProtocolNode>(
        _ request: Machine.Request, of token: RequestToken, tag: UInt64 = 0, at now: Now, effects: inout Effects<Node>
    ) where Node.Response == Machine.Response, Log == EntryLog {
        if request.isRead {
            read(request, token, isLeased: true, effects: &effects)
        } else {
            append(command: request, of: token, tag: tag, at: now, effects: &effects)
        }
    }

    /// Commits the entries through an index, applies them, and answers the clients that wait for them. An index that is
    /// committed already changes nothing.
    @inlinable
    public mutating func commit<Node: ProtocolNode>(
        through index: LogIndex, effects: inout Effects<Node>
    ) where Node.Response == Machine.Response {
        guard index > commitIndex else { return }
        commitIndex = index
        apply(through: index, effects: &effects)
    }

    /// Serves a read without logging it. The read is answered at once under a lease, and otherwise when a round that
    /// begins now or later is confirmed.
    @inlinable
    public mutating func read<Node: ProtocolNode>(
        _ request: Machine.Request, _ token: RequestToken, isLeased: Bool, effects: inout Effects<Node>
    ) where Node.Response == Machine.Response {
        guard reads.count < options.maximumWaitingReads else { return refuse(token, effects: &effects) }
        if Machine.givesNotices { sessions.note(request.session, at: token.connection) }
        let write = options.readsOvertakeWrites ? .zero : reads.lastWrite(of: token.connection)
        let read = PlacedRead(token: token, payload: request.payload, after: write, end: log.lastIndex)
        if isLeased {
            reads.answerUnderLease(read, from: machine, applied: lastApplied, effects: &effects)
        } else {
            reads.append(read)
        }
    }

    /// A quorum has acknowledged a round: answers the reads that it confirms.
    ///
    /// - Parameter leaseStart: overrides the start of the lease, for a planted fault.
    @inlinable
    public mutating func confirmReads<Node: ProtocolNode>(
        through round: UInt64, leaseStart: UInt64? = nil, effects: inout Effects<Node>
    ) where Node.Response == Machine.Response {
        let count = reads.confirm(through: round, leaseStart: leaseStart)
        reads.answer(first: count, from: machine, applied: lastApplied, effects: &effects)
    }

    /// Applies the entries through an index, and answers the clients that wait for them.
    @inlinable
    public mutating func apply<Node: ProtocolNode>(
        through last: LogIndex, effects: inout Effects<Node>
    ) where Node.Response == Machine.Response {
        var hints: (sooner: UInt64, later: UInt64) = (0, 0)
        while lastApplied < last {
            let index = LogIndex(lastApplied.rawValue &+ 1)
            if hints.sooner != 0 { machine.prefetch(hint: hints.sooner) }
            hints = (hints.later, last.rawValue &- index.rawValue >= 4 ? prefetch(after: index, through: last) : 0)
            let record = log[index]
            reads.willApply(index, to: machine)
            var client: RequestToken?
            if record.kind == EntryKind.command.rawValue {
                let response = machine.apply(record.payload, at: index)
                client = pending.take(index, tag: record.tag)
                if let client {
                    effects.reply(response, to: client)
                    reads.didApply(index, of: client.connection, to: machine, effects: &effects)
                }
                if pending.hasOthers(through: index) { settleOthers(record, response, effects: &effects) }
                clock.hasCommands = true
                if index > leadershipStart { uncommittedBytes &-= record.payload.count }
            } else {
                if record.kind == EntryKind.tick.rawValue { machine.applyTick(record.payload) }
                if record.kind == EntryKind.noOperation.rawValue { machine.leaderChanged() }
                if pending.hasOthers(through: index) { settleOthers(record, nil, effects: &effects) }
            }
            if Machine.givesNotices { giveNotices(after: record, isOwn: client != nil, effects: &effects) }
            snapshots.appliedBytes &+= record.payload.count &+ 32
            lastApplied = index
            appliedTag = record.tag
        }
    }

    /// Loads an entry into the cache, and announces an earlier one to the state machine. Returns its hint.
    @inlinable @inline(never)
    func prefetch(after index: LogIndex, through last: LogIndex) -> UInt64 {
        log[min(last, LogIndex(index.rawValue &+ 6))].payload.prefetch()
        let announced = LogIndex(index.rawValue &+ 4)
        return log[announced].kind == EntryKind.command.rawValue ? machine.prefetch(log[announced].payload) : 0
    }

    /// Disconnects the clients that miss replies or notices because a snapshot is installed in place of log entries.
    /// They reconnect and query the state.
    public mutating func disconnectClients(skippedBy mark: SnapshotMark, effects: inout Effects<some ProtocolNode>) {
        for connection in pending.removeAll(through: mark.index) { effects.disconnect(connection) }
        if Machine.givesNotices { for connection in sessions.removeAll() { effects.disconnect(connection) } }
    }

    /// Settles overwritten commands: replies if another leader restored the entry, and redirects the client otherwise.
    @usableFromInline
    package mutating func settleOthers<Node: ProtocolNode>(
        _ record: LogRecord, _ response: Machine.Response?, effects: inout Effects<Node>
    ) where Node.Response == Machine.Response {
        for command in pending.takeOthers(through: record.index) {
            if let response, command.index == record.index, command.tag == record.tag {
                effects.reply(response, to: command.token)
            } else {
                redirect(command.token, effects: &effects)
            }
        }
    }

    /// Sends the notices that an entry has produced to those sessions that are connected to this node.
    ///
    /// - Parameter isOwn: whether the entry is a command whose client waits here.
    @usableFromInline
    package mutating func giveNotices<Node: ProtocolNode>(
        after record: LogRecord, isOwn: Bool, effects: inout Effects<Node>
    ) where Node.Response == Machine.Response {
        if record.kind == EntryKind.command.rawValue, !isOwn {
            sessions.forget(Machine.Request(payload: record.payload).session)
        }
        for notice in machine.takeNotices() {
            if let connection = sessions.connection(of: notice.session) {
                effects.notify(notice.notice, to: connection)
            }
        }
    }
}
