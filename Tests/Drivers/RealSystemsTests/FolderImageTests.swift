import Foundation
import Testing
import Workload

@testable import RealSystems

@Suite("The image of a node's folder")
final class FolderImageTests {
    private let root = NSTemporaryDirectory() + "/" + UUID().uuidString
    private var folder: String { root + "/0" }

    init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func write(_ text: String, to name: String) throws {
        try Data(text.utf8).write(to: URL(fileURLWithPath: "\(folder)/\(name)"))
    }

    private func read(_ name: String) -> String? { try? String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8) }

    private func id(_ name: String) -> FolderImage.FileID {
        var facts = stat()
        stat("\(folder)/\(name)", &facts)
        return .init(facts)
    }

    @Test("it undoes later changes, but not those of a kept file, nor any behind a link")
    func restored() throws {
        for name in ["log", "kept", "gone", "../outside"] { try write("old", to: name) }
        symlink("../outside", folder + "/link")
        var kept = stat()
        stat(folder + "/kept", &kept)
        let image = try FolderImage(of: folder, keeping: [.init(kept)])
        for name in ["log", "kept", "new", "link"] { try write("new", to: name) }
        unlink(folder + "/gone")
        try image.restore()
        #expect(["log", "kept", "gone", "new", "link"].map(read) == ["old", "new", "old", nil, "new"])
    }

    @Test("a torn file ends at a sector within its new part", arguments: UInt64(1)...5)
    func torn(seed: UInt64) throws {
        try write("old", to: "log")
        let image = try FolderImage(of: folder, keeping: [])
        try write("old" + String(repeating: "x", count: 2_000), to: "log")
        var random = SeededGenerator(seed: seed)
        try image.tear(&random)
        try image.restore()
        #expect([512, 1_024, 1_536].contains(read("log")?.count))
    }

    @Test("a folder that is too large is refused, and leaves no copy")
    func tooLarge() throws {
        try write(String(repeating: "x", count: 100_000), to: "log")
        let error = #expect(throws: (any Error).self) {
            try FolderImage(of: self.folder, keeping: [], within: .init(bytes: 50_000))
        }
        #expect("\(error as Any)".contains("too large"))
        #expect(try FileManager.default.contentsOfDirectory(atPath: root) == ["0"])
    }

    @Test("a sync brings in its own file and all names, but no other data")
    func advanced() throws {
        for name in ["synced", "other"] { try write("old", to: name) }
        let first = try FolderImage(of: folder, keeping: [])
        for name in ["synced", "other"] { try write("new", to: name) }
        rename(folder + "/other", folder + "/moved")
        var synced = stat()
        stat(folder + "/synced", &synced)
        let image = try first.advanced(by: SyncedData(files: [.init(synced)]))
        try write("too late", to: "synced")
        try image.restore()
        #expect(["synced", "other", "moved"].map(read) == ["new", nil, "old"])
    }

    @Test("a sync without a change of names brings in its file under each of its names", arguments: [false, true])
    func refreshed(isLinked: Bool) throws {
        for name in ["synced", "other"] { try write("old", to: name) }
        if isLinked { link(folder + "/synced", folder + "/second") }
        let first = try FolderImage(of: folder, keeping: [])
        for name in ["synced", "other"] { try write("new", to: name) }
        let image = try first.advanced(by: SyncedData(files: [id("synced")]))
        try write("too late", to: "synced")
        try image.restore()
        #expect(["synced", "other", "second"].map(read) == ["new", "old", isLinked ? "new" : nil])
    }

    @Test("a snapshot is overtaken if the log goes before its sync", arguments: [false, true], [false, true])
    func overtaken(isSynced: Bool, isDeleted: Bool) throws {
        try write("old", to: "log")
        try write("", to: "snapshot")
        var image = try FolderImage(of: folder, keeping: []).advanced(by: SyncedData(files: [id("log")]))
        try write("new", to: "snapshot")
        if isSynced { image = try image.advanced(by: SyncedData(files: [id("snapshot")])) }
        _ = isDeleted ? unlink(folder + "/log") : truncate(folder + "/log", 0)
        image = try image.advanced(by: SyncedData(files: [id(isDeleted ? "" : "log")]))
        #expect(image.overtaken == (isSynced ? [] : [id("snapshot")]))
    }

    @Test("a rename stays beside a kept file, and so does a file that was synced before it came into the folder")
    func late() throws {
        try write("old", to: "kept")
        var kept = stat()
        stat(folder + "/kept", &kept)
        let first = try FolderImage(of: folder, keeping: [.init(kept)])
        try write("synced", to: "../draft")
        let second = try first.advanced(by: SyncedData(isAll: true))
        rename(root + "/draft", folder + "/snapshot")
        try second.atDeath().restore()
        #expect(read("snapshot") == "synced")
    }

    @Test("a sync of a range brings in that range alone, also its holes")
    func range() throws {
        try write("0123456789", to: "log")
        let first = try FolderImage(of: folder, keeping: [])
        try write("abcdef", to: "log")
        truncate(folder + "/log", 1 << 20)
        try first.advanced(by: SyncedData(parts: [id("log"): [2..<4, 8..<8_192]])).restore()
        #expect(read("log") == "01cd4567" + String(repeating: "\0", count: 1 << 20 - 8))
    }

    @Test("a sync counts for a request only if its file was written to after that request")
    func changes() throws {
        let names = ["sound", "early", "both", "idle", "kept"]
        for name in names { try write("old", to: name) }
        let first = try FolderImage(of: folder, keeping: [id("kept")])
        for name in ["early", "idle"] { try write("odd", to: name) }
        let mark = first.mark()
        mark.listing.awaitNextTick()
        for name in ["sound", "both", "kept"] { try write("new", to: name) }
        let image = try first.advanced(by: SyncedData(files: Set(["sound", "early", "both"].map(id))))
        image.listing.awaitNextTick()
        for name in ["early", "both"] { try write("end", to: name) }
        let changes = image.changes(since: mark, mapped: [])
        #expect(changes.synced == ["/sound", "/both", "/kept"])
        #expect(changes.left == ["/early", "/both"])
        let keptTimes = [mark.listing, image.listing].compactMap { $0.files[id("kept")]?.stamp.time }
        #expect(keptTimes.map(image.hasKeptWrite) == [true, false])
        #expect(changes.unsynced == ["/early": 1, "/both": 1, "/idle": 0])
    }

    @Test("a new file without data changes only the names")
    func emptyFile() throws {
        let image = try FolderImage(of: folder, keeping: [])
        let mark = image.mark()
        try write("", to: "log")
        #expect(image.changes(since: mark, mapped: []).left == [""])
    }

    @Test("a rename after the last sync is an unsynced change")
    func unsyncedName() throws {
        try write("old", to: "state")
        let first = try FolderImage(of: folder, keeping: [])
        let mark = first.mark()
        try write("new", to: "draft")
        let image = try first.advanced(by: SyncedData(files: [id("draft")]))
        rename(folder + "/draft", folder + "/state")
        #expect(image.changes(since: mark, mapped: []).left == [""])
        #expect(try image.advanced(by: SyncedData()).changes(since: mark, mapped: []).left == [])
    }

    @Test("a file that was truncated isn't torn")
    func truncated() throws {
        try write(String(repeating: "o", count: 4_000), to: "log")
        let image = try FolderImage(of: folder, keeping: [])
        try write(String(repeating: "n", count: 2_000), to: "log")
        var random = SeededGenerator(seed: 1)
        try image.tear(&random)
        try image.restore()
        #expect(read("log")?.contains("n") == false)
    }

    @Test("it finds only synced markers, also across the header of a page", arguments: [1, 15, 16], ["", "header"])
    func markers(pages: Int, header: String) throws {
        let synced = "first" + String(repeating: ".", count: 4_096 * pages - 8) + "sec\(header)ond"
        try write(synced, to: "log")
        let image = try FolderImage(of: folder, keeping: [])
        try write(synced + "third", to: "log")
        #expect(image.find(["third", "second", "first", "secret"], in: ["", "/log"]) == ["first", "second"])
        let many = (0..<100).map { "absent \($0)" } + ["second"]
        #expect(image.find(many, in: ["/log"]) == ["second"])
    }
}
