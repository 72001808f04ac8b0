import UserText

// The names of a member's durable files, and what becomes of them.
extension SyncLedger {
    /// Takes a file that is durable under its real path.
    mutating func place(_ file: SeenFile) {
        if file.path.hasPrefix(folder + "/"), placed.count < Self.mostFiles { placed[file.path] = file }
    }

    /// Takes the removals, renames and links so far. Call it before each sync.
    mutating func noteChangedNames(at time: Int) {
        let changes = names.takeChanges()
        var paths = changes.files
        for changed in changes.folders {
            paths.formUnion(placed.keys.filter { $0.hasPrefix(changed + "/") })
            paths.formUnion(FolderListing(of: changed).files.values.map { changed + $0.path })
        }
        for path in paths {
            let earlier = placed[path]
            let present = SeenFile(named: path)
            guard earlier?.identity != present?.identity else { continue }
            placed[path] = nil
            if let earlier {
                drops.note(earlier, cutTo: 0)
                renames.forget(path)
                if changes.mayHaveRenamed(to: path), isLog(earlier.identity), present.map(isUnsynced) == true {
                    renames.replacedLog = path
                }
            }
            guard let present, isKnown(present) else { continue }
            place(present)
            if wasSynced(present) { renames.note(present, at: time) }
        }
    }

    private func isUnsynced(_ file: SeenFile) -> Bool {
        file.stamp.size > FolderImage.sectorBytes && remains(of: file) == .nothing
    }

    /// Why a member's renames stand against a pass; nil if they don't.
    func doubtOfRename(at member: Int) -> String? {
        func name(_ path: String) -> String { Printable.line("$DATA" + path.dropFirst(folder.count)) }
        if let log = renames.replacedLog {
            return "node \(member) replaced \(name(log)) with a file that it hadn't synced, "
                + "though no read has shown a loss"
        }
        return renames.unsynced.map {
            "node \(member) gave \(name($0)) its name in a way that a real loss of power may undo; "
                + "let it sync the folder after a rename"
        }
    }
}
