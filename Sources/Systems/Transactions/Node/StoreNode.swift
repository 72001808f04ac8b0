import ProtocolKit

/// A node of a transactional store. Node 0 issues timestamps and coordinates commits, and the others are shards. A single
/// node does both.
///
///     client            node 0                each shard touched
///       ├─ BEGIN ────────▶│                          │
///       ├─ JOIN, READ, APPEND, WRITE ───────────────▶│ as its control admits
///       ├─ COMMIT ───────▶├── prepare ──────────────▶│ validates; writes and locks on disk
///       │                 │◀─ yes ───────────────────┤
///       │                 │ timestamp, decision on disk
///       │◀─ COMMITTED ────┤── commit ───────────────▶│ new versions, locks released
///
/// That is two-phase commit with presumed abort and read-only votes. In Percolator the client coordinates instead, and
/// the primary shard logs the decision. Either way a prepared shard keeps its locks while the deciding node is down.
public struct StoreNode: ProtocolNode {
    public typealias Message = StoreMessage
    /// Clients' commands.
    public typealias Request = StoreRequest
    /// The answers to them.
    public typealias Response = StoreResponse

    private static let tickInterval = UInt64.milliseconds(20)
    static let checkpointTimer = TimerID(2)

    let id: NodeID
    let partitions: Partitions
    let settings: StoreSettings
    var shard: StoreShard
    var oracle = TimestampOracle()
    var certifier = Certifier()
    var polls: [UInt64: Poll] = [:]
    var decisions = Decisions()
    var log = StoreLog()
    /// The transaction that each connection has begun or joined last.
    var latest: [ConnectionID: UInt64] = [:]
    /// This node's own branches that commit once their decisions are durable.
    var committing = Fifo<(ticket: Ticket, id: UInt64, timestamp: UInt64)>()
    /// For each node, the commits to acknowledge.
    var acknowledgements: [[UInt64]]
    var announcedHorizon: UInt64 = 0
    private var messagesToSelf = Fifo<StoreMessage>()
    private var isTicking = false

    init(id: NodeID, members: Int, settings: StoreSettings) {
        (self.id, self.settings) = (id, settings)
        partitions = Partitions(nodes: members)
        shard = StoreShard(settings.control)
        acknowledgements = Array(repeating: [], count: members)
    }

    @inline(never)
    public mutating func step(_ input: Input<StoreNode>, at now: Now, effects: inout Effects<StoreNode>) {
        let time = now.monotonic
        switch input {
        case .start(let recovery): recover(recovery, &effects)
        case .request(let request, let token):
            shard.unblock(token.connection)
            if let response = serve(request, token, at: time, &effects) { shard.answers.append((response, token)) }
        case .message(let message, let sender): receive(message, from: sender, at: time, &effects)
        case .clientGone(let connection): abandon(connection)
        case .persisted(let durable):
            while let (ticket, id, timestamp) = committing.first, ticket <= durable {
                committing.removeFirst()
                shard.end(id, committingAt: timestamp)
            }
        // The end of the pass writes the next piece.
        case .timer(Self.checkpointTimer): break
        case .timer:
            isTicking = false
            tick(at: time, &effects)
        case .passEnded: return endPass(at: time, &effects)
        case .linkUp, .linkDown, .snapshotRead: break
        }
        while let message = messagesToSelf.popFirst() { receive(message, from: id, at: time, &effects) }
        shard.resumeWaiters()
        for (response, token) in shard.answers { effects.reply(response, to: token) }
        shard.answers.removeAll(keepingCapacity: true)
    }

    /// Sends a message. One to this node waits for no ticket, since what it causes comes later in the same log.
    mutating func send(
        _ message: StoreMessage, to node: NodeID, after ticket: Ticket = .none, _ effects: inout Effects<StoreNode>
    ) {
        if node == id { messagesToSelf.append(message) } else { effects.send(message, to: node, after: ticket) }
    }

    private mutating func endPass(at now: UInt64, _ effects: inout Effects<StoreNode>) {
        continueCheckpoint(at: now, &effects)
        guard !isTicking, !isIdle || (id == Partitions.coordinator && announcedHorizon <= oracle.last) else { return }
        isTicking = true
        effects.setTimer(TimerID(1), at: now &+ Self.tickInterval)
    }

    /// Whether no transaction is under way, and no lock is held.
    var isIdle: Bool {
        shard.branches.isEmpty && shard.data.locks.count == 0 && oracle.count == 0 && decisions.count == 0
            && log.isFlushed && acknowledgements.allSatisfy(\.isEmpty)
    }

    var isShard: Bool { partitions.shards.contains(Int(id.rawValue)) }

    public var status: NodeStatus {
        let counts = [
            ("open_transactions", oracle.count), ("branches", shard.branches.count), ("locks", shard.data.locks.count),
            ("keys", shard.data.versions.keys), ("obsolete_versions", shard.data.versions.obsolete),
            ("certified_keys", certifier.count), ("unacknowledged_commits", decisions.count),
        ]
        let coordinates = id == Partitions.coordinator
        return NodeStatus(
            role: coordinates ? settings.roleOfFirstNode : "shard", isLeader: coordinates,
            leader: Partitions.coordinator,
            facts: counts.map { ($0, "\($1)") })
    }
}
