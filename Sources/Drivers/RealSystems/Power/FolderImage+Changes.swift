import CKeeper

// What a member has written between a request and its answer, and how much of that its image has.
extension FolderImage {
    /// A member's folder and image just before a request.
    struct Mark {
        let listing: FolderListing
        let generation: Int
    }

    /// Files by their paths within the folder. The empty path stands for the names of all files.
    struct Changes: Equatable {
        /// The files that were written to since the mark, and then synced.
        var synced: Set<String> = []
        /// The files that were written to since the mark, and not synced after that.
        var left: Set<String> = []
        /// All files with unsynced changes, each with a number that its next sync changes.
        var unsynced: [String: Int] = [:]
        /// The bytes by which the synced files have grown.
        var growth = 0
        /// One of the synced files that is kept, so that its writes can't be held.
        var keptFile: String?
        /// The markers of answered writes that the image has in the synced files.
        var markers: Set<String> = []
    }

    func mark() -> Mark { Mark(listing: FolderListing(of: folder), generation: generation) }

    /// - Parameter mapped: the full paths of the files that the member can write to through its memory.
    func changes(since mark: Mark, mapped: [String]) -> Changes {
        let present = FolderListing(of: folder)
        var changes = Changes()
        for (id, file) in present.files {
            let earlier = mark.listing.files[id]?.stamp
            guard !kept.contains(id) else {
                if file.stamp != earlier {
                    changes.synced.insert(file.path)
                    changes.keptFile = file.path
                }
                continue
            }
            let version = copied[id]?.version
            // A new log has nothing to lose yet.
            if version == nil, file.stamp.size == 0 { continue }
            // A write to mapped memory may leave the file's time as it is.
            let isMapped =
                everSynced.parts[id] != nil || (everSynced.touches(id) && mapped.contains(folder + file.path))
            if let version, version.generation > mark.generation, isMapped || version.stamp != earlier {
                changes.growth += max(0, version.stamp.size - (earlier?.size ?? 0))
                changes.synced.insert(file.path)
            }
            guard isMapped ? differs(file.path) : file.stamp != version?.stamp else { continue }
            changes.unsynced[file.path] = version?.generation ?? 0
            if isMapped || file.stamp != earlier { changes.left.insert(file.path) }
        }
        if generation > mark.generation, listing.names != mark.listing.names { changes.synced.insert("") }
        // Beside a kept file, all names stay.
        if kept.isEmpty, present.names != listing.names {
            changes.unsynced[""] = generation
            if present.names != mark.listing.names { changes.left.insert("") }
        }
        return changes
    }

    /// The markers that the image has in these files, of at most 64.
    func find(_ markers: [String], in paths: Set<String>) -> Set<String> {
        var all: Set<String> = []
        for start in stride(from: 0, to: markers.count, by: UInt.bitWidth) {
            let part = Array(markers[start...].prefix(UInt.bitWidth))
            let texts = part.joined(separator: "\0")
            let found = paths.reduce(0) { $0 | cfiles_find(copy + $1, texts, Int32(part.count)) }
            all.formUnion(part.indices.filter { found >> $0 & 1 == 1 }.map { part[$0] })
        }
        return all
    }

    /// Whether a file that an earlier image has seen synced is gone, or shorter.
    func hasDroppedData(of earlier: FolderImage) -> Bool {
        earlier.everSynced.files.contains { id in
            guard let old = earlier.copied[id], let size = old.version?.stamp.size else { return false }
            return size > (copied[id]?.birth == old.birth ? copied[id]?.version?.stamp.size ?? 0 : 0)
        }
    }

    var unsyncedFiles: [FileID] {
        copied.compactMap { id, file in
            guard let present = listing.files[id]?.stamp, present.size > 0 else { return nil }
            return present == file.version?.stamp ? nil : id
        }
    }

    /// - Parameter time: in nanoseconds since 1970.
    func hasKeptWrite(after time: Int) -> Bool {
        FolderListing(of: folder).files.contains { kept.contains($0.key) && $0.value.stamp.time > time }
    }

    private func differs(_ path: String) -> Bool {
        cfiles_copy_changes(folder + path, copy + path, Self.sectorBytes, 0) > 0
    }
}
