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

    /// Each sync of new data looks at all of them.
    private static let mostFiles = 4_096

    /// The files as they were before the recovery, unless it has dropped them.
    private var files: [(file: SeenFile, name: String)]
    /// The step that the latest sync has completed.
    private var rewrite: Step?

    /// - Parameter synced: the files that hold anything that the member needs. The newest ones are watched.
    init(of synced: [(file: SeenFile, name: String)]) {
        files = Array(synced.sorted { $0.file.stamp.time > $1.file.stamp.time }.prefix(Self.mostFiles))
    }

    /// Takes a sync that is about to begin, and returns the steps since the one before it.
    ///
    /// - Parameter synced: its file, unless that is the log. A write to the log is no step of a recovery.
    mutating func steps(beforeSyncOf synced: SeenFile?, _ truncations: Truncations) -> Set<Step> {
        let known = files.first { $0.file.identity == synced?.identity }
        // A recovery may sync all files as they are, which changes nothing.
        if let known, known.file.stamp == synced?.stamp { return [] }
        var steps: Set<Step> = []
        files.removeAll { file, name in
            guard let kind = Self.loss(of: file, truncations) else { return false }
            steps.insert(Step(name: name, kind: kind))
            return true
        }
        if let rewrite { steps.insert(rewrite) }
        rewrite = known.map { Step(name: $0.name, kind: .rewrite) }
        return steps
    }

    /// Less than a sector is a lock file, or the torn end of a log. A file may have been emptied and filled again.
    private static func loss(of earlier: SeenFile, _ truncations: Truncations) -> Step.Kind? {
        guard earlier.stamp.size > FolderImage.sectorBytes else { return nil }
        let present = SeenFile(at: earlier.path).flatMap { $0.identity == earlier.identity ? $0.stamp.size : nil }
        let least = min(present ?? 0, truncations.leastSize(of: earlier) ?? .max)
        guard earlier.stamp.size - least > FolderImage.sectorBytes else { return nil }
        return least == 0 ? .drop : .trim
    }
}
