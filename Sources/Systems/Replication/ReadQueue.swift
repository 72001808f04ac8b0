import ByteCoding
import ProtocolKit

/// A read that isn't written to the log, with its place between the log's entries.
@usableFromInline
package struct PlacedRead: Sendable {
    @usableFromInline package let token: RequestToken
    @usableFromInline package let payload: Bytes
    /// The last write that the same connection had sent before: the read sees it.
    @usableFromInline package let after: LogIndex
    /// The end of the log when the read arrived. The read must not see later entries, which may be later writes of the
    /// same connection.
    @usableFromInline package let end: LogIndex

    @inlinable
    package init(token: RequestToken, payload: Bytes, after: LogIndex, end: LogIndex) {
        self.token = token
        self.payload = payload
        self.after = after
        self.end = end
    }
}

/// Queues reads until a heartbeat round confirms the leadership with a quorum (Ongaro's thesis, section 6.4).
///
/// Raft, multi-Paxos and primary-backup share this type.
///
/// **The order of a connection.** A read sees the writes that its connection had sent before it, and none that it sent
/// later. So it is answered from the state after some entry between ``PlacedRead/after`` and ``PlacedRead/end``:
/// - A read that is confirmed before its connection's last write is applied waits for that write (``ClientOrder``).
///   Committing the write doesn't confirm the read: the followers may have acknowledged the write before the read
///   arrived and then switched to a newer leader.
/// - An unconfirmed read's answer is computed before the first entry beyond `end` is applied, and held until the read
///   is confirmed. Applying never waits for a read.
///
/// **Why such an answer isn't stale.** Say that a read came at time t, and that its round, which began after t, is
/// confirmed. Then no newer leader had committed anything by t. Everything that was acknowledged by t is therefore in
/// this leader's log, at or before `end`, and is applied: a round that confirms reads begins only when the leader has
/// applied all that its predecessors committed, and an entry beyond `end` is applied after everything up to `end`. The
/// round may be confirmed long after the answer was taken: it only has to begin after t. The same holds for a read that
/// came while a lease ran: a lease says at once that there was no newer leader at t.
@usableFromInline
package struct ReadQueue<Machine: StateMachine>: Sendable {
    @usableFromInline
    package struct Batch: Sendable {
        /// The round that confirms it.
        @usableFromInline package let round: UInt64
        @usableFromInline package let count: Int

        @inlinable
        package init(round: UInt64, count: Int) {
            self.round = round
            self.count = count
        }
    }

    @usableFromInline
    package struct Round: Sendable {
        @usableFromInline package let number: UInt64
        /// The start time, before any message of the round was sent.
        @usableFromInline package let sentAt: UInt64

        @inlinable
        package init(number: UInt64, sentAt: UInt64) {
            self.number = number
            self.sentAt = sentAt
        }
    }

    /// The last writes of all connections, and confirmed reads that wait for them.
    @usableFromInline package var order = ClientOrder<PlacedRead>()
    /// Unconfirmed reads in arrival order; the first ones belong to `batches`, in order.
    @usableFromInline package var waiting = Fifo<PlacedRead>()
    /// Answers computed ahead of confirmation for the first reads in `waiting`.
    @usableFromInline package var answers = Fifo<Machine.Response>()
    /// The last entry that may be applied before the next answer must be computed.
    @usableFromInline package var horizon = LogIndex(.max)
    @usableFromInline package var batches = Fifo<Batch>()
    /// How many of `waiting` belong to a batch.
    @usableFromInline package var batched = 0
    /// The latest round begun in this leadership.
    @usableFromInline package var round = UInt64(0)
    /// The latest round that a quorum has acknowledged.
    @usableFromInline package var confirmedRound = UInt64(0)
    /// Rounds begun and not confirmed.
    @usableFromInline package var rounds = Fifo<Round>()
    /// When the confirmed round was sent: the lease runs from then.
    @usableFromInline package var leaseStart: UInt64?

    @inlinable
    package init() {}

    /// The maximum number of rounds in flight; further reads share the next round.
    @inlinable
    package static var maximumRounds: Int { 64 }

    /// Whether reads wait for a round that may begin.
    @inlinable
    package var isRoundDue: Bool { waiting.count > batched && batches.count < Self.maximumRounds }

    /// Whether a lease of `duration` nanoseconds is still valid.
    @inlinable
    package func isLeased(for duration: UInt64, at now: Now) -> Bool {
        guard let start = leaseStart else { return false }
        return now.monotonic < start &+ duration
    }

    /// Starts a heartbeat round, which covers the waiting reads if the leader may serve reads.
    ///
    /// No read index is stored. A leader applies entries as it commits them, so everything committed now is applied by
    /// the time the round is confirmed.
    @inlinable
    package mutating func beginRound(at now: UInt64, mayServe: Bool) {
        round &+= 1
        if rounds.count == 4 * Self.maximumRounds { rounds.removeFirst() }
        rounds.append(Round(number: round, sentAt: now))
        let count = waiting.count &- batched
        guard count > 0, mayServe, batches.count < Self.maximumRounds else { return }
        batches.append(Batch(round: round, count: count))
        batched &+= count
    }

    /// Records that a quorum acknowledged a round, and renews the lease from the round's send time.
    ///
    /// - Parameter leaseStart: overrides the start of the lease, for a planted fault.
    /// - Returns: how many of the first reads can be answered, by ``answer(first:from:applied:effects:)``.
    @inlinable
    package mutating func confirm(through confirmed: UInt64, leaseStart: UInt64? = nil) -> Int {
        guard confirmed > confirmedRound else { return 0 }
        confirmedRound = confirmed
        while let round = rounds.first, round.number <= confirmed {
            self.leaseStart = leaseStart ?? round.sentAt
            rounds.removeFirst()
        }
        var count = 0
        while let batch = batches.first, batch.round <= confirmed {
            count &+= batch.count
            batches.removeFirst()
        }
        return count
    }
}

