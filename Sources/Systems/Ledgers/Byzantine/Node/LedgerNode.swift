import ByteCoding
import ProtocolKit
import Replication
import Workload

/// A node of a ledger that tolerates Byzantine replicas. It runs the key-value store behind ``PBFT`` or ``HotStuff``.
///
/// Clients send each transaction to all replicas. The leader of the view puts transactions into blocks, and the
/// ``Agreement`` decides one block for each height. Every replica executes it, and answers with a ``Receipt``.
public struct LedgerNode: ProtocolNode {
    public typealias Message = LedgerMessage
    /// `TX`, and the commands of the key-value service.
    public typealias Request = LedgerRequest
    public typealias Response = LedgerResponse

    private static let tick = TimerID(1)
    private static let checkpoint = TimerID(2)
    /// The early messages that are kept of each node.
    private static let mostEarly = 48
    /// The bytes of the oldest transaction that may be repeated for each tick.
    private static let repeatedBytes = 256 << 10

    var replica: LedgerReplica
    var rules: any Agreement
    var catchUp: CatchUp
    private var early: [[Message.Body]]
    /// The replica's progress when the early messages were last delivered, and at the last tick.
    private var seen = (early: 0, tick: 0)
    private var ticks = 0
    private var isHalted = false

    init(id: NodeID, committee: Committee, options: ByzantineOptions, rules: any Agreement) {
        replica = LedgerReplica(id: id, committee: committee, options: options)
        self.rules = rules
        catchUp = CatchUp(nodes: committee.nodes)
        early = Array(repeating: [], count: committee.nodes)
    }

    /// The view, and the head of the chain.
    public var status: NodeStatus {
        NodeStatus(
            role: replica.isLeader ? "leader" : "follower", isLeader: replica.isLeader,
            leader: NodeID(UInt32(replica.committee.leader(of: replica.view))),
            facts: [
                ("replica", "\(replica.number)"), ("view", "\(replica.view)"), ("last_applied", "\(replica.height)"),
                ("header", "\(replica.state.header.digest)"), ("pending", "\(replica.mempool.count)"),
                ("stable_checkpoint", "\(replica.checkpoints.stable?.manifest.height ?? 0)"),
            ])
    }

    public mutating func step(_ input: Input<Self>, at now: Now, effects: inout Effects<Self>) {
        guard !isHalted else { return }
        replica.now = now.monotonic
        replica.decided.removeAll(keepingCapacity: true)
        switch input {
        case .start(let recovery): start(recovery, wall: now.wall, &effects)
        case .message(let message, let node):
            if Int(node.rawValue) < early.count { receive(message.body, from: node, &effects) }
        case .request(let request, let token): return replica.accept(request, token, &effects)
        case .clientGone(let connection): replica.plain.order.abandon(PlainClients.lane(of: connection))
        case .timer(Self.tick): tick(&effects)
        case .timer: break
        case .persisted(let ticket):
            replica.log.persisted = max(replica.log.persisted, ticket)
            replica.endWriting(&effects)
        case .linkUp(let node): replica.send(replica.status, to: node, &effects)
        case .passEnded: endPass(&effects)
        case .linkDown, .snapshotRead: break
        }
        drain(&effects)
    }

    private mutating func start(_ recovery: Recovery, wall: UInt64, _ effects: inout Effects<Self>) {
        do throws(WireError) {
            // A replica that has forgotten its promises is a faulty one, and takes no part.
            isHalted = recovery.isReplacement
            guard !isHalted else { return effects.halt("the replica has lost its log, and can't vote again") }
            try replica.recover(recovery)
            if let promises = replica.log.promises { try rules.restore(promises.rules, replica) }
        } catch {
            isHalted = true
            return effects.halt("the log can't be read: \(error)")
        }
        if replica.log.lastIndex > .zero { effects.count(.recovered) }
        var random = SeededGenerator(seed: recovery.seed).split(UInt64(replica.id.rawValue)).split(wall)
        replica.plain.id = random.next() >> 8
        effects.setTimer(Self.tick, at: replica.now + replica.options.tickNanoseconds)
    }

