import Glibc
import Testing
import Tier

@testable import LoopbackRuntime

/// inotify reports no `fsync`. It does report that the folder is opened, which `SpareSegments` does only to sync it.
@Suite("The folder syncs of spare segments", .takingTurns)
struct SegmentFolderSyncTests {
    private enum Event { case rename, openFolder, write }

    /// The events in a folder while `body` runs. Equal events in a row count once.
    private func events(in folder: String, during body: () throws -> Void) throws -> [Event] {
        let fd = inotify_init1(O_NONBLOCK | O_CLOEXEC)
        defer { close(fd) }
        let watch = inotify_add_watch(fd, folder, UInt32(IN_OPEN | IN_MODIFY | IN_MOVED_TO))
        try #require(watch >= 0)
        try body()
        let kinds: [Int32: Event] = [IN_MOVED_TO: .rename, IN_OPEN | IN_ISDIR: .openFolder, IN_MODIFY: .write]
        var words = [Int32](repeating: 0, count: 1_024)
        let count = read(fd, &words, 4_096) / 4
        var (found, place) = ([Event](), 0)
        // An event has four words: watch, mask, cookie, and the bytes of the padded name that follows.
        while place < count {
            if let event = kinds[words[place + 1]], event != found.last { found.append(event) }
            place += 4 + Int(words[place + 3]) / 4
        }
        return found
    }

    @Test(
        "the folder is synced before a reused segment is overwritten, but not for a new file", arguments: [false, true])
    func beforeOverwriting(mayReserve: Bool) throws {
        let folder = TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let spares = SpareSegments(folder: folder.path, bytes: 8_192, isSynced: true)
        let fresh = try events(in: folder.path) { try spares.take(as: "\(folder.path)/first") }
        #expect(fresh == [.write, .rename, .openFolder])
        let reused = try events(in: folder.path) {
            spares.discard("\(folder.path)/first")
            spares.prepare(mayReserve: mayReserve)
            try spares.take(as: "\(folder.path)/second")
        }
        #expect(reused == [.rename, .openFolder, .write, .rename, .openFolder])
    }
}
