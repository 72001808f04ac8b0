import Glibc
import Records
import Testing

@testable import Harness

@Suite("The sign of a snapshot")
struct FolderShapeTests {
    @Test("an append is none", arguments: ["append", "cut", "replace", "add", "remove"])
    func change(kind: String) throws {
        let folder = "/tmp/coordbench-shape-\(getpid())-\(kind)"
        let log = "\(folder)/inner/log"
        try AtomicFile.makeFolder("\(folder)/inner")
        defer { FileTree.remove(folder) }
        try AtomicFile.write("first", to: log)
        let before = FolderShape(of: [folder])
        #expect(FolderShape(of: [folder]).isUntouched(since: before))
        switch kind {
        case "append": try AtomicFile.append("second", to: log)
        case "cut": truncate(log, 1)
        case "replace": try AtomicFile.write("other", to: log)
        case "add": try AtomicFile.write("", to: "\(folder)/snapshot")
        default: unlink(log)
        }
        #expect(FolderShape(of: [folder]).differs(from: before) == (kind != "append"))
        #expect(!FolderShape(of: [folder]).isUntouched(since: before))
    }
}
