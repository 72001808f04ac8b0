import Deployments
import Foundation
import Testing
import Tier

@Suite("The output of a node that has ended")
struct QuotedOutputTests {
    @Test("the cause of a panic is quoted once, however long its trace is", arguments: [2, 200])
    func panic(frames: Int) async throws {
        try await TemporaryFolder.with { folder in
            let file = folder.appending(path: "log")
            let text = "panic: bad page\n" + String(repeating: "main.open(0xc000123456)\n", count: frames)
            try text.write(to: file, atomically: true, encoding: .utf8)
            let lines = ProcessGroup.lastLines(of: file.path).split(separator: "\n")
            #expect(lines.first == "    panic: bad page")
            #expect(lines.count == min(frames + 1, 10))
        }
    }

    @Test("a long line keeps its two ends")
    func longLine() async throws {
        try await TemporaryFolder.with { folder in
            let file = folder.appending(path: "log")
            try "start \(String(repeating: "x", count: 2_000)) end\n".write(to: file, atomically: true, encoding: .utf8)
            let line = ProcessGroup.lastLines(of: file.path)
            #expect(line.hasPrefix("    start x") && line.hasSuffix("x end") && line.count < 400)
        }
    }
}
