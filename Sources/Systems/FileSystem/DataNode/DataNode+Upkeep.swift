import ProtocolKit

/// The changes of replicas that the leader hasn't acknowledged.
struct Reports: Sendable {
    /// The last heartbeat that was sent, and the last that a leader has acknowledged.
    var sequence = UInt64(0)
    var acknowledged = UInt64(0)
    /// The first heartbeat that carries each change.
    var changes: [BlockID: UInt64] = [:]
    /// The name nodes that have asked for a full report.
    var owedFull: NodeSet = []

    mutating func note(_ block: BlockID) { changes[block] = sequence + 1 }
}

/// The work that a data node does besides serving clients.
struct Upkeep: Sendable {
    /// The blocks that are fetched at a time.
    static let mostFetches = 4
    /// The bytes whose checksums are verified with each heartbeat, about.
    static let scrubbedBytes = 1 << 20

    /// The blocks that wait to be fetched, the next one last.
    var wanted: [Block] = []
    var fetching: [BlockID] = []
    /// The replicas that the current round of scrubbing has yet to read, and the next piece of the last.
    var unscrubbed: [BlockID] = []
    var scrubbedPieces = 0
}

// Heartbeats and block reports, the leader's orders, and scrubbing.
extension DataNode {
    /// Sends a heartbeat to all name nodes, of which the leader answers. It waits until the reported state is durable.
    mutating func sendHeartbeats(effects: inout Effects) {
        reports.sequence += 1
        // Without a leader the changes would grow, and a full report says the same.
        if reports.changes.count > FileLimits.replicas {
            (reports.changes, reports.acknowledged) = ([:], reports.sequence)
        }
        let free = store.replicas.count < FileLimits.replicas ? max(0, options.capacityBytes - store.usedBytes) : 0
        let usual = Heartbeat(
            incarnation: incarnation, sequence: reports.sequence, base: max(1, reports.acknowledged),
            freeBytes: UInt64(free),
            replicas: reports.changes.keys.sorted().map { Block(id: $0, version: store[$0]) },
            leases: writers.keys.sorted())
        for node in (0..<UInt32(options.nameNodes)).map(NodeID.init) {
            var beat = usual
            if reports.owedFull.contains(node) {
                (beat.base, beat.replicas) = (0, store.replicas.keys.sorted().map { Block(id: $0, version: store[$0]) })
            }
            effects.send(.heartbeat(beat), to: node, after: effects.lastTicket)
        }
        reports.owedFull = []
    }

    mutating func take(_ orders: Orders, from node: NodeID, at now: UInt64, effects: inout Effects) {
        guard orders.incarnation == incarnation, orders.sequence <= reports.sequence else { return }
        follow(node, at: now, effects: &effects)
        dead = orders.dead
        if orders.sequence == 0 { reports.owedFull.formUnion(NodeSet(node)) }
        if orders.sequence > reports.acknowledged {
            reports.acknowledged = orders.sequence
            reports.changes = reports.changes.filter { $0.value > orders.sequence }
        }
        for block in orders.drops where store.replicas[block.id] != nil && store[block.id] <= block.version {
            effects.count(own: .replicaDropped)
            store.drop(block.id, effects: &effects)
            reports.note(block.id)
        }
        // The leader repeats an order until it is done.
        if !orders.fetches.isEmpty { upkeep.wanted = orders.fetches.reversed() }
        beginFetches(at: now, effects: &effects)
    }

    // MARK: Re-replication

    private mutating func beginFetches(at now: UInt64, effects: inout Effects) {
        while upkeep.fetching.count < Upkeep.mostFetches, reachable.count > 1, let block = upkeep.wanted.popLast() {
            guard store[block.id] < block.version, block.version.length > 0, !upkeep.fetching.contains(block.id) else {
                continue
            }
            upkeep.fetching.append(block.id)
            fetch(block, after: [], at: now, effects: &effects)
        }
    }

    /// Asks for the next part of a block, or stores the block once it is whole.
    mutating func fetch(_ block: Block, after pieces: [Piece], at now: UInt64, effects: inout Effects) {
        let start = pieces.reduce(0) { $0 + $1.data.count }
        guard start == block.version.length else {
            let range = start..<min(block.version.length, start + FileLimits.transferBytes)
            return search(block, range, for: .fetch(pieces), at: now, effects: &effects)
        }
        // A pipeline may have brought a later version meanwhile.
        if store[block.id] < block.version, hasRoom(for: pieces, isNew: store[block.id] == .absent) {
            store.write(pieces, to: block.id, from: Version(stamp: block.version.stamp, length: 0), effects: &effects)
            reports.note(block.id)
            effects.count(own: .replicaCopied)
            effects.count(own: .recopiedBytes, times: UInt64(start))
            // The leader learns at once that the work is done.
            if upkeep.wanted.isEmpty, upkeep.fetching.count == 1 { sendHeartbeats(effects: &effects) }
        }
        endFetch(block.id, at: now, effects: &effects)
    }

    mutating func endFetch(_ block: BlockID, at now: UInt64, effects: inout Effects) {
        upkeep.fetching.removeAll { $0 == block }
        beginFetches(at: now, effects: &effects)
    }

    // MARK: Checksums

    /// Verifies some of the stored bytes, so that damage is found in blocks that no client reads.
    mutating func scrub(effects: inout Effects) {
        guard options.fault != .skipChecksum else { return }
        if upkeep.unscrubbed.isEmpty { upkeep.unscrubbed = store.replicas.keys.sorted(by: >) }
        var budget = Upkeep.scrubbedBytes
        while budget > 0, let block = upkeep.unscrubbed.last {
            guard let pieces = store.replicas[block]?.pieces, upkeep.scrubbedPieces < pieces.count else {
                upkeep.unscrubbed.removeLast()
                upkeep.scrubbedPieces = 0
                continue
            }
            let piece = pieces[upkeep.scrubbedPieces].piece
            upkeep.scrubbedPieces += 1
            budget -= piece.data.count + BlockReplica.pieceOverhead
            if !piece.isIntact { dropDamaged(block, effects: &effects) }
        }
    }

    mutating func dropDamaged(_ block: BlockID, effects: inout Effects) {
        effects.count(own: .badChecksum)
        store.drop(block, effects: &effects)
        reports.note(block)
    }
}
