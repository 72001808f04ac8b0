/// Finds the steps at which one recovery destroys data that was durable. What replaces that must be durable by then.
struct RecoveryWatch: Sendable {
    struct Step: Hashable, Sendable {
        enum Kind {
            /// The file was deleted, replaced or emptied.
            case drop
            /// It has lost only its end.
            case trim
            /// It was changed in place, and synced.
            case rewrite
        }

        /// See ``FollowedWrite/File``.
        let name: String
        let kind: Kind
    }

    /// The files as they were before the recovery, unless it has dropped them.
    private var files: [SeenFile.Identity: (stamp: FolderListing.Stamp, name: String)] = [:]
    /// Those since the latest sync of new data.
    private var steps: Set<Step> = []

    /// - Parameter synced: the files that hold anything that the member needs.
    init(of synced: [(file: SeenFile, name: String)]) {
        for (file, name) in synced { files[file.identity] = (file.stamp, name) }
    }

    /// Takes a sync that is about to begin, and returns the steps since the one before it.
    ///
    /// - Parameter synced: its file, unless that is the log. A write to the log is no step of a recovery.
    mutating func steps(beforeSyncOf synced: SeenFile?, after drops: [Drops.Drop]) -> Set<Step> {
        let known = synced.flatMap { files[$0.identity] }
        for drop in drops {
            guard let name = files.removeValue(forKey: drop.file.identity)?.name else { continue }
            steps.insert(Step(name: name, kind: drop.isTrim ? .trim : .drop))
        }
        // A recovery may sync all files as they are, which changes nothing.
        if let known, known.stamp == synced?.stamp { return [] }
        defer { steps = known.map { [Step(name: $0.name, kind: .rewrite)] } ?? [] }
        return steps
    }
}
