/// The files from which one member has dropped data since its latest sync, as a merge does with its inputs.
struct Drops: Sendable {
    struct Drop: Sendable {
        /// As it was before.
        let file: SeenFile
        /// Whether it has lost only its end. Otherwise it was deleted, moved, replaced or emptied.
        let isTrim: Bool
    }

    private var drops: [SeenFile.Identity: Drop] = [:]

    /// Up to a sector is a lock file, or the torn end of a log.
    mutating func note(_ file: SeenFile, cutTo size: Int) {
        guard file.stamp.size - size > FolderImage.sectorBytes, drops.count < SyncLedger.mostFiles else { return }
        guard drops[file.identity]?.isTrim != false else { return }
        drops[file.identity] = Drop(file: file, isTrim: size > FolderImage.sectorBytes)
    }

    mutating func take() -> [Drop] {
        defer { drops = [:] }
        return Array(drops.values)
    }
}
