import CSeccomp
import Glibc
import Records

/// The data that some syncs make durable.
struct SyncedData: Equatable, Sendable {
    var isAll = false
    var files: Set<FolderImage.FileID> = []
    /// The bytes of further files.
    var parts: [FolderImage.FileID: Set<Range<Int>>] = [:]

    func union(_ other: SyncedData) -> SyncedData {
        SyncedData(
            isAll: isAll || other.isAll, files: files.union(other.files),
            parts: parts.merging(other.parts) { $0.union($1) })
    }

    func touches(_ file: FolderImage.FileID) -> Bool { isAll || files.contains(file) || parts[file] != nil }
}

extension SyncedData {
    /// The data of one sync. All data, unless it is certain that the call covers less.
    init(of call: HeldCall) {
        switch call.facts.kind {
        case CSECCOMP_FSYNC: self = call.file.map { SyncedData(files: [$0]) } ?? SyncedData(isAll: true)
        case CSECCOMP_MSYNC: self = Self.mapped(by: call) ?? SyncedData(isAll: true)
        default: self = SyncedData(isAll: true)
        }
    }

    /// The parts of files that lie in the pages of an `msync`; nil if one of the files can't be told.
    private static func mapped(by call: HeldCall) -> SyncedData? {
        guard let maps = try? AtomicFile.read("/proc/\(call.facts.thread)/maps"),
            let start = Int(exactly: call.facts.address), call.facts.length < 1 << 56, start < 1 << 56
        else { return nil }
        let page = sysconf(Int32(_SC_PAGESIZE))
        let pages = start..<start + (Int(call.facts.length) + page - 1) / page * page
        var data = SyncedData()
        for line in String(decoding: maps, as: UTF8.self).split(separator: "\n") {
            // The addresses, the rights, the offset, the device, the inode and the path.
            let fields = line.split(separator: " ", maxSplits: 5)
            let ends = fields[0].split(separator: "-").compactMap { Int($0, radix: 16) }
            guard ends.count == 2, pages.overlaps(ends[0]..<ends[1]) else { continue }
            guard fields.count == 6, let offset = Int(fields[2], radix: 16) else { return nil }
            var facts = stat()
            let path = "/proc/\(call.facts.thread)/root\(fields[5].drop { $0 == " " })"
            guard stat(path, &facts) == 0, facts.st_ino == ino_t(fields[4]) else { return nil }
            let covered = pages.clamped(to: ends[0]..<ends[1])
            let first = offset + covered.lowerBound - ends[0]
            data.parts[FolderImage.FileID(facts), default: []].insert(first..<first + covered.count)
        }
        return data.parts.isEmpty ? nil : data
    }
}
