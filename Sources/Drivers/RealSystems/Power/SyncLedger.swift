import Glibc

/// What each file of a member had at its latest sync, from the start of the load on.
///
/// Times are in nanoseconds since 1970, like the births of files.
struct SyncLedger: Sendable {
    /// What a loss of power may leave of a file.
    enum Remains: Equatable {
        case all
        case nothing
        case copy(path: String, FolderListing.Stamp)
        /// Its present data, up to the size that it had.
        case start(FolderListing.Stamp)
        /// It has changes that may be unsynced, and can't be undone.
        case untold
    }

    private struct Entry: Sendable {
        var stamp: FolderListing.Stamp
        /// See ``SeenFile/bytes``.
        var bytes: Int
        /// Its ``SeenFile/changeTime`` when it was adopted.
        var firstChangeTime: Int?
        var syncs = 0
        /// The number of its first sync among all.
        var firstSync = 0
        /// The size to which it was cut while all of it was synced, and the time by which that has surely happened.
        var trim: (size: Int, until: Int)?

        func hasAll(of file: SeenFile) -> Bool {
            file.stamp == stamp || trim.map { file.stamp.size == $0.size && file.stamp.time <= $0.until } == true
        }
    }

    static let mostFiles = 200_000

    let folder: String
    var synchronous = SynchronousFiles()
    var truncations = Truncations()
    var drops = Drops()
    var renames = Renames()
    let names: NameWatch
    /// By path, the files that were synced or adopted, as they were then.
    var placed: [String: SeenFile] = [:]
    /// Why syncs may have gone unseen; nil if none has.
    var blindness: String?
    /// An image may share the copies, which must then stay as they are.
    var makesCopies = true
    private var entries: [SeenFile.Identity: Entry] = [:]
    private var copies: SyncedCopies
    /// All that was written until then counts as synced.
    private var wholeTime: Int
    private var syncs = 0
    private var syncsOfAll = 0

    init(of folder: String, since start: Int) {
        self.folder = folder
        names = NameWatch(of: folder)
        copies = SyncedCopies(of: folder)
        wholeTime = start
    }

    static var now: Int {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return time.tv_sec * 1_000_000_000 + time.tv_nsec
    }

    /// Takes a file for durable as it is, and copies it whatever that costs.
    mutating func adopt(_ path: String) {
        for _ in 0..<3 {
            guard let file = SeenFile(at: path) else { return }
            entries[file.identity] = Entry(stamp: file.stamp, bytes: file.bytes, firstChangeTime: file.changeTime)
            place(file)
            guard blindness == nil, !synchronous.contains(file) else { return }
            copies.save(file)
            if copies.path(of: file.identity) != nil { return }
        }
    }

    /// - Parameter ranges: nil for the whole file.
    mutating func note(syncOf file: SeenFile, ranges: Set<Range<Int>>? = nil, isDataOnly: Bool = false, at time: Int) {
        syncs += 1
        let earlier = entries[file.identity].map { (stamp: $0.stamp, bytes: $0.bytes) }
        renames.note(syncOf: file, after: earlier, isDataOnly: isDataOnly, at: time)
        if entries.count >= Self.mostFiles { takeAllForSynced(at: time) }
        take(file, ranges: ranges, at: time)
    }

    /// Many stores cut the unused end off a finished log, which needs no sync.
    mutating func note(trimOf file: SeenFile, to size: Int, at time: Int) {
        guard isLog(file.identity), size <= file.stamp.size, entries[file.identity]?.hasAll(of: file) == true else {
            return
        }
        entries[file.identity]?.trim = (size, time + 1_000_000_000)
    }

    mutating func noteSyncOfAll(at time: Int) {
        syncs += 1
        syncsOfAll += 1
        renames.noteSyncOfFolder()
        guard !Self.isFrequent(syncsOfAll, among: syncs) else { return takeAllForSynced(at: time) }
        wholeTime = time
        truncations = Truncations()
        let files = SeenFile.all(in: folder)
        // The listing may miss a file that is being renamed.
        for missed in Set(entries.keys).subtracting(files.map(\.identity)) {
            entries[missed] = nil
            copies.remove(missed)
        }
        for file in files { take(file, ranges: nil, at: time) }
    }

    func isKnown(_ file: SeenFile) -> Bool { entries[file.identity] != nil }

    func wasSynced(_ file: SeenFile) -> Bool { entries[file.identity]?.syncs ?? 0 > 0 }

    func isNew(_ file: SeenFile) -> Bool { entries[file.identity] == nil && file.identity.birth > wholeTime }

    private mutating func take(_ file: SeenFile, ranges: Set<Range<Int>>?, at time: Int) {
        let isNew = isNew(file)
        var entry = entries[file.identity] ?? Entry(stamp: file.stamp, bytes: file.bytes)
        // Recovery may sync all files once, which would use up the budget.
        let mayMatch = entry.syncs == 0 && entry.stamp == file.stamp && entry.firstChangeTime == file.changeTime
        if entry.syncs == 0 { entry.firstSync = syncs }
        entry.syncs += 1
        entry.trim = nil
        truncations.note(syncOf: file)
        entry.stamp = file.stamp
        entry.bytes = file.bytes
        entries[file.identity] = entry
        place(file)
        guard makesCopies, blindness == nil, !isLog(file.identity) else { return copies.remove(file.identity) }
        if mayMatch, copies.matches(file) { return }
        guard copies.spend(bytes: file.bytes, at: time) else { return copies.remove(file.identity) }
        if isNew, ranges != nil { copies.saveEmpty(file.identity) }
        copies.save(file, ranges: ranges)
    }

    private mutating func takeAllForSynced(at time: Int) {
        wholeTime = time
        entries = [:]
        truncations = Truncations()
        discardCopies()
    }

    mutating func discardCopies() { copies.removeAll() }

    /// Whether a file is synced so often that the loss of power itself will meet its syncs.
    func isLog(_ file: SeenFile.Identity) -> Bool {
        entries[file].map { Self.isFrequent($0.syncs, among: syncs - $0.firstSync) } == true
    }

    private static func isFrequent(_ count: Int, among all: Int) -> Bool { count > 4 && 16 * count > all }

    func remains(of file: SeenFile) -> Remains {
        if synchronous.contains(file) { return synchronous.isMixed(file) ? .untold : .all }
        let isCertain = blindness == nil && file.identity.birth != 0
        guard let entry = entries[file.identity] else {
            if isCertain, file.identity.birth > wholeTime { return .nothing }
            return file.stamp.time > wholeTime ? .untold : .all
        }
        if isCertain, let path = copies.path(of: file.identity) { return .copy(path: path, entry.stamp) }
        if entry.hasAll(of: file) { return .all }
        return isCertain && file.stamp.size > entry.stamp.size ? .start(entry.stamp) : .untold
    }

    /// See ``Truncations/size(of:)``. Nil if later writes to the file may be durable.
    func truncatedSize(of file: SeenFile) -> Int? {
        blindness == nil && !synchronous.contains(file) ? truncations.size(of: file) : nil
    }

    /// Why the remains of a file are untold.
    func obstacle(at file: SeenFile) -> String {
        if let blindness { return blindness }
        if file.identity.birth == 0 { return "its file system has no birth times" }
        if synchronous.contains(file) { return "it was opened both with O_DSYNC and without" }
        return "it was too large or too busy to copy at its last sync; try an earlier power-off"
    }
}
