import ByteCoding
import ProtocolKit
import Replication

/// The primary's state for a current or prospective backup.
@usableFromInline
struct Backup: Sendable {
    @usableFromInline let id: NodeID
    /// The backup's index among all nodes.
    @usableFromInline let place: Int
    @usableFromInline var progress: Progress
    /// When the backup last made progress or was fully caught up.
    @usableFromInline var progressAt = UInt64(0)
    /// Whether the backup may count towards quorums and views; false until it has replied.
    @usableFromInline var isEligible = false
    /// Whether the node has lost its disk since the epoch began, or before.
    @usableFromInline var isReplacement = false
    /// The latest view of the epoch that the backup is known to have accepted.
    var acceptedChange = UInt64(0)
    /// Whether the primary has stopped waiting for the backup, which only a planted fault causes.
    @usableFromInline var isGivenUp = false
}

// The primary: serving requests, replicating and committing.
extension PrimaryBackup {
    /// Appends a command to the log, or answers a read from memory once that is safe.
    @inlinable
    mutating func accept(_ request: Request, _ token: RequestToken, at now: Now, effects: inout Effects<Self>) {
        guard role == .primary else { return replica.redirect(token, effects: &effects) }
        if request.isRead { return read(request, token, at: now, effects: &effects) }
        replica.append(command: request, of: token, tag: promised.rawValue, at: now, effects: &effects)
        if options.batchEntries == 1 { ship(at: now, effects: &effects) }
    }

    /// Sends each node as many missing entries as its window allows, and the current round if it is new.
    @inlinable
    mutating func ship(at now: Now, effects: inout Effects<Self>) {
        if replica.reads.isRoundDue, mayServeReads { beginRound(at: now) }
        // An asynchronous primary ships entries after replying; a synchronous one writes in parallel with its backups.
        let last = options.isSynchronous ? replica.log.lastIndex : replica.durable.index
        // Nodes at the same position share one array of entries.
        var first = LogIndex.zero
        var entries = ContiguousArray<LogRecord>()
        for position in peers.indices {
            while isReady(position), peers[position].progress.next <= last {
                let next = peers[position].progress.next
                if next != first {
                    guard next > replica.log.baseIndex else {
                        offerSnapshot(to: position, effects: &effects)
                        break
                    }
                    entries = replica.log.entries(
                        from: next, through: last, count: options.batchEntries, bytes: options.batchBytes)
                    first = next
                }
                sendUpdate(entries, to: position, effects: &effects)
            }
            if peers[position].progress.sentRound < replica.reads.round {
                sendUpdate([], to: position, effects: &effects)
            }
        }
        if peers.isEmpty { confirmRounds(at: now, effects: &effects) }
    }

    /// Whether flow control counts entries instead of messages, because asynchronous backups answer only heartbeats.
    @inlinable
    func isStreaming(to position: Int) -> Bool {
        !options.isSynchronous && peers[position].progress.mode == .replicate
    }

    /// Whether entries may be sent to a node now.
    @inlinable
    func isReady(_ position: Int) -> Bool {
        isStreaming(to: position)
            ? shippedEntries(position) < options.maximumShippedEntries : peers[position].progress.isReady
    }

    /// The number of entries sent to a node but not acknowledged.
    @inlinable
    func shippedEntries(_ position: Int) -> UInt64 {
        peers[position].progress.next.rawValue &- peers[position].progress.match.rawValue &- 1
    }

