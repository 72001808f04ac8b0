import ByteCoding
import ProtocolKit
import Workload

/// A node that stores replicas of blocks, and writes and reads files for its clients.
///
/// Messages may be lost, so whatever waits for one is looked at with every heartbeat (``tick(at:effects:)``).
struct DataNode: Sendable {
    typealias Effects = ProtocolKit.Effects<FileNode>

    let id: NodeID
    let options: FileSystemOptions
    var placement: BlockPlacement
    var store = BlockStore()
    var random = SeededGenerator(seed: 0)
    var incarnation = UInt64(0)
    private var lastNumber = UInt64(0)
    private var isHalted = false

    // The other nodes.
    /// The name node that is believed to lead.
    var leader = NodeID(0)
    var hasHeardLeader = false
    var linked: NodeSet = []
    /// The data nodes that the leader has declared dead.
    var dead: NodeSet = []
    var calls: [UInt64: Call] = [:]
    var reports = Reports()

    // Work under way.
    /// The open files by their leases.
    var writers: [UInt64: Writer] = [:]
    var queuedBytes = 0
    /// The node's own part in its writers' pipelines, until it is durable.
    var ownWrites = Fifo<(ticket: Ticket, lease: UInt64, end: Version)>()
    var reads: [UInt64: BlockRead] = [:]
    var upkeep = Upkeep()

    init(id: NodeID, nodes: Int, options: FileSystemOptions) {
        self.id = id
        self.options = options
        placement = BlockPlacement(nodes: nodes, options: options)
    }

    var status: NodeStatus {
        NodeStatus(
            role: ClusterRoles.dataNode, isLeader: false, leader: hasHeardLeader ? leader : nil,
            facts: [
                ("replicas", "\(store.replicas.count)"), ("used_bytes", "\(store.usedBytes)"),
                ("open_files", "\(writers.count)"),
            ])
    }

    /// The data nodes that seem to work, this one included.
    var reachable: NodeSet { linked.intersection(placement.all).subtracting(dead).union(NodeSet(id)) }

    /// A number that no other start of any node uses.
    mutating func uniqueNumber() -> UInt64 {
        lastNumber += 1
        return incarnation << 46 | lastNumber << 6 | UInt64(id.rawValue)
    }

    mutating func step(_ input: Input<FileNode>, at now: UInt64, effects: inout Effects) {
        guard !isHalted else { return }
        switch input {
        case .request(let request, let token): serve(request.command, token, at: now, effects: &effects)
        case .message(let message, let peer): take(message.content, from: peer, at: now, effects: &effects)
        case .persisted(let ticket):
            while let write = ownWrites.first, write.ticket <= ticket {
                ownWrites.removeFirst()
                take(.durable, of: id, lease: write.lease, end: write.end, at: now, effects: &effects)
            }
        case .start(let recovery): start(recovery, at: now, effects: &effects)
        case .timer: tick(at: now, effects: &effects)
        case .linkUp(let peer): linked.formUnion(NodeSet(peer))
        case .linkDown(let peer):
            linked.subtract(NodeSet(peer))
            reviewWriters(lost: peer, at: now, effects: &effects)
            reviewReads(lost: peer, at: now, effects: &effects)
        case .passEnded, .clientGone, .snapshotRead: break
        }
    }

    private mutating func start(_ recovery: Recovery, at now: UInt64, effects: inout Effects) {
        (incarnation, random) = (recovery.incarnation, SeededGenerator(seed: recovery.seed))
        do {
            guard recovery.snapshot == nil, recovery.hardState == nil else { throw WireError.invalid(what: "role") }
            try store.recover(recovery.log)
        } catch {
            isHalted = true
            return effects.halt("the log isn't that of a data node: \(error)")
        }
        if !recovery.log.isEmpty { effects.count(.recovered) }
        effects.setTimer(FileNode.tick, at: now + 1 + random.below(options.heartbeatNanoseconds))
    }

    private mutating func serve(
        _ command: FileRequest.Command, _ token: RequestToken, at now: UInt64, effects: inout Effects
    ) {
        switch command {
        case .name: effects.reply(.refused(linked.contains(leader) ? .redirect(leader) : .noLeader), to: token)
        case .open(let path, let isForced):
            open(path, isForced: isForced, writing: nil, token, at: now, effects: &effects)
        case .write(let path, let data, let isForced):
            open(path, isForced: isForced, writing: data, token, at: now, effects: &effects)
        case .append(let lease, let data): enqueue(.append(data), token, under: lease, at: now, effects: &effects)
        case .sync(let lease): enqueue(.sync, token, under: lease, at: now, effects: &effects)
        case .close(let lease): enqueue(.close, token, under: lease, at: now, effects: &effects)
        case .read(let path, let offset, let count):
            guard reads.count + calls.count < FileLimits.reads else { return refuse(token, effects: &effects) }
            let read = FileRead(
                path: path, offset: offset, count: count, token: token, deadline: now + options.deadlineNanoseconds)
            locate(read, at: now, effects: &effects)
        }
    }

    func refuse(_ token: RequestToken, effects: inout Effects) {
        effects.count(.refused)
        effects.reply(.refused(.overloaded), to: token)
    }

    private mutating func take(
        _ message: FileMessage.Content, from peer: NodeID, at now: UInt64, effects: inout Effects
    ) {
        switch message {
        case .packet(let packet): store(packet, at: now, effects: &effects)
        case .outcome(let lease, let end, let outcome):
            take(outcome, of: peer, lease: lease, end: end, at: now, effects: &effects)
        case .read(let number, let block, let range):
            effects.send(.bytes(number, readOwn(block, range, effects: &effects)), to: peer)
        case .bytes(let number, let piece): take(piece, ofRead: number, at: now, effects: &effects)
        case .answer(let number, let answer):
            take(answer.answer, ofCall: number, from: peer, at: now, effects: &effects)
        case .orders(let orders) where peer.rawValue < options.nameNodes:
            take(orders, from: peer, at: now, effects: &effects)
        case .orders, .raft, .call, .heartbeat: break
        }
    }

    private mutating func tick(at now: UInt64, effects: inout Effects) {
        effects.setTimer(FileNode.tick, at: now + options.heartbeatNanoseconds)
        sendHeartbeats(effects: &effects)
        reviewCalls(at: now, effects: &effects)
        reviewWriters(lost: nil, at: now, effects: &effects)
        reviewReads(lost: nil, at: now, effects: &effects)
        scrub(effects: &effects)
        store.clean(slackBytes: 8 * options.blockBytes, effects: &effects)
    }
}
