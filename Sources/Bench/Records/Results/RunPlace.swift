import Glibc

/// A run's output folder, locked against other runs until the reports are written.
///
/// By default each run gets a new folder, such as `results/runs/2026-12-17T08-02-11Z-raft`, and a link points to it
/// once it has results. Earlier results are never changed.
package final class RunPlace {
    /// The kind of run. The raw value is the name of the link to the last of its kind, in `results`.
    package enum Kind: String, Sendable {
        case run = "latest"
        case comparison = "compare"
        case gate
    }

    package let path: String
    /// Notes to show the user when the run ends.
    package private(set) var notes: [String] = []
    /// The folder descriptor that holds the lock, or -1 after release.
    private var descriptor: Int32
    private let link: String?
    private var hasResults = false

    /// Once this many runs exist, the user is told how to remove old ones.
    static let manyRuns = 100

    /// Locks a folder that the user named, creating it if necessary.
    ///
    /// - Throws: ``RecordError`` if the folder can't be created, another run holds it, or it contains a conflicting
    ///   file that coordbench didn't write.
    package convenience init(at path: String) throws(RecordError) {
        try AtomicFile.makeFolder(path)
        try self.init(holding: path, link: nil)
    }

    private init(holding path: String, link: String?) throws(RecordError) {
        self.path = path
        self.link = link
        descriptor = try Self.lock(path)
        if let obstacle = try OwnFiles(in: path).obstacle() { throw .notOurs(path: obstacle) }
    }

    deinit { leave() }

    /// Locks the folder that the user named, or creates a new one.
    ///
    /// - Parameters:
    ///   - title: a description of the run, used to name a new folder.
    ///   - output: the folder that the user named. If it is the link to the last run, such as `results/latest`, the run
    ///     gets a new folder as if none were named.
    package static func make(
        _ kind: Kind, title: String, output: String?, at time: WallTime = .now()
    ) throws(RecordError) -> RunPlace {
        guard let results = resultsFolder(kind, output) else { return try RunPlace(at: output ?? "") }
        return try new(kind, title: title, in: results, at: time)
    }

    /// Creates and locks a new timestamped folder.
    static func new(_ kind: Kind, title: String, in results: String, at time: WallTime) throws(RecordError) -> RunPlace
    {
        let runs = "\(results)/runs"
        try AtomicFile.makeFolder(runs)
        clearUpAfterKilled(in: runs)
        let path = try newFolder("\(runs)/\(stamp(time))-\(words(title))")
        return try RunPlace(holding: path, link: "\(results)/\(kind.rawValue)")
    }

    /// The folder with `runs` and the link; nil if `output` is any other folder.
    private static func resultsFolder(_ kind: Kind, _ output: String?) -> String? {
        guard var output else { return "results" }
        while output.count > 1, output.hasSuffix("/") { output.removeLast() }
        if output.hasPrefix("./") { output.removeFirst(2) }
        if output == "results/\(kind.rawValue)" { return "results" }
        guard output.hasSuffix("/\(kind.rawValue)"), AtomicFile.linkTarget(output)?.hasPrefix("runs/") == true else {
            return nil
        }
        return String(output.dropLast(kind.rawValue.count + 1))
    }

    /// Records that results were saved, and points the link at this folder.
    package func measured() {
        hasResults = true
        guard let link, let name = path.split(separator: "/").last, AtomicFile.linkTarget(link) != "runs/\(name)" else {
            return
        }
        if let target = AtomicFile.linkTarget(link), !target.hasPrefix("runs/") {
            return note("\(link) is your own link to \(target) and was not changed; the results are in \(path)")
        }
        let temporary = "\(link).new-\(getpid())"
        unlink(temporary)
        defer { unlink(temporary) }
        guard symlink("runs/\(name)", temporary) == 0 else {
            return note("\(link) can't be made a link (\(AtomicFile.lastReason())); the results are in \(path)")
        }
        if AtomicFile.isLinkOrAbsent(link), rename(temporary, link) == 0 { return }
        // Earlier versions wrote into a folder of this name.
        guard AtomicFile.exists("\(link)/run.json"), let kept = moveToRuns(link), rename(temporary, link) == 0 else {
            return note("\(link) was not created by coordbench and was not changed; the results are in \(path)")
        }
        note("the run that was in \(link) is in \(kept) now; \(link) is a link to the last one")
    }

    /// Moves the folder of an earlier run into `runs`.
    private func moveToRuns(_ folder: String) -> String? {
        let run = try? RunRecord.load(from: "\(folder)/run.json")
        let runs = path.split(separator: "/", omittingEmptySubsequences: false).dropLast().joined(separator: "/")
        guard let place = try? Self.newFolder("\(runs)/\(Self.stamp(run?.started ?? .now()))-earlier") else {
            return nil
        }
        // `rename` may replace an empty folder.
        return rename(folder, place) == 0 ? place : nil
    }

    private func note(_ text: String) {
        if !notes.contains(text) { notes.append(text) }
    }

    /// Releases the lock, and removes a folder that was created for this run if it has no results.
    package func leave() {
        guard descriptor >= 0 else { return }
        if link != nil {
            if !hasResults { rmdir(path) }
            noteGrowth()
        }
        close(descriptor)
        descriptor = -1
    }

    private func noteGrowth() {
        let runs = path.split(separator: "/", omittingEmptySubsequences: false).dropLast().joined(separator: "/")
        let count = AtomicFile.names(in: runs).count(where: Self.isStamped)
        guard hasResults, count >= Self.manyRuns else { return }
        note(
            "\(runs) holds \(count) runs, and none is removed automatically; to keep the last 20: "
                + "ls -d \(runs)/2* | head -n -20 | xargs -r rm -r")
    }
}