    @inlinable
    mutating func sendUpdate(
        _ entries: ContiguousArray<LogRecord>, to position: Int, effects: inout Effects<Self>
    ) {
        let previous = peers[position].progress.previous
        // An empty message to a node whose next entry is compacted away claims nothing about its log.
        let known = replica.log.term(at: previous)
        let wantsAnswer =
            !isStreaming(to: position) || peers[position].progress.sentRound < replica.reads.round
            || shippedEntries(position) > options.maximumShippedEntries / 2
        let message = Update(
            epoch: promised, previousIndex: known == nil ? .zero : previous, previousEpoch: known ?? .zero,
            commitIndex: replica.commitIndex, round: replica.reads.round, wantsAnswer: wantsAnswer, entries: entries)
        effects.send(.update(message), to: peers[position].id, after: hardStateTicket)
        peers[position].progress.sentRound = replica.reads.round
        guard !entries.isEmpty else { return }
        let last = LogIndex(previous.rawValue &+ UInt64(entries.count))
        if isStreaming(to: position) {
            peers[position].progress.next = last.next
        } else {
            peers[position].progress.sent(through: last)
        }
    }

    /// Tells a node whose next entry is compacted away to fetch the primary's snapshot.
    @usableFromInline
    mutating func offerSnapshot(to position: Int, effects: inout Effects<Self>) {
        guard let mark = replica.snapshots.stored else { return }
        peers[position].progress.mode = .snapshot
        effects.send(.snapshotOffer(promised, mark), to: peers[position].id, after: hardStateTicket)
    }

    /// Handles a node's reply.
    @inlinable
    mutating func handle(_ message: UpdateAnswer, from: NodeID, at now: Now, effects: inout Effects<Self>) {
        guard role == .primary, message.epoch == promised, let position = position(of: from) else { return }
        if message.isEligible {
            // Ignore a stale reply from before the node lost its disk.
            guard !peers[position].isReplacement else { return }
            peers[position].progress.contact = now.monotonic
            peers[position].isEligible = true
        } else if !peers[position].isReplacement {
            replaced(position)
        }
        switch message.outcome {
        case .matched(let match): matched(position, match, at: now, effects: &effects)
        case .conflict(let previous, let epoch, let index):
            peers[position].progressAt = now.monotonic
            // The node lost its disk again while catching up.
            if !message.isEligible, index <= peers[position].progress.match { return replaced(position) }
            peers[position].progress.backtrack(previous, epoch, index, in: replica.log)
        }
        if message.isEligible, message.round > peers[position].progress.acknowledgedRound {
            peers[position].progress.acknowledgedRound = min(message.round, replica.reads.round)
            confirmRounds(at: now, effects: &effects)
        }
    }

    /// Resets the progress of a node that lost its disk and excludes it from quorums.
    @usableFromInline
    mutating func replaced(_ position: Int) {
        peers[position].isReplacement = true
        peers[position].isEligible = false
        peers[position].progress = Progress(window: options.window, after: replica.log.lastIndex)
        peers[position].progress.sentRound = replica.reads.round
    }

    /// Records that a node's log durably matches the primary's through an index.
    @inlinable
    mutating func matched(_ position: Int, _ match: LogIndex, at now: Now, effects: inout Effects<Self>) {
        // A reply for entries that were never sent must come from another cluster.
        guard match <= replica.log.lastIndex else { return }
        let isMore = peers[position].progress.matched(match, base: replica.log.baseIndex)
        if isMore || match == replica.log.lastIndex { peers[position].progressAt = now.monotonic }
        guard isMore else { return }
        advance(effects: &effects)
        if view == nil, proposed == nil { reviewMembership(at: now, effects: &effects) }
    }

    /// Commits the entries that are durable on all members and replies to clients.
    @inlinable
    mutating func advance(effects: inout Effects<Self>) {
        guard let view else { return }
        let held = heldByAll(view)
        if held > replica.commitIndex { replica.commitIndex = held }
        apply(effects: &effects)
    }

    /// The last index that is durable on all members of both the current and the proposed view.
    ///
    /// During a view change, the next primary could come from either.
    @inlinable
    func heldByAll(_ view: View) -> LogIndex {
        var held = replica.durable.index
        guard waitsForBackups else { return held }
        let members = proposed.map { view.members.union($0.members) } ?? view.members
        for position in peers.indices where peers[position].progress.match < held {
            if members.contains(peers[position].place), !peers[position].isGivenUp {
                held = peers[position].progress.match
            }
        }
        return held
    }

