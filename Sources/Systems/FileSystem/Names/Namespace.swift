import ByteCoding
import ProtocolKit
import Replication

/// The state machine of the name nodes: the tree of names, each file's synced blocks, and the leases.
///
/// It doesn't know where blocks are. The leader learns that from block reports (``BlockMap``).
struct Namespace: StateMachine {
    typealias Request = NameRequest
    typealias Response = FileResponse

    struct Entry: Sendable {
        /// The inode number, which is never used again. The root's is 0.
        var number: UInt64
        var verifier: UInt64
        var isDirectory: Bool
    }

    private enum Lookup {
        case found(Entry, place: Place?)
        /// - Parameter count: the number of names in the path that don't exist.
        case missing(count: Int)
        case belowFile
    }

    /// A position in a directory.
    private typealias Place = (directory: UInt64, position: Int)

    var directories: [UInt64: KeyTable<Entry>] = [0: KeyTable()]
    /// The files that have ever been opened.
    var files: [UInt64: FileBody] = [:]
    /// The version and the file of every synced block.
    var blocks: [BlockID: (version: Version, file: UInt64)] = [:]
    /// The file of every lease.
    var leases: [UInt64: UInt64] = [:]
    var lastNumber = UInt64(0)
    var nameCount = 0
    /// False only with a planted fault.
    var checksLeases = true
    var replicatedMilliseconds = UInt64(0)

    mutating func advance(toReplicatedMilliseconds time: UInt64) {
        replicatedMilliseconds = max(replicatedMilliseconds, time)
    }

    mutating func apply(_ payload: Bytes, at index: LogIndex) -> FileResponse {
        switch try? NameCommand(decoding: payload) {
        case .create(let path, let verifier): create(path, verifier: verifier, isDirectory: false)
        case .makeDirectory(let path): create(path, verifier: 0, isDirectory: true)
        case .rename(let path, let target): rename(path, to: target)
        case .delete(let path, let isRecursive): delete(path, isRecursive: isRecursive)
        case .open(let path, let writer, let isForced): open(path, by: writer, isForced: isForced, at: index)
        case .commit(let lease, let blocks, let closes): commit(blocks, under: lease, closes: closes)
        case .expire(let lease): expire(lease)
        case .stat, .list, .locate, nil: query(payload)
        }
    }

    func query(_ payload: Bytes) -> FileResponse {
        switch try? NameCommand(decoding: payload) {
        case .stat(let path): entry(at: path).map { FileResponse(.done(status(of: $0))) } ?? FileResponse(.missing)
        case .list(let path, let cursor): list(path, before: cursor)
        case .locate(let path, let offset): locate(path, offset: offset)
        default: .rejected("the command can't be read")
        }
    }

    // MARK: Finding

    private func look(_ path: FilePath) -> Lookup {
        var found = (entry: Entry(number: 0, verifier: 0, isDirectory: true), place: Place?.none)
        var start = 0
        while let name = path.name(after: &start) {
            guard found.entry.isDirectory else { return .belowFile }
            guard let table = directories[found.entry.number], let position = table.find(name, hash: name.stable) else {
                var count = 1
                while path.name(after: &start) != nil { count += 1 }
                return .missing(count: count)
            }
            found = (table[position], (found.entry.number, position))
        }
        return .found(found.entry, place: found.place)
    }

    func entry(at path: FilePath) -> Entry? {
        if case .found(let entry, _) = look(path) { entry } else { nil }
    }

    private func status(of entry: Entry) -> FileStatus {
        let length = entry.isDirectory ? directories[entry.number]?.count : files[entry.number]?.length
        return FileStatus(isDirectory: entry.isDirectory, length: length ?? 0, verifier: entry.verifier)
    }

    /// A page of a directory. Pages go from the end of its table to the start, and a removal moves only the last name.
    /// So a name that stays is on some page, perhaps on two.
    private func list(_ path: FilePath, before cursor: UInt64) -> FileResponse {
        guard let entry = entry(at: path) else { return FileResponse(.missing) }
        guard entry.isDirectory, let table = directories[entry.number] else {
            return .rejected("it is not a directory")
        }
        let end = cursor == 0 ? table.count : min(table.count, Int(clamping: cursor))
        let start = max(0, end - FileLimits.page)
        return FileResponse(.page(table.items[start..<end].map { ($0.key, status(of: $0.content)) }, cursor: start))
    }

    // MARK: Changing

    private mutating func create(_ path: FilePath, verifier: UInt64, isDirectory: Bool) -> FileResponse {
        if let obstacle = obstacle(at: path) { return obstacle }
        let entry = newEntry(verifier: verifier, isDirectory: isDirectory)
        link(entry, at: path)
        return FileResponse(.done(FileStatus(isDirectory: isDirectory, length: 0, verifier: verifier)))
    }

    /// The answer to a command that can't make a name; nil if it can.
    private func obstacle(at path: FilePath) -> FileResponse? {
        switch look(path) {
        case .found(let entry, _): FileResponse(.exists(status(of: entry)))
        case .belowFile: .rejected("a name in the path is a file, not a directory")
        case .missing(let count):
            nameCount + count > FileLimits.names
                ? .rejected("the cluster has \(FileLimits.names) names, its limit") : nil
        }
    }

    private mutating func newEntry(verifier: UInt64, isDirectory: Bool) -> Entry {
        lastNumber &+= 1
        if isDirectory { directories[lastNumber] = KeyTable() }
        return Entry(number: lastNumber, verifier: verifier, isDirectory: isDirectory)
    }

    /// Gives an entry a name that is free, and makes the directories above it.
    private mutating func link(_ entry: Entry, at path: FilePath) {
        var (directory, start) = (UInt64(0), 0)
        while let name = path.name(after: &start) {
            let hash = name.stable
            if let known = directories[directory].flatMap({ table in table.find(name, hash: hash).map { table[$0] } }) {
                directory = known.number
                continue
            }
            let new = start == path.bytes.count ? entry : newEntry(verifier: 0, isDirectory: true)
            directories[directory, default: KeyTable()].insert(name.compacted(), hash: hash, new)
            nameCount += 1
            directory = new.number
        }
    }

    private mutating func unlink(_ place: Place) {
        directories[place.directory]?.remove(at: place.position)
        nameCount -= 1
    }

    private mutating func rename(_ path: FilePath, to target: FilePath) -> FileResponse {
        guard case .found(let entry, let place) = look(path) else { return FileResponse(.missing) }
        if let obstacle = obstacle(at: target) { return obstacle }
        guard let place, !target.isBelow(path) else { return .rejected("a directory can't move below itself") }
        unlink(place)
        link(entry, at: target)
        return FileResponse(.done(status(of: entry)))
    }

    private mutating func delete(_ path: FilePath, isRecursive: Bool) -> FileResponse {
        guard case .found(let entry, let place) = look(path) else { return FileResponse(.missing) }
        guard let place else { return .rejected("the root can't be deleted") }
        let last = status(of: entry)
        guard isRecursive || !entry.isDirectory || last.length == 0 else {
            return .rejected("the directory isn't empty; RECURSIVE deletes it with all below it")
        }
        unlink(place)
        var doomed = [entry]
        while let next = doomed.popLast() {
            guard next.isDirectory else {
                removeBody(of: next.number)
                continue
            }
            let children = directories.removeValue(forKey: next.number)?.items ?? []
            nameCount -= children.count
            doomed += children.lazy.map(\.content)
        }
        return FileResponse(.done(last))
    }
}

extension Bytes {
    /// A hash that is the same in every process.
    var stable: UInt64 { withUnsafeBytes { stableHash($0) } }
}
