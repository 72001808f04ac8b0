/// The files from which one member has dropped data since its latest sync, as a merge does with its inputs.
struct Drops: Sendable {
    struct Drop: Sendable {
        /// As it was before the call.
        let file: SeenFile
        /// Whether it has lost only its end. Otherwise it was deleted, moved, replaced or emptied.
        let isTrim: Bool
    }

    /// Less than a sector is a lock file, or the torn end of a log.
    private static let leastBytes = FolderImage.sectorBytes + 1
    /// A removal that hasn't happened by then has failed.
    private static let patienceNanoseconds = 1_000_000_000

    private var cuts: [SeenFile.Identity: Drop] = [:]
    private var removals: [SeenFile.Identity: (file: SeenFile, until: Int)] = [:]

    /// Takes a truncation before it is carried out.
    mutating func note(_ file: SeenFile, cutTo size: Int) {
        guard file.stamp.size - size >= Self.leastBytes, cuts.count < SyncLedger.mostFiles else { return }
        guard cuts[file.identity]?.isTrim != false else { return }
        cuts[file.identity] = Drop(file: file, isTrim: size >= Self.leastBytes)
    }

    /// Takes a call before it is carried out.
    ///
    /// - Parameter time: in nanoseconds since 1970.
    mutating func note(removalOf file: SeenFile, at time: Int) {
        guard file.stamp.size >= Self.leastBytes, removals.count < SyncLedger.mostFiles else { return }
        removals[file.identity] = (file, time + Self.patienceNanoseconds)
    }

    /// Returns each drop once. Another thread may sync while a removal is still under way.
    mutating func take(at time: Int) -> [Drop] {
        var drops = Array(cuts.values)
        cuts = [:]
        for (identity, removal) in removals {
            let isGone = SeenFile(at: removal.file.path)?.identity != identity
            if isGone { drops.append(Drop(file: removal.file, isTrim: false)) }
            if isGone || time > removal.until { removals[identity] = nil }
        }
        return drops
    }
}
