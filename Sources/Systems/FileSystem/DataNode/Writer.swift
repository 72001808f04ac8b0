import ByteCoding
import ProtocolKit

/// An open file at the data node that holds its lease. It does one command at a time.
struct Writer: Sendable {
    enum Action: Sendable {
        case append(Bytes)
        case sync, close
        /// An append, and then a close that answers for both.
        case appendAndClose(Bytes)

        var data: Bytes? {
            switch self {
            case .append(let data), .appendAndClose(let data): data
            case .sync, .close: nil
            }
        }
    }

    /// The append at the head of the queue.
    struct Append: Sendable {
        let piece: Piece
        let deadline: UInt64
        /// The nodes that have failed it, and those among them that are full.
        var avoided: NodeSet = []
        var full: NodeSet = []
        /// The nodes that can't continue the file's last block. They may take a new one.
        var unfit: NodeSet = []
        /// Nil while it waits for enough nodes.
        var attempt: Attempt?
    }

    /// An append in one pipeline.
    struct Attempt: Sendable {
        /// The block as it will be.
        let block: Block
        let nodes: [NodeID]
        var awaited: NodeSet
        let due: UInt64
    }

    enum State: Sendable {
        case idle(since: UInt64)
        case appending(Append)
        case committing
    }

    var state: State
    /// The commands that aren't answered. The close after a failed ``Action/appendAndClose(_:)`` has no client.
    var queue: [(action: Action, token: RequestToken?)] = []
    /// The last stamp that was taken.
    var stamp: Stamp
    /// The file with all appends that were answered.
    var length: Int
    var blockCount: Int
    var last: Block?
    /// The nodes that took the last append; nil before the first.
    var pipeline: [NodeID]?
    /// Whether the next append to the last block needs a new stamp, since a replica may have other bytes behind it.
    var needsStamp = true
    /// The blocks that have changed since the last sync.
    var unsynced: [Block] = []

    init(_ grant: Grant, at now: UInt64) {
        state = .idle(since: now)
        stamp = Stamp(lease: grant.lease)
        (length, blockCount, last) = (grant.length, grant.blockCount, grant.last)
    }

    /// Notes an append that all nodes of its pipeline hold durably.
    mutating func complete(_ attempt: Attempt, bytes: Int) {
        if attempt.block.id != last?.id { blockCount += 1 }
        if attempt.block.id == unsynced.last?.id { unsynced.removeLast() }
        unsynced.append(attempt.block)
        length += bytes
        (last, pipeline, needsStamp) = (attempt.block, attempt.nodes, false)
    }
}
