import ByteCoding
import ProtocolKit
import Verification

/// A file's synced blocks and its lease.
struct FileBody: Sendable {
    /// The blocks in order, each with the offset of its end in the file.
    var blocks: [(id: BlockID, end: Int)] = []
    /// The current lease, or 0, and its holder.
    var lease = UInt64(0)
    var writer = UInt64(0)
    /// The lease that was closed last, so that a repeated close gets the same answer.
    var closedLease = UInt64(0)

    var length: Int { blocks.last?.end ?? 0 }
}

// Leases and blocks. A file's length changes only by a commit, so ending a lease is all the recovery that a file needs:
// the next writer cuts the replicas to the synced length, under a stamp of its own.
extension Namespace {
    private static let isDirectory = FileResponse.rejected("it is a directory, not a file")

    mutating func open(_ path: FilePath, by writer: UInt64, isForced: Bool, at index: LogIndex) -> FileResponse {
        guard let entry = entry(at: path) else { return FileResponse(.missing) }
        guard !entry.isDirectory else { return Self.isDirectory }
        var body = files[entry.number] ?? FileBody()
        if body.lease == 0 || body.writer != writer {
            guard body.lease == 0 || isForced else { return FileResponse(.leased) }
            if checksLeases { leases[body.lease] = nil }
            (body.lease, body.writer) = (index.rawValue, writer)
            leases[body.lease] = entry.number
            files[entry.number] = body
        }
        let last = body.blocks.last.flatMap { block($0.id) }
        return FileResponse(
            .granted(Grant(lease: body.lease, length: body.length, blockCount: body.blocks.count, last: last)))
    }

    mutating func commit(_ changed: [Block], under lease: UInt64, closes: Bool) -> FileResponse {
        guard let file = leases[lease], var body = files.removeValue(forKey: file) else {
            // The lease's last block leads to its file, which knows whether this close was done before.
            let file = changed.last.flatMap { blocks[$0.id]?.file }
            let isRepeated = closes && file.flatMap { files[$0]?.closedLease } == lease
            return FileResponse(isRepeated ? .committed : .noLease)
        }
        for block in changed {
            if let known = blocks[block.id] {
                guard block.version > known.version, body.blocks.last?.id == block.id else { continue }
                body.blocks[body.blocks.count - 1].end += block.version.length - known.version.length
            } else {
                guard body.blocks.count < FileLimits.blocksOfFile else { break }
                body.blocks.append((block.id, body.length + block.version.length))
            }
            blocks[block.id] = (block.version, file)
        }
        if closes { body.closedLease = lease }
        files[file] = body
        return closes ? expire(lease) : FileResponse(.committed)
    }

    mutating func expire(_ lease: UInt64) -> FileResponse {
        if let file = leases.removeValue(forKey: lease), files[file]?.lease == lease { files[file]?.lease = 0 }
        return FileResponse(.committed)
    }

    mutating func removeBody(of file: UInt64) {
        guard let body = files.removeValue(forKey: file) else { return }
        leases[body.lease] = nil
        for block in body.blocks { blocks[block.id] = nil }
    }

    func block(_ id: BlockID) -> Block? { blocks[id].map { Block(id: id, version: $0.version) } }

    /// Whether a writer may still append to a synced block.
    func isUnderConstruction(_ id: BlockID) -> Bool {
        guard let body = blocks[id].flatMap({ files[$0.file] }) else { return false }
        return body.lease != 0 && body.blocks.last?.id == id
    }

    func locate(_ path: FilePath, offset: UInt64) -> FileResponse {
        guard let entry = entry(at: path) else { return FileResponse(.missing) }
        guard !entry.isDirectory else { return Self.isDirectory }
        let body = files[entry.number] ?? FileBody()
        let place = body.blocks.partitioningIndex { $0.end > offset }
        guard place < body.blocks.count, let block = block(body.blocks[place].id) else {
            return FileResponse(.data(Bytes(), fileLength: body.length))
        }
        let start = body.blocks[place].end - block.version.length
        return FileResponse(.located(block, offset: Int(offset) - start, fileLength: body.length))
    }
}

/// A lease, and what its writer must know of the file.
struct Grant: Sendable {
    var lease: UInt64
    var length: Int
    var blockCount: Int
    var last: Block?
}