    private mutating func receive(_ message: Message.Body, from node: NodeID, _ effects: inout Effects<Self>) {
        switch message {
        case .status(let wish, let height, let vote):
            let own = replica.pacemaker.wish
            catchUp.heights[Int(node.rawValue)] = height
            replica.pacemaker.note(wish: wish, of: replica.committee.replica(of: node))
            if replica.pacemaker.wish > own { replica.sendToOthers(replica.status, &effects) }
            followWishes(&effects)
            if let vote { replica.count(checkpoint: vote, from: node, &effects) }
        case .transactions(let transactions): for next in transactions { replica.submit(next, for: nil, &effects) }
        case .fetch(let height): sendBlocks(after: height, to: node, &effects)
        case .blocks(let page): take(page, from: node, &effects)
        case .checkpoint(let manifest): take(manifest, from: node, &effects)
        case .fetchChunk(let height, let place): sendChunk(Int(place), of: height, to: node, &effects)
        case .chunk(let chunk): take(chunk: chunk, from: node, &effects)
        default:
            guard !rules.receive(message, from: node, &replica, &effects) else { return }
            let place = Int(node.rawValue)
            if early[place].count == Self.mostEarly { early[place].removeFirst() }
            early[place].append(message)
        }
    }

    /// Delivers the replica's messages to itself, and the early ones after any progress.
    private mutating func drain(_ effects: inout Effects<Self>) {
        while true {
            if let place = replica.own.firstIndex(where: { [durable = replica.log.persisted] in $0.ticket <= durable })
            {
                receive(replica.own.remove(at: place).message, from: replica.id, &effects)
            } else if seen.early != replica.progress {
                seen.early = replica.progress
                for node in early.indices where !early[node].isEmpty {
                    let messages = early[node]
                    early[node] = []
                    for message in messages { receive(message, from: NodeID(UInt32(node)), &effects) }
                }
            } else {
                break
            }
        }
        if let node = replica.wanted.take() { fetch(from: node, &effects) }
    }

    private mutating func followWishes(_ effects: inout Effects<Self>) {
        let wasLeader = replica.isLeader
        guard replica.pacemaker.advance(at: replica.now) else { return }
        effects.count(own: .viewEntered)
        if wasLeader { effects.count(.leaderSteppedDown) }
        if replica.isLeader { effects.count(.leaderElected) }
        replica.progress += 1
        replica.mempool.rewind()
        rules.enterView(&replica, &effects)
    }

    private mutating func endPass(_ effects: inout Effects<Self>) {
        while !replica.plain.unsent.isEmpty {
            var bytes = 0
            let batch = replica.plain.unsent.prefix(Block.mostTransactions).prefix { next in
                defer { bytes += next.bytes }
                return bytes < Block.usualBytes
            }
            replica.sendToOthers(.transactions(Array(batch)), &effects)
            replica.plain.unsent.removeFirst(batch.count)
        }
        if replica.proposes { rules.lead(&replica, &effects) }
        guard replica.checkpoints.isBusy else { return }
        replica.continueCheckpoint(&effects)
        // The timer brings the next pass on an idle node.
        effects.setTimer(Self.checkpoint, at: replica.now + .milliseconds(1))
    }

    private mutating func tick(_ effects: inout Effects<Self>) {
        effects.setTimer(Self.tick, at: replica.now + replica.options.tickNanoseconds)
        // Repeating a large transaction at every tick would leave a slow node no time to execute it.
        ticks += 1
        let mayRepeat = ticks.isMultiple(of: 1 + (replica.mempool.oldest?.bytes ?? 0) / Self.repeatedBytes)
        if replica.pacemaker.watch(replica.mempool.oldest?.id, at: replica.now), mayRepeat {
            // The client may have reached only this replica.
            replica.sendToOthers(.transactions(replica.mempool.oldest(replica.options.batch)), &effects)
        }
        replica.sendToOthers(replica.status, &effects)
        followWishes(&effects)
        if seen.tick == replica.progress {
            replica.log.flush(&effects)
            if mayRepeat { rules.repeatMessages(&replica, &effects) }
        }
        seen.tick = replica.progress
        catchUpAtTick(&effects)
    }
}
