import ByteCoding
import ProtocolKit
import Workload

// An append's way through a pipeline. Each node forwards the packet before it syncs, and then tells the writer.
//
// If a node fails, the others go on under a new stamp, which cuts their replicas to the bytes that all had acknowledged
// and leaves the failed node's behind. If too few are left, the block ends there and the append begins a new one.
extension DataNode {
    // MARK: The writer

    /// Sends an append through a pipeline, lets it wait for nodes, or fails it.
    mutating func attempt(_ append: Writer.Append, under lease: UInt64, at now: UInt64, effects: inout Effects) {
        guard let writer = writers[lease] else { return }
        guard let fresh = writer.stamp.next else { return abandon(lease, effects: &effects) }
        var append = append
        let eligible = reachable.subtracting(append.avoided)
        var target = continuation(of: writer, by: append.piece.data.count, among: eligible.subtracting(append.unfit))
        if let failure = failure(of: append, needsBlock: target == nil ? writer.blockCount : nil, at: now) {
            return endAppend(under: lease, failure: failure, at: now, effects: &effects)
        }
        if target == nil { target = (Block(id: fresh, version: .absent), placement.nodes(of: fresh, among: eligible)) }
        guard var (block, nodes) = target, nodes.count >= options.fewestReplicas else {
            (append.avoided, append.attempt) = (append.full, nil)
            writers[lease]?.state = .appending(append)
            return
        }
        let isRestamped = writer.needsStamp || block.id == fresh
        if isRestamped { writers[lease]?.stamp = fresh }
        if let own = nodes.firstIndex(of: id) { nodes.swapAt(0, own) }
        let packet = Packet(
            block: block.id, stamp: isRestamped ? fresh : block.version.stamp, base: block.version, piece: append.piece,
            writer: id, rest: Array(nodes.dropFirst()))
        block.version = packet.end
        append.attempt = Writer.Attempt(
            block: block, nodes: nodes, awaited: NodeSet(nodes), due: now + options.patienceNanoseconds)
        writers[lease]?.state = .appending(append)
        writers[lease]?.needsStamp = true
        if nodes[0] == id {
            store(packet, at: now, effects: &effects)
        } else {
            effects.send(.packet(packet), to: nodes[0])
        }
    }

    /// The file's last block and its pipeline, if it has room and enough of its nodes are left.
    private mutating func continuation(of writer: Writer, by bytes: Int, among eligible: NodeSet) -> (Block, [NodeID])?
    {
        guard let last = writer.last, last.version.length + bytes <= options.blockBytes else { return nil }
        let nodes = (writer.pipeline ?? placement.nodes(of: last.id, among: reachable)).filter { eligible.contains($0) }
        return nodes.count >= options.fewestReplicas ? (last, nodes) : nil
    }

    /// - Parameter blockCount: the file's blocks, if the append needs one more.
    private func failure(of append: Writer.Append, needsBlock blockCount: Int?, at now: UInt64) -> String? {
        if placement.all.subtracting(append.full).count < options.fewestReplicas {
            "no space: fewer than \(options.fewestReplicas) data nodes have room (option capacity-bytes)"
        } else if blockCount ?? 0 >= FileLimits.blocksOfFile {
            "the file would be too large: it may have \(FileLimits.blocksOfFile) blocks (option block-bytes)"
        } else if append.deadline <= now {
            "unavailable: fewer than \(options.fewestReplicas) data nodes took the bytes in time"
        } else {
            nil
        }
    }

    mutating func take(
        _ outcome: PacketOutcome, of node: NodeID, lease: UInt64, end: Version, at now: UInt64, effects: inout Effects
    ) {
        guard case .appending(var append)? = writers[lease]?.state, var current = append.attempt,
            current.block.version == end, current.awaited.contains(node)
        else { return }
        if outcome == .refused, current.block.id == writers[lease]?.last?.id {
            append.unfit.formUnion(NodeSet(node))
            effects.count(own: .pipelineRecovered)
            return attempt(append, under: lease, at: now, effects: &effects)
        }
        guard outcome == .durable else {
            if outcome == .full { append.full.formUnion(NodeSet(node)) }
            return recover(append, without: node, under: lease, at: now, effects: &effects)
        }
        current.awaited.subtract(NodeSet(node))
        append.attempt = current
        writers[lease]?.state = .appending(append)
        guard current.awaited.isEmpty else { return }
        effects.count(own: .appendAnswered)
        effects.count(own: .appendCopies, times: UInt64(current.nodes.count))
        writers[lease]?.complete(current, bytes: append.piece.data.count)
        endAppend(under: lease, failure: nil, at: now, effects: &effects)
    }

    mutating func recover(
        _ append: Writer.Append, without node: NodeID, under lease: UInt64, at now: UInt64, effects: inout Effects
    ) {
        var append = append
        append.avoided.formUnion(NodeSet(node))
        effects.count(own: .pipelineRecovered)
        attempt(append, under: lease, at: now, effects: &effects)
    }

    // MARK: A node of the pipeline

    mutating func store(_ packet: Packet, at now: UInt64, effects: inout Effects) {
        let (own, lease) = (store[packet.block], packet.stamp.lease)
        let isRepeated = own.stamp == packet.stamp && own.length > packet.base.length
        let outcome = isRepeated ? .durable : admission(of: packet, to: own, effects: &effects)
        if outcome == .durable {
            if let node = packet.rest.first {
                var next = packet
                next.rest.removeFirst()
                effects.send(.packet(next), to: node)
            }
            if !isRepeated {
                let start = Version(stamp: packet.stamp, length: packet.base.length)
                store.write([decayed(packet.piece)], to: packet.block, from: start, effects: &effects)
                reports.note(packet.block)
            }
        }
        let waits = outcome == .durable && options.fault != .ackBeforeSync
        if packet.writer != id {
            effects.send(
                .outcome(lease: lease, end: packet.end, outcome), to: packet.writer,
                after: waits ? effects.lastTicket : .none)
        } else if waits {
            ownWrites.append((effects.lastTicket, lease, packet.end))
        } else {
            take(outcome, of: id, lease: lease, end: packet.end, at: now, effects: &effects)
        }
    }

    private func admission(of packet: Packet, to own: Version, effects: inout Effects) -> PacketOutcome {
        guard packet.stamp >= own.stamp || options.fault == .acceptOldStamp else {
            effects.count(own: .staleWriterFenced)
            return .refused
        }
        guard own.covers(packet.base), store.canWrite(packet.block, at: packet.base.length),
            packet.writer == id || packet.piece.isIntact
        else { return .refused }
        return hasRoom(for: [packet.piece], isNew: own == .absent) ? .durable : .full
    }

    func hasRoom(for pieces: [Piece], isNew: Bool) -> Bool {
        pieces.reduce(store.usedBytes) { $0 + $1.data.count + BlockReplica.pieceOverhead } <= options.capacityBytes
            && (!isNew || store.replicas.count < FileLimits.replicas)
    }

    /// The piece as the node stores it, which differs only under the option `rot`.
    private mutating func decayed(_ piece: Piece) -> Piece {
        guard options.rot > 0, id == placement.all.nodes.last, random.below(options.rot) == 0 else { return piece }
        var bytes = piece.data.array
        bytes[random.below(bytes.count)] ^= 1 << UInt8(random.below(8))
        return Piece(data: Bytes(bytes), sum: piece.sum)
    }
}
