import Glibc
import ProtocolKit
import Testing
import Tier

@testable import LoopbackRuntime

@Suite("The lock of a log's folder", .takingTurns)
struct FolderLockTests {
    @Test("a folder in use is refused with its holder's name until it is released")
    func second() throws {
        let bench = LogBench()
        let first = try bench.open()
        try first.describeHolder("node 1 of a test")
        let error = #expect(throws: RuntimeError.self) { _ = try bench.open() }
        #expect(error == .inUse(path: bench.folder.path, holder: "process \(getpid()), node 1 of a test"))
        first.append(LogBench.record(1))
        #expect(first.write() == nil)
        first.close()
        #expect(try bench.recovered().records.count == 1)
    }

    @Test("a released lock is free even if a child process has a copy of its descriptor")
    func copied() throws {
        let folder = TemporaryFolder()
        let lock = try FolderLock(folder: folder.path, holder: "a test")
        var file = stat()
        let isFound = stat("\(folder.path)/lock", &file) == 0
        try #require(isFound)
        let descriptor = (Int32(0)..<65_536).first { candidate in
            var other = stat()
            return fstat(candidate, &other) == 0 && other.st_ino == file.st_ino && other.st_dev == file.st_dev
        }
        let copy = dup(try #require(descriptor))
        defer { close(copy) }
        lock.release()
        try FolderLock(folder: folder.path, holder: "another").release()
        withExtendedLifetime(folder) {}
    }

    @Test("a shorter description leaves nothing of a longer one")
    func described() throws {
        let folder = TemporaryFolder()
        let lock = try FolderLock(folder: folder.path, holder: "a long description of the holder")
        try lock.describe("short")
        let error = #expect(throws: RuntimeError.self) { try FolderLock(folder: folder.path, holder: "") }
        #expect(error == .inUse(path: folder.path, holder: "process \(getpid()), short"))
    }
}