    /// Applies the committed entries and, on an asynchronous primary, all locally durable ones.
    @inlinable
    mutating func apply(effects: inout Effects<Self>) {
        guard rebuilding == nil else { return }
        let isAhead = !options.isSynchronous && role == .primary && view != nil
        let last = isAhead ? max(replica.commitIndex, replica.durable.index) : replica.commitIndex
        replica.apply(through: last, effects: &effects)
    }

    /// Sends a heartbeat round, which also renews the lease.
    mutating func heartbeat(at now: Now, effects: inout Effects<Self>) {
        guard role == .primary else { return }
        guard hasMajorityContact(at: now) else { return stepDown(at: now, effects: &effects) }
        replica.tick(tag: promised.rawValue, at: now, effects: &effects)
        beginRound(at: now)
        for position in peers.indices {
            peers[position].progress.isProbing = false
            peers[position].isGivenUp = isGivenUp(peers[position], at: now)
            // Messages in flight may be lost, and no reply can reveal that once the preceding entry is compacted.
            if peers[position].progress.mode != .probe, peers[position].progress.next <= replica.log.baseIndex {
                offerSnapshot(to: position, effects: &effects)
            }
        }
        reviewMembership(at: now, effects: &effects)
        advance(effects: &effects)
        ship(at: now, effects: &effects)
        effects.setTimer(PrimaryBackupTimer.heartbeat, at: now.monotonic + options.heartbeatInterval)
    }

    /// Whether a majority has been heard from within a timeout: a primary that was cut off stops serving.
    private func hasMajorityContact(at now: Now) -> Bool {
        1 + peers.count { $0.progress.contact + options.timeout > now.monotonic } >= majority
    }
}

// Reads from the primary's memory: it asks a majority whether it still is the primary, or holds a lease.
extension PrimaryBackup {
    @inlinable
    mutating func read(_ request: Request, _ token: RequestToken, at now: Now, effects: inout Effects<Self>) {
        if leavesOut(.readWithoutCheck) {
            return effects.reply(replica.machine.query(request.payload), to: token)
        }
        replica.read(request, token, isLeased: options.reads == .lease && holdsLease(at: now), effects: &effects)
    }

    /// Whether the primary holds a valid lease from a majority.
    ///
    /// Each node refuses promises for the timeout after *receiving* the round, hence at least that long after it was
    /// *sent*. The lease is 10% shorter to allow for clock drift.
    @inlinable
    func holdsLease(at now: Now) -> Bool {
        mayServeReads && replica.reads.isLeased(for: options.leaseDuration, at: now)
    }

    /// Starts a heartbeat round to confirm the waiting reads.
    ///
    /// All acknowledged writes are already applied, so the state is recent enough when the round is confirmed.
    @inlinable
    mutating func beginRound(at now: Now) {
        replica.reads.beginRound(at: now.monotonic, mayServe: mayServeReads)
    }

    /// Answers the reads of the rounds that a majority has answered, and renews the lease.
    @inlinable
    mutating func confirmRounds(at now: Now, effects: inout Effects<Self>) {
        replica.confirmReads(through: majorityRound, leaseStart: leaseStart(at: now), effects: &effects)
    }

    /// The latest round that a majority of all nodes, the primary included, has answered.
    @inlinable
    var majorityRound: UInt64 {
        guard !peers.isEmpty else { return replica.reads.round }
        var best = UInt64(0)
        for candidate in peers.indices {
            let round = peers[candidate].progress.acknowledgedRound
            guard round > best else { continue }
            var count = 1
            for position in peers.indices where peers[position].progress.acknowledgedRound >= round { count &+= 1 }
            if count >= majority { best = round }
        }
        return best
    }
}
