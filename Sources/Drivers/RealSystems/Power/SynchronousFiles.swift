/// The files whose writes may be durable without a sync, as after an open with `O_DSYNC`.
///
/// Times are in nanoseconds since 1970, like the births of files.
struct SynchronousFiles: Sendable {
    /// How long an open may take to create its file.
    private static let openNanoseconds = 2_000_000_000

    private var known: Set<SeenFile.Identity> = []
    /// Those that were opened without that flag later, each as it was then.
    private var reopened: [SeenFile.Identity: FolderListing.Stamp] = [:]
    /// By thread, the open that is about to create its file.
    private var creations: [UInt32: (path: String, since: Int)] = [:]
    /// When files were born that had another name before they could be seen.
    private var births: [ClosedRange<Int>] = []
    /// Whether an ordinary open has come since the latest creation. Their files must not be born in the same tick.
    private var followsPlainOpen = false

    var count: Int { known.count + creations.count + births.count }

    mutating func add(_ file: SeenFile) {
        known.insert(file.identity)
        reopened[file.identity] = nil
    }

    mutating func noteOpen(of path: String, by thread: UInt32, at time: Int) {
        if let file = SeenFile(at: path) { return add(file) }
        if followsPlainOpen { FileClock.awaitTick(after: time) }
        followsPlainOpen = false
        creations[thread] = (path, FileClock.now)
    }

    mutating func notePlainOpen(of file: @autoclosure () -> SeenFile?) {
        followsPlainOpen = true
        FileClock.awaitTick(after: births.last?.upperBound ?? 0)
        guard count > 0, let file = file() else { return }
        if contains(file), reopened[file.identity] == nil { reopened[file.identity] = file.stamp }
    }

    /// Looks for the files that were to be created.
    ///
    /// - Parameter hasGoneOn: whether a thread has finished its open.
    mutating func findNewFiles(at time: Int, hasGoneOn: (UInt32) -> Bool) {
        for (thread, creation) in creations {
            if let file = SeenFile(at: creation.path), file.identity.birth >= creation.since {
                add(file)
            } else if hasGoneOn(thread) || time > creation.since + Self.openNanoseconds {
                births.append(creation.since...max(time, creation.since))
            } else {
                continue
            }
            creations[thread] = nil
        }
    }

    func contains(_ file: SeenFile) -> Bool {
        let birth = file.identity.birth
        return known.contains(file.identity) || births.contains { $0.contains(birth) }
            || creations.values.contains { $0.since <= birth }
    }

    /// Whether such a file may have had ordinary writes too.
    func isMixed(_ file: SeenFile) -> Bool { reopened[file.identity].map { $0 != file.stamp } == true }
}
