import Deployments
import Foundation
import Testing
import Tier

@testable import RealSystems

@Suite(
    "An adapter's requests are held back", .needs("python3"), .enabled(if: CallFilter.obstacle == nil), .takingTurns,
    .timeLimit(.minutes(2)))
struct RequestHoldTests {
    /// Prints the request that the server gets, and what the client reads after the reply has been sent.
    private static let exchanges = """
        import select, socket
        listener = socket.create_server(('127.0.0.1', 0))
        for turn in range(3):
            client = socket.create_connection(listener.getsockname())
            server, _ = listener.accept()
            client.send(b'request')
            server.send(b'reply')
            request = server.recv(9).decode()
            is_silent = turn == 1 and not select.select([client], [], [], 0.2)[0]
            print(request, 'silence' if is_silent else client.recv(9).decode() or 'end', flush=True)
        """

    @Test(
        "a reply is lost although the server has got the request",
        arguments: [(ReplyLoss.silence, "silence"), (.endOfConnection, "end")])
    func lostReply(loss: ReplyLoss, sign: String) async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "lost-reply-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try Self.exchanges.write(to: folder.appending(path: "both.py"), atomically: true, encoding: .utf8)
        let output = folder.appending(path: "output")

        let hold = RequestHold()
        let filter = try #require(try CallFilter([hold], loop: nil))
        defer { filter.stop() }
        hold.begin([7: .lostReply(after: 2, loss)])
        let program = try filter.start(7) {
            try ProcessGroup("python3 -B both.py", in: folder.path, output: output.path, environment: [:])
        }
        while program.status == nil { try await Task.sleep(for: .milliseconds(5)) }
        hold.end()
        #expect(try String(contentsOf: output, encoding: .utf8) == "request reply\nrequest \(sign)\nrequest reply\n")
    }

    /// After each step it prints whether that came before or after the hold's end.
    private static let script = """
        import os, socket
        listener = socket.create_server(('127.0.0.1', 0))
        connection = socket.create_connection(listener.getsockname())
        other = socket.create_connection(listener.getsockname())
        near, far = socket.socketpair()
        reading, writing = os.pipe()
        open('lock', 'w').close()
        steps = [
            lambda: connection.send(b'request'),
            lambda: near.send(b'wake up'),
            lambda: os.write(writing, b'wake up'),
            lambda: os.unlink('lock'),
            lambda: os.write(other.fileno(), b'request'),
        ]
        for step in steps:
            try:
                step()
                print('after' if os.path.exists('ended') else 'before', flush=True)
            except ConnectionResetError:
                print('failed' if connection.recv(1) == b'' else 'open', flush=True)
        """

    @Test(
        "sends and changes of files wait after the ones that pass or fail",
        arguments: [
            (.passes(1), "before before before after after"), (.passes(2), "before before before before after"),
            (.failures(1), "failed before before after after"),
        ] as [(RequestHold.Lead, String)])
    func hold(lead: RequestHold.Lead, expected: String) async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "request-hold-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try Self.script.write(to: folder.appending(path: "sender.py"), atomically: true, encoding: .utf8)
        let output = folder.appending(path: "output")
        let lines = { (try? String(contentsOf: output, encoding: .utf8))?.split(separator: "\n") ?? [] }

        let hold = RequestHold()
        let filter = try #require(try CallFilter([hold], loop: nil))
        defer { filter.stop() }
        hold.begin([7: lead])
        let sender = try filter.start(7) {
            try ProcessGroup("python3 -B sender.py", in: folder.path, output: output.path, environment: [:])
        }
        let early = expected.split(separator: " ").count { $0 != "after" }
        while lines().count < early || hold.struckAdapters == 0, sender.status == nil {
            try await Task.sleep(for: .milliseconds(20))
        }
        try Data().write(to: folder.appending(path: "ended"))
        hold.end()
        while sender.status == nil { try await Task.sleep(for: .milliseconds(5)) }
        #expect(lines().joined(separator: " ") == expected)
    }
}
