import ByteCoding
import ProtocolKit
import Replication

/// A checkpoint of the names. Its chunks are sequences of tagged items: the counters, the names of each directory in
/// their order, and the files.
struct NamespaceSnapshot: StateSnapshot {
    fileprivate enum Tag: UInt8, WireCase { case counters, name, file }

    private let names: Namespace
    private var hasBegun = false
    /// The directories and files that are still to be written, the next one last.
    private var directories: [UInt64]
    private var files: [UInt64]
    private var position = 0

    fileprivate init(_ names: Namespace) {
        self.names = names
        directories = names.directories.keys.sorted(by: >)
        files = names.files.keys.sorted(by: >)
    }

    mutating func nextChunk(bytes: Int) -> Bytes? {
        var writer = ByteWriter()
        if !hasBegun { writer.write(Tag.counters, names.lastNumber, names.replicatedMilliseconds, names.checksLeases) }
        hasBegun = true
        while writer.count < bytes, let directory = directories.last {
            let items = names.directories[directory]?.items ?? []
            while writer.count < bytes, position < items.count {
                let entry = items[position].content
                writer.write(Tag.name, directory, items[position].key, entry.number, entry.verifier, entry.isDirectory)
                position += 1
            }
            guard position == items.count else { break }
            directories.removeLast()
            position = 0
        }
        while writer.count < bytes, let file = files.popLast(), let body = names.files[file] {
            writer.write(Tag.file, file, body.lease, body.writer, body.closedLease)
            writer.write(body.blocks.compactMap { names.block($0.id) })
        }
        return writer.isEmpty ? nil : writer.bytes()
    }
}

extension Namespace {
    func snapshot() -> NamespaceSnapshot { NamespaceSnapshot(self) }

    var digest: UInt64 {
        var (frozen, digest) = (snapshot(), UInt64(0))
        while let chunk = frozen.nextChunk(bytes: 64 << 10) { digest = digest &* 31 &+ chunk.stable }
        return digest
    }

    mutating func restore(chunk: Bytes) throws(WireError) {
        try chunk.withUnsafeBytes { (region) throws(WireError) in
            var reader = ByteReader(region)
            while reader.remaining > 0 {
                switch try reader.read(NamespaceSnapshot.Tag.self) {
                case .counters:
                    (lastNumber, replicatedMilliseconds) = (try reader.read(), try reader.read())
                    checksLeases = try reader.readBool()
                case .name: try restoreName(from: &reader)
                case .file: try restoreFile(from: &reader)
                }
            }
        }
    }

    private mutating func restoreName(from reader: inout ByteReader) throws(WireError) {
        let (directory, name) = (try reader.read(UInt64.self), try reader.readBytes(limit: FileLimits.nameBytes))
        let entry = Entry(number: try reader.read(), verifier: try reader.read(), isDirectory: try reader.read())
        let hash = name.stable
        guard entry.number > 0, entry.number <= lastNumber, directories[directory]?.find(name, hash: hash) == nil else {
            throw .invalid(what: "name")
        }
        directories[directory, default: KeyTable()].insert(name, hash: hash, entry)
        if entry.isDirectory, directories[entry.number] == nil { directories[entry.number] = KeyTable() }
        nameCount += 1
    }

    private mutating func restoreFile(from reader: inout ByteReader) throws(WireError) {
        let file = try reader.read(UInt64.self)
        var body = FileBody(lease: try reader.read(), writer: try reader.read(), closedLease: try reader.read())
        let list: [Block] = try reader.readList(limit: FileLimits.blocksOfFile, of: "blocks")
        for block in list {
            guard blocks.updateValue((block.version, file), forKey: block.id) == nil else {
                throw .invalid(what: "block")
            }
            body.blocks.append((block.id, body.length + block.version.length))
        }
        if body.lease != 0 { leases[body.lease] = file }
        guard files.updateValue(body, forKey: file) == nil else { throw .invalid(what: "file") }
    }
}
