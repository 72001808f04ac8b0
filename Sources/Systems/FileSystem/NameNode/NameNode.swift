import ByteCoding
import Consensus
import ProtocolKit
import Replication

/// A Raft server of the ``Namespace``. While it leads, it also watches the data nodes.
///
/// The calls of a data node reach Raft as the requests of a connection that stands for that node.
struct NameNode: Sendable {
    typealias Server = Raft<Namespace>

    /// The first of those connections. A runtime counts its own from 0.
    private static let firstPeerConnection = UInt64(1) << 55

    var raft: Server
    /// Raft's effects. All persisting effects of the node pass through here, so both buffers count tickets alike.
    private var inner = InnerEffects()
    /// The data nodes and their replicas, with the first log position of the leadership that they were learnt in.
    private var watch: (leadership: LogIndex, map: BlockMap)?
    private var linked: NodeSet = []
    private var redirections = 0
    private let id: NodeID
    private let placement: BlockPlacement
    private let options: FileSystemOptions

    init(id: NodeID, nodes: Int, options: FileSystemOptions) {
        var names = Namespace()
        names.checksLeases = options.fault != .noLeaseCheck
        let members = (0..<UInt32(options.nameNodes)).map(NodeID.init)
        raft = Server(id: id, members: members, options: options.raft, machine: names)
        placement = BlockPlacement(nodes: nodes, options: options)
        self.id = id
        self.options = options
    }

    var status: NodeStatus {
        var status = raft.status
        let names = raft.replica.machine
        status.facts += [
            ("names", "\(names.nameCount)"), ("blocks", "\(names.blocks.count)"), ("leases", "\(names.leases.count)"),
        ]
        if let map = watch?.map { status.facts.append(("dead_data_nodes", "\(map.dead.count)")) }
        return status
    }

    mutating func step(_ input: Input<FileNode>, at now: Now, effects: inout Effects<FileNode>) {
        switch input {
        case .request(let request, let token): serve(request.command, token, at: now, effects: &effects)
        case .message(let message, let peer): take(message.content, from: peer, at: now, effects: &effects)
        case .passEnded: pass(.passEnded, at: now, effects: &effects)
        case .persisted(let ticket): pass(.persisted(through: ticket), at: now, effects: &effects)
        case .start(let recovery):
            pass(.start(recovery), at: now, effects: &effects)
            tick(at: now, effects: &effects)
        case .timer(FileNode.tick): tick(at: now, effects: &effects)
        case .timer(let timer): pass(.timer(timer), at: now, effects: &effects)
        case .clientGone(let connection): pass(.clientGone(connection), at: now, effects: &effects)
        case .snapshotRead(let part): pass(.snapshotRead(part), at: now, effects: &effects)
        case .linkUp(let peer):
            linked.formUnion(NodeSet(peer))
            pass(.linkUp(peer), at: now, effects: &effects)
        case .linkDown(let peer):
            linked.subtract(NodeSet(peer))
            pass(.linkDown(peer), at: now, effects: &effects)
        }
    }

    private mutating func serve(
        _ command: FileRequest.Command, _ token: RequestToken, at now: Now, effects: inout Effects<FileNode>
    ) {
        switch command {
        case .append, .sync, .close:
            return effects.reply(
                .refused(.rejected("this is a name node; ask the data node that gave the lease")), to: token)
        default: break
        }
        guard case .name(let command) = command else {
            let live = linked.intersection(placement.all).subtracting(watch?.map.dead ?? []).nodes
            redirections += 1
            return effects.reply(
                .refused(live.isEmpty ? .noLeader : .redirect(live[redirections % live.count])), to: token)
        }
        let request = NameRequest(command)
        if options.fault == .followerReads, request.isRead {
            return effects.reply(raft.replica.machine.query(request.payload), to: token)
        }
        pass(.request(.content(request), token), at: now, effects: &effects)
    }

