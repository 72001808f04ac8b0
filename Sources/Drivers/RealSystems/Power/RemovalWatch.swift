import Measurement

/// Finds the files that one member deletes or replaces under the load, as a merge does with its inputs.
struct RemovalWatch: Sendable {
    /// A removal follows some other work than that on the log, within this many syncs.
    private static let lateSyncs = 16
    /// The member's syncs wait while it looks, for at most this share of the time.
    private static let timeShare = 0.1
    private static let burstNanoseconds = UInt64.milliseconds(20)

    private var names: [SeenFile.Identity: String] = [:]
    private var looksLeft = 1
    /// When the time of all looks so far is made up for.
    private var paidUntil: UInt64 = 0

    /// Takes a sync that is about to begin, and returns the names of the files that have gone.
    ///
    /// - Parameter files: lists those whose data the member may need.
    mutating func removals(beforeSyncOfLog isLog: Bool, files: () -> [(file: SeenFile, name: String)]) -> Set<String> {
        if !isLog { looksLeft = Self.lateSyncs }
        let start = MonotonicClock.now()
        guard looksLeft > 0, paidUntil < start + Self.burstNanoseconds else { return [] }
        looksLeft -= 1
        let present = files()
        paidUntil = max(paidUntil, start) + UInt64(Double(MonotonicClock.now() - start) / Self.timeShare)
        for (file, _) in present { names[file.identity] = nil }
        let removed = Set(names.values)
        names = [:]
        for (file, name) in present where file.stamp.size > FolderImage.sectorBytes { names[file.identity] = name }
        return removed
    }
}
