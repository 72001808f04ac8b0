import ByteCoding
import ProtocolKit
import Replication

// Which node coordinates a request, and which nodes it asks (sections 4.5 and 4.6).
extension Dynamo {
    /// Accepts a client's request, which starts after the connection's previous request for that key is answered.
    mutating func accept(
        _ request: DynamoRequest, _ token: RequestToken, at now: Now, effects: inout Effects<Self>
    ) {
        guard order.waitingCount < DynamoLimits.pending else {
            effects.count(.refused)
            return effects.reply(.refused(.overloaded), to: token)
        }
        let hash = KeyHash.hash(request.key)
        let lane = KeyLane(connection: token.connection, keyHash: hash)
        let task = DynamoTask(request: request, hash: hash, origin: .client(token, lane))
        if !keepsOrder || order.admit(task, in: lane) { begin(task, at: now, effects: &effects) }
    }

    /// Takes a request: coordinates it as one of the key's replicas, or forwards it to one (section 4.5).
    mutating func begin(_ task: DynamoTask, at now: Now, effects: inout Effects<Self>) {
        guard operations.count < DynamoLimits.pending else {
            effects.count(.refused)
            return answer(.refused(.overloaded), to: task.origin, effects: &effects)
        }
        if ring.isReplica(me, of: task.partition) { return coordinate(task, at: now, effects: &effects) }
        guard case .client = task.origin else {
            return answer(
                .refused(.rejected("node \(id) is not a replica of the key")), to: task.origin, effects: &effects)
        }
        forward(task, at: now, effects: &effects)
    }

    private mutating func coordinate(_ task: DynamoTask, at now: Now, effects: inout Effects<Self>) {
        if task.request.kind == .get {
            beginRead(task, at: now, effects: &effects)
        } else {
            beginWrite(task, at: now, effects: &effects)
        }
    }

    /// Registers a new operation and returns its slot.
    mutating func open(
        _ kind: DynamoOperation.Kind, _ task: DynamoTask, quorum: Int, at now: Now, effects: inout Effects<Self>
    ) -> Int {
        setPatrol(at: now, effects: &effects)
        return operations.insert(
            DynamoOperation(
                kind: kind, task: task, quorum: quorum, silentAt: now.monotonic + options.silence,
                deadline: now.monotonic + options.quorumTimeout))
    }

    /// Answers a client, here or at the node that forwarded its request.
    mutating func answer(_ response: DynamoResponse, to origin: DynamoTask.Origin, effects: inout Effects<Self>) {
        switch origin {
        case .client(let token, let lane):
            effects.reply(response, to: token)
            if let next = order.end(lane) { due.append(next) }
        case .peer(let position, let name): peers[position].tell(.forwardAnswer(name, response))
        }
    }

    /// Sends the request to the first N healthy nodes of the preference list (section 4.6).
    ///
    /// With sloppy quorums, the next reachable node substitutes for each unreachable replica. Suspected replicas are
    /// still asked. After startup, a replica that isn't connected yet is asked once it connects.
    mutating func askReplicas(_ slot: Int, at now: Now, effects: inout Effects<Self>) {
        for rank in 0..<ring.replicas {
            let replica = ring.node(operations[slot].task.partition, rank: rank)
            guard replica != me else { continue }
            if peers[replica].isLinked { ask(replica, slot, hintFor: nil) }
            if peers[replica].isDown(at: now) { findSubstitute(for: replica, slot, at: now, effects: &effects) }
        }
    }

    mutating func ask(_ node: Int, _ slot: Int, hintFor replica: Int?) {
        let name = operations.name(slot, incarnation: incarnation)
        operations[slot].asked.insert(node)
        if let record = operations[slot].record {
            let hintFor = replica.map { UInt8($0) }
            peers[node].tell(.write(name, hintFor: hintFor, record), bytes: record.payload.count)
        } else {
            peers[node].tell(.read(name, key: operations[slot].task.request.key, digest: operations[slot].ownDigest))
        }
    }

    /// Asks the next healthy node of the preference list instead of a replica.
    ///
    /// If there is none, the coordinator keeps a hint itself, which doesn't count towards the quorum.
    mutating func findSubstitute(for replica: Int, _ slot: Int, at now: Now, effects: inout Effects<Self>) {
        guard options.hasHints else { return }
        for rank in ring.replicas..<ring.nodes {
            let node = ring.node(operations[slot].task.partition, rank: rank)
            if node != me, !operations[slot].asked.contains(node), peers[node].isHealthy(at: now) {
                return ask(node, slot, hintFor: replica)
            }
        }
        if let record = operations[slot].record { owe(record, to: NodeSet(replica), at: now, effects: &effects) }
    }

