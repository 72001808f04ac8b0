import Deployments
import Foundation
import Testing
import Tier

@testable import RealSystems

@Suite("An adapter's sends are held back", .needs("python3"), .takingTurns, .timeLimit(.minutes(2)))
struct SendHoldTests {
    /// After each step it prints whether the hold has ended.
    private static let script = """
        import os, socket
        near, far = socket.socketpair()
        reading, writing = os.pipe()
        steps = [
            lambda: near.send(b'1'),
            lambda: os.write(writing, b'not on a socket'),
            lambda: os.write(near.fileno(), b'2'),
        ]
        for step in steps:
            step()
            print(os.path.exists('ended'), flush=True)
        """

    @Test("only those on sockets wait, after the ones that may pass", .enabled(if: CallFilter.obstacle == nil))
    func hold() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "send-hold-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try Self.script.write(to: folder.appending(path: "sender.py"), atomically: true, encoding: .utf8)
        let output = folder.appending(path: "output")
        let lines = { (try? String(contentsOf: output, encoding: .utf8))?.split(separator: "\n") ?? [] }

        let hold = SendHold()
        let filter = try #require(try CallFilter([hold], loop: nil))
        defer { filter.stop() }
        hold.begin(passes: [7: 1])
        let sender = try filter.start(7) {
            try ProcessGroup("python3 sender.py", in: folder.path, output: output.path, environment: [:])
        }
        while lines().count < 2, sender.status == nil { try await Task.sleep(for: .milliseconds(20)) }
        try Data().write(to: folder.appending(path: "ended"))
        hold.end()
        while sender.status == nil { try await Task.sleep(for: .milliseconds(5)) }
        #expect(lines() == ["False", "False", "True"])
    }
}
