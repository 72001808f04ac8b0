import ByteCoding
import ProtocolKit

/// A client's read.
struct FileRead: Sendable {
    let path: FilePath
    let offset: UInt64
    let count: Int
    let token: RequestToken
    let deadline: UInt64
}

/// A search for bytes of a block among the data nodes.
struct BlockRead: Sendable {
    enum Purpose: Sendable {
        case client(FileRead, fileLength: Int)
        /// The block is being copied here, and these pieces have come.
        case fetch([Piece])
    }

    let purpose: Purpose
    let block: Block
    let range: Range<Int>
    /// The nodes that are still to be asked.
    var unasked: ArraySlice<NodeID>
    /// The node whose answer is awaited; nil after all have failed.
    var asked: NodeID?
    var due = UInt64(0)
}

// Reads. The name nodes say which version of which block is wanted, and any replica that covers it will do. The node
// looks at its own first, then at those that the placement names, and then at all others.
extension DataNode {
    mutating func locate(_ read: FileRead, at now: UInt64, effects: inout Effects) {
        call(
            .locate(read.path, offset: read.offset), for: .locate(read), until: read.deadline, at: now,
            effects: &effects)
    }

    mutating func located(_ answer: FileResponse.Answer, _ read: FileRead, at now: UInt64, effects: inout Effects) {
        switch answer {
        case .located(let block, let offset, let length):
            let range = offset..<min(offset + read.count, block.version.length)
            if let piece = range.isEmpty ? Piece(Bytes()) : readOwn(block, range, effects: &effects) {
                return effects.reply(.data(piece.data, fileLength: length), to: read.token)
            }
            search(block, range, for: .client(read, fileLength: length), at: now, effects: &effects)
        case .data, .missing, .refused: effects.reply(answer, to: read.token)
        default: effects.reply(.refused(.noLeader), to: read.token)
        }
    }

    /// Bytes of the node's own replica; nil if it doesn't cover the version. A damaged replica is dropped.
    mutating func readOwn(_ block: Block, _ range: Range<Int>, effects: inout Effects) -> Piece? {
        var wanted = block.version
        if options.fault == .serveOldStamp { wanted = Version(stamp: .zero, length: range.upperBound) }
        guard let replica = store.replicas[block.id], replica.version.covers(wanted) else { return nil }
        let piece = replica.read(range, isChecked: options.fault != .skipChecksum)
        if piece == nil { dropDamaged(block.id, effects: &effects) }
        return piece
    }

    mutating func search(
        _ block: Block, _ range: Range<Int>, for purpose: BlockRead.Purpose, at now: UInt64, effects: inout Effects
    ) {
        let likely = placement.nodes(of: block.id, among: reachable)
        let others = linked.intersection(placement.all).subtracting(NodeSet(likely)).nodes
        let nodes = (likely + others).filter { $0 != id }
        askNext(
            BlockRead(purpose: purpose, block: block, range: range, unasked: nodes[...]), at: now, effects: &effects)
    }

    private mutating func askNext(_ read: BlockRead, at now: UInt64, effects: inout Effects) {
        var read = read
        let number = uniqueNumber()
        read.asked = read.unasked.popFirst()
        read.due = read.asked == nil ? now : now + options.patienceNanoseconds
        if let node = read.asked {
            effects.send(.read(number, read.block, read.range), to: node)
        } else if case .fetch = read.purpose {
            return endFetch(read.block.id, at: now, effects: &effects)
        }
        reads[number] = read
    }

    mutating func take(_ piece: Piece?, ofRead number: UInt64, at now: UInt64, effects: inout Effects) {
        guard let read = reads.removeValue(forKey: number) else { return }
        guard let piece, piece.data.count == read.range.count, piece.isIntact else {
            return askNext(read, at: now, effects: &effects)
        }
        switch read.purpose {
        case .client(let client, let length): effects.reply(.data(piece.data, fileLength: length), to: client.token)
        case .fetch(let pieces): fetch(read.block, after: pieces + [piece], at: now, effects: &effects)
        }
    }

    /// Goes on with the reads whose node is silent or lost. A client's read that no node could serve begins anew, since
    /// its file may have been deleted.
    mutating func reviewReads(lost: NodeID?, at now: UInt64, effects: inout Effects) {
        for number in reads.keys.sorted() {
            guard let read = reads[number], read.due <= now || lost != nil && read.asked == lost else { continue }
            reads[number] = nil
            switch read.purpose {
            case .client(let client, _) where client.deadline <= now:
                effects.reply(
                    .rejected("unavailable: no data node that answers has the block intact"), to: client.token)
            case .client(let client, _) where read.asked == nil: locate(client, at: now, effects: &effects)
            case .client, .fetch: askNext(read, at: now, effects: &effects)
            }
        }
    }
}
