import ByteCoding
import KeyValue
import ProtocolKit
import Replication

/// Node 0 always leads, and a write succeeds once every node has it:
///
///     client       leader                                followers
///       ├─ request ─▶│ append: syncs the entry               │
///       │            ├─ entries ────────────────────────────▶│ merge: sync the entry, too
///       │            │◀─────────────────────────── agreement ┤
///       │◀─ reply ───┤ commit: applies the entry             │
///
/// While a node is down there are no writes. Raft needs only a majority, and elects a new leader.
struct FixedLeader: ProtocolNode, Sendable {
    typealias Request = KeyValueStore.Request
    typealias Response = KeyValueStore.Response

    enum Message: Sendable {
        /// The leader's entries after an index, and the last index that all nodes have.
        case entries(ContiguousArray<LogRecord>, after: LogIndex, committed: LogIndex)
        /// How far the follower's log, on its disk, agrees with the leader's.
        case agreement(LogAgreement)
    }

    static let leader = NodeID(0)
    static let heartbeat = TimerID(1)
    static let heartbeatSent = SystemEvent("heartbeatSent")

    /// The log, the key-value store, the clients that wait, and snapshots.
    var replica: Replica<KeyValueStore, EntryLog>
    /// The leader's view of each follower's log, ordered by node number.
    var followers: [Progress]
    /// The reply that a follower sends at the end of the pass.
    var agreement: LogAgreement?
    let options: FixedLeaderOptions

    init(id: NodeID, members: [NodeID], options: FixedLeaderOptions) {
        replica = Replica(id: id, options: options.replica, patience: 0)
        replica.leader = Self.leader
        followers = id == Self.leader ? members.dropFirst().map { _ in Progress(window: 16) } : []
        self.options = options
    }

    mutating func step(_ input: Input<Self>, at now: Now, effects: inout Effects<Self>) {
        switch input {
        case .start(let recovery): start(recovery, at: now, effects: &effects)
        case .request(let request, let client):
            guard replica.mayServeReads else { return replica.redirect(client, effects: &effects) }
            replica.accept(request, of: client, at: now, effects: &effects)
        case .message(.entries(let entries, let previous, let committed), Self.leader):
            agreement = replica.merge(entries, after: previous, of: 0, effects: &effects)
            guard case .matched(let index) = agreement else { return }
            replica.commit(through: min(index, committed), effects: &effects)
        case .message(.agreement(let agreement), let node):
            guard let follower = followers.indices.first(where: { $0 + 1 == node.rawValue }) else { return }
            if followers[follower].answered(agreement, of: replica.log) { commit(effects: &effects) }
        case .timer(Self.heartbeat):
            for follower in followers.indices { send([], to: follower, effects: &effects) }
            effects.count(own: Self.heartbeatSent)
            effects.setTimer(Self.heartbeat, at: now.monotonic + .milliseconds(50))
        case .persisted(let ticket):
            if replica.durable.persisted(through: ticket) { commit(effects: &effects) }
            if replica.snapshots.isPending { _ = replica.snapshotPersisted(through: ticket, effects: &effects) }
        case .passEnded: endPass(at: now, effects: &effects)
        default: replica.stepAlone(input, at: now, effects: &effects)
        }
    }

    private mutating func start(_ recovery: Recovery, at now: Now, effects: inout Effects<Self>) {
        do throws(WireError) { try replica.recover(recovery, effects: &effects) } catch {
            return replica.halt("the log can't be read: \(error)", effects: &effects)
        }
        guard replica.id == Self.leader else { return }
        replica.beginLeading(from: replica.log.lastIndex, at: now)
        followers = followers.map { _ in Progress(window: 16, after: replica.log.lastIndex) }
        commit(effects: &effects)
        effects.setTimer(Self.heartbeat, at: now.monotonic)
    }

    private mutating func endPass(at now: Now, effects: inout Effects<Self>) {
        if replica.noteWritten(through: effects.lastTicket) { commit(effects: &effects) }
        for follower in followers.indices where followers[follower].isReady {
            let entries = replica.log.entries(after: followers[follower].previous, count: 1_024, bytes: 1 << 20)
            if !entries.isEmpty { send(entries, to: follower, effects: &effects) }
        }
        if let agreement { effects.send(.agreement(agreement), to: Self.leader, after: effects.lastTicket) }
        agreement = nil
        if replica.snapshots.isDue { replica.beginSnapshot(at: now, effects: &effects) }
        replica.endPass(at: now, effects: &effects)
    }

    private mutating func send(
        _ entries: ContiguousArray<LogRecord>, to follower: Int, effects: inout Effects<Self>
    ) {
        // After a crash the leader has only its synced entries, and reuses the later indices for other entries.
        effects.send(
            .entries(entries, after: followers[follower].previous, committed: replica.commitIndex),
            to: NodeID(UInt32(follower + 1)),
            after: options.fault == .sendBeforeSync ? .none : effects.lastTicket)
        if let last = entries.last { followers[follower].sent(through: last.index) }
    }

    /// On the leader, applies the entries that all nodes have on disk.
    private mutating func commit(effects: inout Effects<Self>) {
        guard replica.id == Self.leader else { return }
        replica.commit(through: followers.reduce(replica.durable.index) { min($0, $1.match) }, effects: &effects)
    }

    var status: NodeStatus { replica.status(role: replica.id == Self.leader ? "leader" : "follower") }
}

extension FixedLeader.Message: WireCodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .agreement(let agreement): writer.write(false, agreement)
        case .entries(let entries, let previous, let committed):
            writer.write(true, previous, committed)
            writer.write(entries)
        }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        guard try reader.readBool() else {
            self = .agreement(try reader.read())
            return
        }
        let (previous, committed): (LogIndex, LogIndex) = (try reader.read(), try reader.read())
        self = .entries(try reader.readRecords(after: previous), after: previous, committed: committed)
    }
}
