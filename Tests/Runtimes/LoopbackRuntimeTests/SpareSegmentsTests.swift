import ByteCoding
import Glibc
import ProtocolKit
import Testing
import Tier

@testable import LoopbackRuntime

@Suite("Spare segments", .takingTurns)
struct SpareSegmentsTests {
    private let bench = LogBench()
    private let size = 600_000

    private func inode(_ path: String) throws -> ino_t {
        var facts = stat()
        try #require(stat(path, &facts) == 0)
        return facts.st_ino
    }

    @Test("a discarded segment comes back as zeros of the usual size", arguments: [false, true])
    func reuse(mayReserve: Bool) throws {
        let spares = SpareSegments(folder: bench.folder.path, bytes: size, isSynced: true)
        try bench.overwrite(bench.path(1), [UInt8](repeating: 7, count: size + 1_000))
        // While the file is open, no other can get its number.
        let fd = try LogFolder.open(writing: bench.path(1), flags: 0)
        defer { close(fd) }
        let used = try inode(bench.path(1))
        spares.discard(bench.path(1))
        #expect(try bench.segments.isEmpty)
        spares.prepare(mayReserve: mayReserve)
        try spares.take(as: bench.path(2))
        #expect(try inode(bench.path(2)) == used)
        #expect(try bench.contents(bench.path(2)) == [UInt8](repeating: 0, count: size))
    }

    @Test("at most two discarded segments are kept, and none after the next start", arguments: [false, true])
    func bound(isSynced: Bool) throws {
        let spares = SpareSegments(folder: bench.folder.path, bytes: size, isSynced: isSynced)
        for epoch in UInt64(1)...4 {
            try bench.overwrite(bench.path(epoch), [1])
            spares.discard(bench.path(epoch))
        }
        #expect(try LogFolder.names(in: bench.folder.path).count == (isSynced ? 2 : 0))
        _ = SpareSegments(folder: bench.folder.path, bytes: size, isSynced: isSynced)
        #expect(try LogFolder.names(in: bench.folder.path).isEmpty)
    }

    @Test("a log in reused segments recovers its own records and no older ones")
    func recovery() throws {
        let log = try bench.open(durability: .synced)
        let records = (UInt64(1)...60).map { LogBench.record($0, bytes: 3_000) }
        for record in records {
            log.append(record)
            let index = record.index.rawValue
            if index % 10 == 0 { log.discardPrefix(through: LogIndex(index - 5)) }
            #expect(log.write() == nil)
        }
        log.close()
        let found = try bench.recovered()
        #expect(found.records == Array(records.suffix(5)))
        #expect(found.droppedBytes == 0)
    }
}
