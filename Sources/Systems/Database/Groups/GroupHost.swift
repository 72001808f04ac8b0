import ByteCoding
import ProtocolKit
import Replication
import Workload

typealias NodeEffects = Effects<DatabaseNode>

/// The parts of a node that all its groups share: the log, the links and their liveness, and the clock.
struct GroupHost: Sendable {
    private struct Peer: Sendable {
        var heardAt: UInt64?
        /// The parts that leave at the end of the pass, and those that then wait for the sync.
        var ready = DatabaseMessage()
        var held = DatabaseMessage()
        var bytes = 0
    }

    /// The payload after which a message leaves before the end of the pass.
    private static let messageBytes = 2 << 20
    static let checkpointTimer = TimerID(2)

    let id: NodeID
    let options: DatabaseOptions
    var now: UInt64 = 0
    var random = SeededGenerator(seed: 0)
    var journal: WriteLog<GroupStore>
    /// Bytes logged since the last checkpoint began.
    var loggedBytes = 0
    private var peers: [Peer]

    /// The groups that have entries or reads to send at the end of the pass.
    var dirty: [GroupID] = []
    /// The entries that leaders have logged, in the order in which they become durable.
    var unsynced = Fifo<(ticket: Ticket, group: GroupID, term: Term, index: LogIndex)>()
    /// Commands for other groups.
    var outbox: [Command] = []
    /// The groups that splits and moves have just founded, each with the node that campaigns first.
    var children: [(state: GroupState, founder: NodeID)] = []

    init(id: NodeID, nodes: Int, options: DatabaseOptions) {
        (self.id, self.options, peers) = (id, options, Array(repeating: Peer(), count: nodes))
        journal = WriteLog(
            dueBytes: options.checkpointBytes, chunkBytes: options.pieceBytes, timer: Self.checkpointTimer)
    }

    var nodes: Int { peers.count }

    mutating func hear(_ peer: NodeID) { peers[peer.place].heardAt = now }

    /// Whether a node has sent anything within an election timeout.
    func isAlive(_ node: NodeID) -> Bool {
        node == id || node.place < nodes && peers[node.place].heardAt.map { now < $0 + options.electionTimeout } == true
    }

    @discardableResult
    mutating func log(_ kind: JournalKind, _ payload: Bytes, _ effects: inout NodeEffects) -> Ticket {
        loggedBytes += payload.count + 32
        return journal.append(kind.rawValue, payload, effects: &effects)
    }

    /// Queues a message. It waits for the node's log if `ticket` isn't durable yet.
    mutating func send(
        _ message: GroupMessage, to peer: NodeID, after ticket: Ticket = .none, bytes: Int = 0,
        _ effects: inout NodeEffects
    ) {
        let place = peer.place
        guard place < peers.count, peer != id else { return }
        if ticket > journal.persistedThrough {
            peers[place].held.parts.append(message)
        } else {
            peers[place].ready.parts.append(message)
        }
        // No part counts for so little that a message could have too many.
        peers[place].bytes += bytes + 64
        if peers[place].bytes >= Self.messageBytes { flush(to: place, &effects) }
    }

    /// Sends the queued messages; with `isHeartbeat` every peer gets one.
    mutating func flush(isHeartbeat: Bool, _ effects: inout NodeEffects) {
        for place in peers.indices where place != id.place && (isHeartbeat || peers[place].bytes > 0) {
            flush(to: place, isHeartbeat: isHeartbeat, &effects)
        }
    }

    private mutating func flush(to place: Int, isHeartbeat: Bool = false, _ effects: inout NodeEffects) {
        let peer = NodeID(UInt32(place))
        if isHeartbeat || !peers[place].ready.parts.isEmpty { effects.send(peers[place].ready, to: peer) }
        if !peers[place].held.parts.isEmpty { effects.send(peers[place].held, to: peer, after: effects.lastTicket) }
        peers[place] = Peer(heardAt: peers[place].heardAt)
    }
}
