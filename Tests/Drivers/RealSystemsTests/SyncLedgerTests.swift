import Foundation
import Testing

@testable import RealSystems

@Suite("What was synced before a loss of power")
final class SyncLedgerTests {
    private let root = NSTemporaryDirectory() + UUID().uuidString
    private var folder: String { root + "/0" }
    private var ledger: SyncLedger?
    private var time = SyncLedger.now - 60_000_000_000

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        ledger = SyncLedger(of: folder, since: time)
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    @discardableResult
    private func write(_ text: String, to name: String = "file") throws -> SeenFile {
        FolderListing(of: folder).awaitNextTick()
        try Data(text.utf8).write(to: URL(fileURLWithPath: "\(folder)/\(name)"))
        return try #require(SeenFile(at: "\(folder)/\(name)"))
    }

    private func sync(_ text: String, to name: String = "file", times: Int = 1) throws {
        let file = try write(text, to: name)
        for _ in 0..<times { ledger?.note(syncOf: file, at: time) }
    }

    private func read(_ name: String = "file") -> String? {
        try? String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8)
    }

    private func move(_ name: String, to other: String, byLink: Bool = false) {
        let (source, target) = ("\(folder)/\(name)", "\(folder)/\(other)")
        #expect(byLink ? link(source, target) + unlink(source) == 0 : rename(source, target) == 0)
        ledger?.noteChangedNames(at: time)
    }

    private func syncData(_ text: String, to name: String, after nanoseconds: Int = 0) throws {
        ledger?.note(syncOf: try write(text, to: name), isDataOnly: true, at: time + nanoseconds)
    }

    @Test(
        "a new name needs a sync of its folder, unless the next sync commits the journal",
        arguments: ["in place", "append", "fsync", "folder", "folder second", "folder third"], [false, true])
    func unsyncedName(next: String, byLink: Bool) throws {
        try sync("aaaa", to: "draft")
        move("draft", to: "log", byLink: byLink)
        if next == "folder" { ledger?.renames.noteSyncOfFolder() }
        if next == "fsync" { try sync("aaaa", to: "log") }
        let text = next == "append" ? "bbbbb" : "bbbb"
        for place in ["folder second", "folder third", ""] {
            try syncData(text, to: "log")
            if next == place { ledger?.renames.noteSyncOfFolder() }
        }
        let isUnsynced = ["in place", "folder third"].contains(next)
        #expect(ledger?.doubtOfRename(at: 0)?.contains("gave $DATA/log its name") == (isUnsynced ? true : nil))
    }

    @Test("another file's name has a moment to be synced or deleted", arguments: ["stays", "synced", "deleted"])
    func otherName(fate: String) throws {
        try sync("aaaa", to: "log")
        try sync("table", to: "draft")
        move("draft", to: "table")
        for _ in 0..<3 { try syncData("bbbb", to: "log") }
        if fate == "synced" { ledger?.renames.noteSyncOfFolder() }
        if fate == "deleted" { unlink("\(folder)/table") }
        ledger?.noteChangedNames(at: time)
        try syncData("cccc", to: "log", after: 300_000_000)
        #expect((ledger?.doubtOfRename(at: 0) != nil) == (fate == "stays"))
    }

    @Test("an unsynced file must not replace the log, but a link to one may", arguments: [false, true])
    func replacedLog(isLink: Bool) throws {
        let text = String(repeating: "x", count: 2_000)
        symlink("log", "\(folder)/current")
        try sync(text, to: "log", times: 8)
        try write(text, to: "draft")
        symlink("draft", "\(folder)/next")
        move(isLink ? "next" : "draft", to: isLink ? "current" : "log")
        #expect(ledger?.doubtOfRename(at: 0)?.contains("replaced $DATA/log") == (isLink ? nil : true))
    }

    @Test("nor may it do so within a folder that moves, or when events are lost", arguments: [false, true])
    func unseenReplacement(losesEvents: Bool) throws {
        let text = String(repeating: "x", count: 2_000)
        for name in ["logs", "drafts"] { mkdir("\(folder)/\(name)", 0o700) }
        ledger?.noteChangedNames(at: time)
        try sync(text, to: "logs/log", times: 8)
        try write(text, to: "drafts/log")
        if losesEvents {
            let most = try String(contentsOfFile: "/proc/sys/fs/inotify/max_queued_events", encoding: .utf8)
            for _ in 0..<min(Int(most.dropLast()) ?? 0, 100_000) / 2 {
                link("\(folder)/drafts/log", "\(folder)/link")
                unlink("\(folder)/link")
            }
            move("drafts/log", to: "logs/log")
        } else {
            rename("\(folder)/logs", "\(folder)/old")
            move("drafts", to: "logs")
        }
        #expect(ledger?.doubtOfRename(at: 0)?.contains("replaced $DATA/logs/log") == true)
    }

    @Test("a removal is seen once, also in a new folder, and when that folder moves")
    func drops() throws {
        func dropped() -> [String] {
            ledger?.noteChangedNames(at: time)
            return (ledger?.drops.take() ?? []).map { String($0.file.path.dropFirst(folder.count)) }
        }
        mkdir("\(folder)/new", 0o700)
        #expect(dropped() == [])
        for name in ["new/first", "new/second"] { try sync(String(repeating: "x", count: 2_000), to: name) }
        try sync("small", to: "new/lock")
        for name in ["first", "lock"] { unlink("\(folder)/new/\(name)") }
        #expect(dropped() == ["/new/first"])
        move("new", to: "old")
        #expect(dropped() == ["/new/second"])
        unlink("\(folder)/old/second")
        #expect(dropped() == ["/old/second"])
        #expect(dropped() == [])
    }

    /// Returns what stands against a pass.
    private func losePower(meanwhile: () throws -> Void = {}) throws -> String? {
        var withholding = Withholding(folder: folder)
        try withholding.takeImage(keeping: [], after: &ledger, isStopped: false)
        try meanwhile()
        let doubt = withholding.sparedChanges
        ledger?.discardCopies()
        try withholding.image?.restore()
        return doubt
    }

    @Test("each file goes back to its latest sync, however long ago that was")
    func latestSync() throws {
        let old = try write("old", to: "old")
        ledger?.adopt(old.path)
        try sync("one")
        try sync("two")
        for name in ["old", "file", "new"] { try write("end", to: name) }
        #expect(try losePower() == nil)
        #expect(["old", "file", "new"].map(read) == ["old", "two", ""])
    }

    @Test("folders keep their inodes and their modes")
    func folders() throws {
        try #require(mkdir(folder + "/data", 0o750) == 0)
        try sync("one", to: "data/file")
        func facts() -> [UInt] {
            ["", "/data"].flatMap { path in
                var own = stat()
                #expect(lstat(folder + path, &own) == 0)
                return [own.st_ino, UInt(own.st_mode)]
            }
        }
        let before = facts()
        _ = try losePower { mkdir(folder + "/later", 0o700) }
        #expect(facts() == before)
        #expect(read("data/file") == "one" && access(folder + "/later", F_OK) != 0)
    }

    @Test("a sync of all files covers each", arguments: [1, 9])
    func all(times: Int) throws {
        try sync("one")
        for name in ["file", "new"] { try write("two", to: name) }
        for _ in 0..<times { ledger?.noteSyncOfAll(at: SyncLedger.now) }
        #expect(try losePower() == nil)
        #expect(["file", "new"].map(read) == ["two", "two"])
    }

    @Test("a sync of a range covers no more", arguments: [false, true])
    func range(isNew: Bool) throws {
        if !isNew { try sync("0123") }
        let file = try write("abcd")
        ledger?.note(syncOf: file, ranges: [1..<3], at: time)
        #expect(try losePower() == nil && read() == (isNew ? "\0bc\0" : "0bc3"))
    }

    @Test("a busy log loses what it has grown by")
    func log() throws {
        try sync("one", times: 9)
        try write("one two")
        #expect(try losePower() == nil && read() == "one")
    }

    @Test("a file that is too large to copy keeps its changes, and prevents a pass")
    func large() throws {
        try sync("one")
        try sync(String(repeating: "x", count: 17 << 20))
        try write("end")
        let doubt = try losePower { try write("later") }
        #expect(doubt?.contains("$DATA/file, because it was too large") == true)
        #expect(read() == "end")
    }

    @Test("if syncs may have gone unseen, nothing is taken, and a change prevents a pass", arguments: [false, true])
    func blind(changes: Bool) throws {
        try sync("one")
        ledger?.blindness = "of a command"
        if changes { try write("one two") }
        #expect(try (losePower() != nil) == changes)
        #expect(read() == (changes ? "one two" : "one"))
    }

    @Test("a file with O_DSYNC keeps its writes, also under another name", arguments: ["file", "draft"])
    func synchronous(name: String) throws {
        ledger?.synchronous.noteOpen(of: "\(folder)/\(name)", by: 1, at: SyncLedger.now)
        try sync("one", to: name)
        rename("\(folder)/\(name)", folder + "/file")
        ledger?.synchronous.findNewFiles(at: SyncLedger.now) { _ in true }
        try write("two")
        #expect(try losePower() == nil && read() == "two")
    }

    @Test("a write to such a file after an ordinary open prevents a pass")
    func mixed() throws {
        let file = try write("one")
        ledger?.synchronous.add(file)
        ledger?.synchronous.notePlainOpen(of: file)
        try write("two")
        #expect(try losePower()?.contains("O_DSYNC") == true)
    }

    @Test("a sync covers a change of attributes alone")
    func attributes() throws {
        let path = try write("one").path
        ledger?.adopt(path)
        FolderListing(of: folder).awaitNextTick()
        chmod(path, 0o700)
        let file = try #require(SeenFile(at: path))
        ledger?.note(syncOf: file, at: time)
        #expect(try losePower() == nil && access(path, X_OK) == 0)
    }

    @Test("such a file doesn't save the ordinary ones that are created just before and after it")
    func neighbours() throws {
        let create = { (name: String) in try Data("new".utf8).write(to: URL(fileURLWithPath: "\(self.folder)/\(name)"))
        }
        ledger?.synchronous.notePlainOpen(of: nil)
        try create("before")
        ledger?.synchronous.noteOpen(of: folder + "/draft", by: 1, at: SyncLedger.now)
        try create("draft")
        rename(folder + "/draft", folder + "/file")
        ledger?.synchronous.findNewFiles(at: SyncLedger.now) { _ in true }
        ledger?.synchronous.notePlainOpen(of: nil)
        try create("after")
        #expect(try losePower() == nil)
        #expect(["before", "file", "after"].map(read) == ["", "new", ""])
    }

    @Test("a log that is trimmed raises a doubt only if its end wasn't synced", arguments: [false, true])
    func trimmed(isSynced: Bool) throws {
        try sync("one.....", times: 9)
        let file = try write("one two.")
        if isSynced { ledger?.note(syncOf: file, at: time) }
        ledger?.note(trimOf: file, to: 7, at: SyncLedger.now)
        truncate(file.path, 7)
        #expect(try (losePower() == nil) == isSynced)
    }

    @Test(
        "a truncation is as durable as a name, and what follows it is not",
        arguments: [(false, "one", "one"), (false, "one new", "one"), (true, "", ""), (true, "new", "one two")])
    func truncated(byOpening: Bool, present: String, remains: String) throws {
        try sync("one two")
        let file = try #require(SeenFile(at: folder + "/file"))
        ledger?.truncations.note(file, to: byOpening ? 0 : 3, byOpening: byOpening)
        try write(present)
        _ = try losePower()
        #expect(read() == remains)
    }

    @Test(
        "a truncation takes nothing if it wasn't carried out, or the file was synced later", arguments: [false, true])
    func outdatedTruncation(isSynced: Bool) throws {
        try sync("one two")
        ledger?.truncations.note(try #require(SeenFile(at: folder + "/file")), to: 3, byOpening: false)
        if isSynced { try sync("one six") }
        _ = try losePower()
        #expect(read() == (isSynced ? "one six" : "one two"))
    }

    @Test("a write is unsynced if no sync began while it was under way")
    func times() {
        var syncs = SyncTimes()
        for time in [UInt64(10), 20, 90] { syncs.note(time) }
        let writes: [Range<UInt64>] = [11..<19, 5..<25, 15..<25, 30..<40, 30..<95, 91..<99]
        #expect(syncs.countUnsynced(writes) == 3)
        syncs.forget(until: 20)
        #expect(syncs.countUnsynced(writes) == 2)
    }

    @Test("copies keep to their budget, and large ones leave room for small ones")
    func budget() {
        var copies = SyncedCopies(of: folder)
        let sizes = [16 << 20, 16 << 20, 1_000]
        #expect(sizes.map { copies.spend(bytes: $0, at: time) } == [true, false, true])
        #expect([1, 3].map { copies.spend(bytes: 16 << 20, at: time + $0 * 1_000_000_000) } == [false, true])
    }
}