// Queueing and answering reads.
extension ReadQueue {
    /// How many reads wait, confirmed or not.
    @inlinable
    package var count: Int { waiting.count &+ order.count }

    /// A connection's last write in this leadership; older writes are applied before any read is confirmed.
    @inlinable
    package func lastWrite(of connection: ConnectionID) -> LogIndex { LogIndex(order.lastWrite(of: connection)) }

    /// Keeps a read until its round is confirmed.
    @inlinable
    package mutating func append(_ read: PlacedRead) {
        waiting.append(read)
        if read.end < horizon { horizon = read.end }
    }

    /// Answers a confirmed read, at once or after its connection's last write.
    @inlinable
    package mutating func answer<Node: ProtocolNode>(
        _ read: PlacedRead, from machine: Machine, applied: LogIndex, effects: inout Effects<Node>
    ) where Node.Response == Machine.Response {
        if read.after <= applied {
            effects.reply(machine.query(read.payload), to: read.token)
        } else {
            order.wait(read, for: read.after.rawValue, of: read.token.connection)
        }
    }

    /// Answers all waiting reads, which the lease also confirms, and then the new read.
    ///
    /// This preserves the order of each connection's reads.
    @inlinable
    package mutating func answerUnderLease<Node: ProtocolNode>(
        _ read: PlacedRead, from machine: Machine, applied: LogIndex, effects: inout Effects<Node>
    ) where Node.Response == Machine.Response {
        let count = waiting.count
        if count > 0 {
            batches.removeAll()
            batched = count
            answer(first: count, from: machine, applied: applied, effects: &effects)
        }
        answer(read, from: machine, applied: applied, effects: &effects)
    }

    /// Answers the first reads that wait, which ``confirm(through:leaseStart:)`` has counted.
    @inlinable
    package mutating func answer<Node: ProtocolNode>(
        first count: Int, from machine: Machine, applied: LogIndex, effects: inout Effects<Node>
    ) where Node.Response == Machine.Response {
        guard count > 0 else { return }
        for offset in 0..<count {
            if answers.isEmpty {
                answer(waiting[offset], from: machine, applied: applied, effects: &effects)
            } else {
                effects.reply(answers[0], to: waiting[offset].token)
                answers.removeFirst()
            }
        }
        waiting.removeFirst(count)
        batched &-= count
        moveHorizon()
    }

    /// Computes the answers of reads that must not see the entry about to be applied.
    @inlinable
    package mutating func willApply(_ index: LogIndex, to machine: Machine) {
        guard index > horizon else { return }
        while answers.count < waiting.count, waiting[answers.count].end < index {
            answers.append(machine.query(waiting[answers.count].payload))
        }
        moveHorizon()
    }

    /// Answers the reads that were waiting for the write just applied.
    @inlinable
    package mutating func didApply<Node: ProtocolNode>(
        _ index: LogIndex, of connection: ConnectionID, to machine: Machine, effects: inout Effects<Node>
    ) where Node.Response == Machine.Response {
        while let read = order.takeRead(behind: index.rawValue, of: connection) {
            effects.reply(machine.query(read.payload), to: read.token)
        }
    }

    @inlinable
    package mutating func moveHorizon() {
        horizon = answers.count < waiting.count ? waiting[answers.count].end : LogIndex(.max)
    }

    /// Removes and returns all waiting reads.
    package mutating func removeAll() -> [PlacedRead] {
        var reads = (0..<waiting.count).map { waiting[$0] }
        reads += order.removeAll()
        waiting.removeAll()
        answers.removeAll()
        batches.removeAll()
        batched = 0
        horizon = LogIndex(.max)
        return reads
    }
}