    /// The local cell of a key, from the store or from a hint.
    func localCell(_ key: Bytes, hash: UInt64) -> Cell? {
        if ring.isReplica(me, of: PreferenceRing.partition(of: hash)) { return store.cell(key, hash: hash) }
        return hints.find(key, hash: hash).flatMap { hints[$0].cell }
    }
}

// Requests for keys that this node doesn't replicate go to the first reachable node of the preference list (section
// 4.5). This adds 2 delays and 2 messages, for a total of 6 delays, 2N messages and, for a write, 1 sync delay.
extension Dynamo {
    /// Forwards a request to a replica.
    ///
    /// A newly started node first waits for its links; otherwise it could report a key as absent that all replicas
    /// hold.
    private mutating func forward(_ task: DynamoTask, at now: Now, effects: inout Effects<Self>) {
        let replica = replica(of: task, besides: [], at: now)
        let isAwaited = (0..<ring.replicas).contains {
            peers[ring.node(task.partition, rank: $0)].awaitedUntil > now.monotonic
        }
        guard replica != nil || isAwaited else { return standIn(task, at: now, effects: &effects) }
        let slot = open(.forward, task, quorum: 1, at: now, effects: &effects)
        if let replica { sendForward(slot, to: replica) }
    }

    /// No replica can be reached: this node stands in for them if quorums are sloppy.
    private mutating func standIn(_ task: DynamoTask, at now: Now, effects: inout Effects<Self>) {
        guard options.hasHints else { return answer(.refused(.noLeader), to: task.origin, effects: &effects) }
        coordinate(task, at: now, effects: &effects)
    }

    /// The first healthy replica in the preference list; with strict quorums, falls back to a connected one.
    private func replica(of task: DynamoTask, besides tried: NodeSet, at now: Now) -> Int? {
        var linked: Int?
        for rank in 0..<ring.replicas {
            let node = ring.node(task.partition, rank: rank)
            guard !tried.contains(node), peers[node].isLinked else { continue }
            if peers[node].isHealthy(at: now) { return node }
            linked = linked ?? node
        }
        return options.hasHints ? nil : linked
    }

    /// Sends a request to the replica that will coordinate it.
    mutating func sendForward(_ slot: Int, to replica: Int) {
        operations[slot].asked.insert(replica)
        peers[replica].forwards += 1
        let name = operations.name(slot, incarnation: incarnation)
        let request = operations[slot].task.request
        peers[replica].tell(
            .forward(name, incarnation: incarnation, number: peers[replica].forwards, request),
            bytes: request.value.count)
    }

    /// Relays the coordinator's answer to the client.
    mutating func noteForwardAnswer(
        _ name: DynamoPart.OperationName, _ response: DynamoResponse, effects: inout Effects<Self>
    ) {
        guard let slot = operations.slot(of: name, incarnation: incarnation, .forward) else { return }
        answer(response, to: operations[slot].task.origin, effects: &effects)
        operations.remove(slot)
    }

    /// Handles an unresponsive or disconnected coordinator.
    ///
    /// A read is retried on another replica. A write is not: a duplicate would create another version, which could
    /// overwrite later writes.
    mutating func chaseForward(_ slot: Int, at now: Now, effects: inout Effects<Self>) {
        let (task, asked) = (operations[slot].task, operations[slot].asked)
        if asked.isEmpty || task.request.kind == .get {
            if let replica = replica(of: task, besides: asked, at: now) { return sendForward(slot, to: replica) }
            guard asked.isEmpty else { return }
            operations.remove(slot)
            standIn(task, at: now, effects: &effects)
        } else if !peers.indices.contains(where: { asked.contains($0) && peers[$0].isLinked }) {
            // The coordinator may still answer while its link is up.
            endForward(slot, effects: &effects)
        }
    }

    /// Abandons a forwarded request.
    mutating func endForward(_ slot: Int, effects: inout Effects<Self>) {
        let task = operations[slot].task
        if task.request.kind == .get {
            answer(.refused(.noLeader), to: task.origin, effects: &effects)
        } else {
            abandon(task.origin, effects: &effects)
        }
        operations.remove(slot)
    }
}

// Handling timeouts and link changes.
extension Dynamo {
    /// Starts the timer that checks pending operations for timeouts.
    mutating func setPatrol(at now: Now, effects: inout Effects<Self>) {
        guard !isPatrolSet else { return }
        isPatrolSet = true
        effects.setTimer(DynamoTimer.patrol, at: now.monotonic + max(options.quorumTimeout / 20, 1))
    }