    private mutating func take(
        _ message: FileMessage.Content, from peer: NodeID, at now: Now, effects: inout Effects<FileNode>
    ) {
        switch message {
        case .raft(let message) where peer.rawValue < options.nameNodes:
            pass(.message(message, from: peer), at: now, effects: &effects)
        case .call(let number, let payload): call(payload, number: number, of: peer, at: now, effects: &effects)
        case .heartbeat(let beat) where placement.all.contains(peer):
            reviewLeadership(at: now)
            let names = raft.replica.machine
            guard let orders = watch?.map.take(beat, from: peer, names, at: now.monotonic, effects: &effects) else {
                return
            }
            effects.send(.orders(orders), to: peer)
        default: break
        }
    }

    private mutating func call(
        _ payload: Bytes, number: UInt64, of node: NodeID, at now: Now, effects: inout Effects<FileNode>
    ) {
        let token = RequestToken(
            connection: ConnectionID(Self.firstPeerConnection + UInt64(node.rawValue)), sequence: number)
        pass(.request(.content(NameRequest(payload: payload)), token), at: now, effects: &effects)
    }

    // MARK: Watching the data nodes

    /// Begins or ends the watch. A new leader knows no locations, and gives all nodes and leases their full time.
    private mutating func reviewLeadership(at now: Now) {
        guard raft.replica.leader == id, raft.replica.mayServeReads else { return watch = nil }
        guard watch?.leadership != raft.replica.leadershipStart else { return }
        watch = (raft.replica.leadershipStart, BlockMap(placement, options: options, at: now.monotonic))
    }

    private mutating func tick(at now: Now, effects: inout Effects<FileNode>) {
        effects.setTimer(FileNode.tick, at: now.monotonic + options.heartbeatNanoseconds)
        reviewLeadership(at: now)
        watch?.map.review(raft.replica.machine, applied: raft.replica.lastApplied, at: now.monotonic, effects: &effects)
        for lease in watch?.map.overdueLeases(of: raft.replica.machine, at: now.monotonic) ?? [] {
            effects.count(.leaseExpired)
            call(NameCommand.expire(lease: lease).encoded(), number: 0, of: id, at: now, effects: &effects)
        }
    }

    // MARK: Raft

    private mutating func pass(_ input: Input<Server>, at now: Now, effects: inout Effects<FileNode>) {
        raft.step(input, at: now, effects: &inner.effects)
        for effect in inner.effects.list { carryOut(effect, effects: &effects) }
        inner.effects.removeAll()
        assert(inner.effects.lastTicket == effects.lastTicket)
    }

    private func carryOut(_ effect: Effect<Server>, effects: inout Effects<FileNode>) {
        switch effect {
        case .reply(let response, let token, let ticket) where token.connection.rawValue >= Self.firstPeerConnection:
            let node = NodeID(UInt32(token.connection.rawValue - Self.firstPeerConnection))
            if node != id {
                effects.send(.answer(token.sequence, CallAnswer(response.answer)), to: node, after: ticket)
            }
        case .reply(let response, let token, let ticket): effects.reply(response, to: token, after: ticket)
        case .send(let message, let peer, let ticket): effects.send(.raft(message), to: peer, after: ticket)
        case .notify(let notice, let connection, let ticket): effects.notify(notice, to: connection, after: ticket)
        case .disconnect(let connection):
            if connection.rawValue < Self.firstPeerConnection { effects.disconnect(connection) }
        case .append(let record): effects.append(record)
        case .truncateSuffix(let index): effects.truncateSuffix(from: index)
        case .discardPrefix(let index): effects.discardPrefix(through: index)
        case .writeHardState(let state): effects.writeHardState(state)
        case .beginSnapshot(let mark): effects.beginSnapshot(mark)
        case .writeSnapshot(let data): effects.writeSnapshot(data)
        case .commitSnapshot: effects.commitSnapshot()
        case .readSnapshot(let transfer, let offset, let count):
            effects.readSnapshot(transfer: transfer, offset: offset, maximumBytes: count)
        case .setTimer(let timer, let deadline): effects.setTimer(timer, at: deadline)
        case .cancelTimer(let timer): effects.cancelTimer(timer)
        case .count(let event, let times): effects.count(event, times: times)
        case .halt(let reason): effects.halt(reason)
        case .reach(let point): effects.list.append(.reach(point))
        }
    }
}

private struct InnerEffects: @unchecked Sendable {  // a value whose effects are all Sendable
    var effects = Effects<NameNode.Server>()
}
