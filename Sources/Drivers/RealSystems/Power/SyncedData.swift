import CSeccomp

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
        case CSECCOMP_MSYNC:
            let mapped = call.mappedParts
            self = SyncedData(isAll: mapped == nil)
            for (file, range) in mapped ?? [] { parts[file.identity.id, default: []].insert(range) }
        default: self = SyncedData(isAll: true)
        }
    }
}
