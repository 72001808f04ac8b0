import ByteCoding
import Foundation
import Glibc
import RESP
import Testing
import Tier

@testable import LoopbackRuntime

/// A connection that sends requests and never reads an answer.
private final class SilentReader: Sendable {
    private let fd: Int32

    init(_ address: SocketAddress) throws {
        fd = try Socket.connect(to: address)
        // Blocking from here on: a send waits until the connection is up.
        _ = fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) & ~O_NONBLOCK)
    }

    deinit { close(fd) }

    func send(_ text: String) {
        let bytes = Array(text.utf8)
        var offset = 0
        while offset < bytes.count {
            let count = bytes[offset...].withUnsafeBytes {
                Glibc.send(fd, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
            }
            guard count > 0 else { return }
            offset += count
        }
    }
}

@Suite(
    "A server process whose client doesn't read its answers", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20))
)
struct SlowReaderTests {
    @Test(
        "bounds its memory and serves others",
        arguments: [["unreplicated"], ["raft", "--nodes", "3"]])
    func thousandsOfLongAnswers(system: [String]) async throws {
        try await ServedCluster.withNodes(system + ["--durability", "memory"]) { nodes, _ in
            let leader = try SocketAddress(parsing: try #require(nodes.first { $0.isLeader } ?? nodes.first).address)
            let (growth, requests, answer) = try await onThread {
                func peak(_ connection: ControlConnection) throws -> Int {
                    Int(try connection.info()["process_peak_bytes"] ?? "") ?? .max
                }
                let other = try ControlConnection(to: leader, timeoutNanoseconds: 20_000_000_000)
                let value = String(repeating: "v", count: 1_000_000)
                _ = try other.ask(["SET", "long", value], timeoutNanoseconds: 20_000_000_000)
                let before = try peak(other)
                let silent = try SilentReader(leader)
                silent.send(String(repeating: "GET long\r\n", count: 3_000))
                // Wait until the server has counted the requests. The count includes this connection's own.
                let deadline = Date().addingTimeInterval(60)
                var requests = 0
                while requests < 3_000, Date() < deadline {
                    requests = Int(try other.info()["requests"] ?? "") ?? 0
                    usleep(10_000)
                }
                var answer = try other.ask(["INCR", "n"], timeoutNanoseconds: 20_000_000_000)
                // On a busy machine the leader may briefly step down. Refused commands had no effect, so retry.
                var asked = other
                while case .error(let line) = answer, Date() < deadline {
                    usleep(50_000)
                    // `MOVED 1 127.0.0.1:7001` names the new leader.
                    if let address = try? SocketAddress(parsing: String(line.text.split(separator: " ").last ?? "")) {
                        asked = try ControlConnection(to: address, timeoutNanoseconds: 20_000_000_000)
                    }
                    answer = try asked.ask(["INCR", "n"], timeoutNanoseconds: 20_000_000_000)
                }
                let growth = try peak(other) - before
                withExtendedLifetime(silent) {}
                return (growth, requests, answer)
            }
            #expect(requests >= 3_000)
            #expect(answer == .integer(1))
            #expect(growth < 64 << 20, "the node's memory grew by \(growth >> 20) MB")
        }
    }
}