extension RunPlace {
    private static func lock(_ path: String) throws(RecordError) -> Int32 {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .cannotCreate(path: path, reason: AtomicFile.lastReason()) }
        if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return descriptor }
        let (isHeld, reason) = (errno == EWOULDBLOCK, AtomicFile.lastReason())
        close(descriptor)
        throw isHeld ? RecordError.inUse(path: path) : RecordError.cannotCreate(path: path, reason: reason)
    }

    /// Creates a new folder, appending a number if the name is taken.
    private static func newFolder(_ wanted: String) throws(RecordError) -> String {
        var (path, number) = (wanted, 1)
        while mkdir(path, 0o755) != 0 {
            guard errno == EEXIST else { throw .cannotCreate(path: path, reason: AtomicFile.lastReason()) }
            number += 1
            path = "\(wanted)-\(number)"
        }
        return path
    }

    /// A timestamp that sorts chronologically: `2026-12-17T08-02-11Z`.
    private static func stamp(_ time: WallTime) -> String {
        time.description.prefix(19).map { $0 == ":" ? "-" : String($0) }.joined() + "Z"
    }

    private static func isStamped(_ name: String) -> Bool {
        let form = "0000-00-00T00-00-00Z-"
        return name.count > form.count && zip(name, form).allSatisfy { $1 == "0" ? $0.isNumber : $0 == $1 }
    }

    /// A title as part of a folder's name: letters, digits and dashes.
    private static func words(_ title: String) -> String {
        let words = title.split { !($0.isASCII && ($0.isLetter || $0.isNumber)) }.joined(separator: "-")
        return words.isEmpty ? "run" : String(words.prefix(60))
    }

    /// Cleans up after killed runs by removing their node logs and any folders without results.
    private static func clearUpAfterKilled(in runs: String) {
        for name in AtomicFile.names(in: runs) where isStamped(name) {
            let path = "\(runs)/\(name)"
            let hasResults = AtomicFile.exists("\(path)/run.json")
            // Skip recent folders: another run may be about to lock them.
            guard !hasResults || AtomicFile.exists("\(path)/data"), AtomicFile.age(of: path) > 60,
                let descriptor = try? lock(path)
            else { continue }
            FileTree.removeAbandonedTrials(in: "\(path)/data")
            FileTree.remove("\(path)/data/builds")
            rmdir("\(path)/data")
            if !hasResults { rmdir(path) }
            close(descriptor)
        }
    }
}