    /// Retries or expires overdue operations.
    mutating func patrol(at now: Now, effects: inout Effects<Self>) {
        isPatrolSet = false
        for slot in operations.slots.indices where operations[slot].kind != .free {
            if operations[slot].deadline <= now.monotonic {
                expire(slot, at: now, effects: &effects)
            } else if operations[slot].silentAt <= now.monotonic {
                operations[slot].silentAt = now.monotonic + options.silence
                chase(slot, at: now, effects: &effects)
            }
        }
        if operations.count > 0 { setPatrol(at: now, effects: &effects) }
    }

    /// Marks unresponsive replicas as suspected (section 4.8.3), retries them, and asks substitutes.
    private mutating func chase(_ slot: Int, at now: Now, effects: inout Effects<Self>) {
        if operations[slot].kind == .forward { return chaseForward(slot, at: now, effects: &effects) }
        let silent = silentReplicas(slot)
        let unheard = operations[slot].asked.subtracting(operations[slot].answered)
        for node in peers.indices where unheard.contains(node) {
            peers[node].suspectedUntil = now.monotonic + options.suspicion
        }
        switch (operations[slot].kind, operations[slot].isAnswered) {
        case (.read, true): endRead(slot, at: now, effects: &effects)
        case (.write, true): endWrite(slot, at: now, effects: &effects)
        default:
            for node in peers.indices where silent.contains(node) {
                if peers[node].isLinked { ask(node, slot, hintFor: nil) }
                findSubstitute(for: node, slot, at: now, effects: &effects)
            }
        }
    }

    /// The key's other replicas that haven't answered.
    private func silentReplicas(_ slot: Int) -> NodeSet {
        ring.replicas(of: operations[slot].task.partition).subtracting(operations[slot].answered.union(NodeSet(me)))
    }

    /// Ends a write and stores a hint for the replicas that haven't acknowledged it.
    private mutating func endWrite(_ slot: Int, at now: Now, effects: inout Effects<Self>) {
        let silent = silentReplicas(slot)
        if options.hasHints, !silent.isEmpty, let record = operations[slot].record {
            owe(record, to: silent, at: now, effects: &effects)
        }
        operations.remove(slot)
    }

    /// Times out an operation.
    ///
    /// A read is refused. A write may be stored on some replicas, so its client is disconnected without a reply.
    private mutating func expire(_ slot: Int, at now: Now, effects: inout Effects<Self>) {
        let (origin, isAnswered) = (operations[slot].task.origin, operations[slot].isAnswered)
        switch operations[slot].kind {
        case .free: return
        case .read:
            if !isAnswered { answer(.refused(.noLeader), to: origin, effects: &effects) }
            endRead(slot, at: now, effects: &effects)
        case .write:
            if !isAnswered { abandon(origin, effects: &effects) }
            endWrite(slot, at: now, effects: &effects)
        case .forward: endForward(slot, effects: &effects)
        }
    }

    /// Disconnects a client without a reply.
    ///
    /// For a forwarded request, the forwarding node does this.
    mutating func abandon(_ origin: DynamoTask.Origin, effects: inout Effects<Self>) {
        guard case .client(let token, let lane) = origin else { return }
        effects.disconnect(token.connection)
        order.abandon(lane)
    }

    /// Sends a newly connected peer the requests that were held back or may have been lost.
    mutating func linkIsUp(to node: NodeID, at now: Now, effects: inout Effects<Self>) {
        guard let peer = position(of: node), peer != me else { return }
        peers[peer].isLinked = true
        peers[peer].suspectedUntil = 0
        peers[peer].awaitedUntil = 0
        for slot in operations.slots.indices {
            switch operations[slot].kind {
            case .read, .write:
                if silentReplicas(slot).contains(peer) { ask(peer, slot, hintFor: nil) }
            case .forward where operations[slot].asked.isEmpty:
                if ring.isReplica(peer, of: operations[slot].task.partition) { sendForward(slot, to: peer) }
            case .forward, .free: break
            }
        }
        setHandoff(at: now, effects: &effects)
    }

    /// Handles a lost link to a peer, which may have dropped messages.
    mutating func linkIsDown(to node: NodeID, at now: Now, effects: inout Effects<Self>) {
        guard let peer = position(of: node), peer != me else { return }
        peers[peer].isLinked = false
        peers[peer].handoff.outstanding = 0
        for slot in operations.slots.indices {
            switch operations[slot].kind {
            case .forward where operations[slot].asked.contains(peer):
                chaseForward(slot, at: now, effects: &effects)
            case .read, .write:
                if silentReplicas(slot).contains(peer) {
                    findSubstitute(for: peer, slot, at: now, effects: &effects)
                }
            default: break
            }
        }
    }
}
