import ByteCoding
import Consensus
import Glibc
import ProtocolKit
import RESP
import Testing
import Tier

@testable import LoopbackRuntime

/// Runs a test's blocking part on a node in memory.
private func withNode<Value: Sendable>(
    bounds: ClientMemoryBounds = ClientMemoryBounds(), _ body: @escaping @Sendable (SocketAddress) throws -> Value
) async throws -> Value {
    var configuration = NodeConfiguration.inMemory(nodes: 1, cluster: 1)
    configuration.clientMemory = bounds
    return try await onCluster(of: try UnreplicatedSystem(options: VariantOptions()), configuration) { cluster in
        try body(cluster.addresses[0].client)
    }
}

extension ControlConnection {
    fileprivate func number(_ name: String) throws -> Int {
        Int(try info(patience: Patience(nanoseconds: .seconds(20)))[name] ?? "") ?? -1
    }

    fileprivate func set(_ key: String, _ value: String) throws {
        _ = try ask(["SET", key, value], timeoutNanoseconds: .seconds(20))
    }
}

@Suite("A node's memory for clients", .takingTurns, .timeLimit(.minutes(20)))
struct ClientMemoryTests {
    @Test("unread answers don't copy their values or block other clients")
    func silentReader() async throws {
        let (owed, buffers, answer) = try await withNode { address in
            let other = try ControlConnection(to: address)
            try other.set("long", String(repeating: "v", count: 1_000_000))
            let silent = try RawClient(address)
            silent.send(String(repeating: "GET long\r\n", count: 3_000))
            #expect(try becomesTrue { try other.number("client_owed_bytes") > 2_900_000_000 })
            let answer = try other.ask(["INCR", "n"])
            return (try other.number("client_owed_bytes"), try other.number("client_buffer_bytes"), answer)
        }
        #expect(owed < 3_001_000_000)
        #expect((0..<4 << 20).contains(buffers), "\(buffers)")
        #expect(answer == .integer(1))
    }

    @Test("an answer keeps the value that was read when others overwrite it", arguments: [10_000, 1_000_000])
    func overwritten(size: Int) async throws {
        let before = String(repeating: "a", count: size)
        let after = String(repeating: "b", count: size)
        let answers = try await withNode { address in
            let other = try ControlConnection(to: address)
            try other.set("k", before)
            let slow = try RawClient(address)
            let requests = try other.number("requests")
            slow.send(String(repeating: "GET k\r\n", count: 100))
            #expect(try becomesTrue { try other.number("requests") >= requests + 100 })
            try other.set("k", after)
            slow.send("GET k\r\n")
            return try (0...100).map { _ in try slow.answer() }
        }
        #expect(answers.dropLast().allSatisfy { $0 == .bulk(Bytes(before)) })
        #expect(answers.last == .bulk(Bytes(after)))
    }

    @Test("a long request's buffer is freed", .slow)
    func givenBack() async throws {
        let buffers = try await withNode { address in
            let other = try ControlConnection(to: address)
            try other.set("long", String(repeating: "v", count: 8_000_000))
            return try other.number("client_buffer_bytes")
        }
        #expect((0...4 << 20).contains(buffers), "\(buffers)")
    }

    @Test("a stalled client that retains too many values is dropped")
    func values() async throws {
        var bounds = ClientMemoryBounds()
        bounds.valueBytes = 20 << 20
        bounds.patienceNanoseconds = .milliseconds(300)
        let (isDropped, owed) = try await withNode(bounds: bounds) { address in
            let other = try ControlConnection(to: address)
            try other.set("long", String(repeating: "v", count: 1_000_000))
            let silent = try RawClient(address)
            silent.send(String(repeating: "GET long\r\n", count: 100))
            let isDropped = try becomesTrue { try other.number("dropped_clients") == 1 }
            withExtendedLifetime(silent) {}
            return (isDropped, try other.number("client_owed_bytes"))
        }
        #expect(isDropped)
        #expect(owed == 0)
    }

    @Test("requests that have arrived are answered although other clients use up the memory")
    func arrivedRequests() async throws {
        var bounds = ClientMemoryBounds()
        bounds.bufferBytes = 2 << 20
        bounds.patienceNanoseconds = .seconds(120)
        let count = try await withNode(bounds: bounds) { [bounds] address in
            let other = try ControlConnection(to: address)
            try other.set("k", String(repeating: "v", count: 10_000))
            let patient = try RawClient(address)
            let requests = try other.number("requests")
            patient.send(String(repeating: "GET k\r\n", count: 3_000))
            #expect(try becomesTrue { try other.number("requests") >= requests + 3_000 })
            // These stay in the node's buffer, since too many answers wait for the client already.
            patient.send(String(repeating: "GET k\r\n", count: 1_000))
            #expect(try becomesTrue { try other.number("paused_clients") == 1 })
            let half = "*3\r\n$3\r\nSET\r\n$1\r\nx\r\n$1000000\r\n" + String(repeating: "x", count: 100_000)
            let others = try (0..<100).map { _ in
                let client = try RawClient(address)
                client.send(half)
                return client
            }
            #expect(try becomesTrue { try other.number("client_buffer_bytes") > bounds.bufferBytes / 2 * 3 })
            var count = 0
            while count < 4_000, try patient.answer() != nil { count += 1 }
            withExtendedLifetime(others) {}
            return count
        }
        #expect(count == 4_000)
    }

    @Test("the node's total limit holds with many small clients", .slow, arguments: Tier.sample(1, of: [false, true]))
    func manyClients(sendsHalfRequests: Bool) async throws {
        var bounds = ClientMemoryBounds()
        bounds.bufferBytes = 2 << 20
        bounds.patienceNanoseconds = .seconds(1)
        let (peak, areDropped, answer, long) = try await withNode(bounds: bounds) { [bounds] address in
            let other = try ControlConnection(to: address)
            try other.set("k", String(repeating: "v", count: 30_000))
            let half = "*3\r\n$3\r\nSET\r\n$1\r\nx\r\n$1000000\r\n" + String(repeating: "x", count: 100_000)
            let many = String(repeating: "GET k\r\n", count: 300)
            var peak = 0
            let clients = try (0..<200).map { place in
                let client = try RawClient(address)
                client.send(sendsHalfRequests ? half : many)
                if place % 10 == 9 { peak = max(peak, try other.number("client_buffer_bytes")) }
                return client
            }
            // Both short requests and those above the current per-connection limit still succeed.
            let answer = try other.ask(["INCR", "n"], timeoutNanoseconds: .seconds(20))
            try other.set("long", String(repeating: "l", count: 1_000_000))
            let long = try other.ask(["GET", "long"], timeoutNanoseconds: .seconds(20))
            let areDropped = try becomesTrue {
                peak = max(peak, try other.number("client_buffer_bytes"))
                return try other.number("dropped_clients") > 0
                    && other.number("client_buffer_bytes") <= bounds.bufferBytes
            }
            withExtendedLifetime(clients) {}
            return (peak, areDropped, answer, long)
        }
        // Each connection may use a little on top of the limit. Unbounded, they take 25 MB for requests, 100 MB for
        // answers.
        #expect(peak < 16 << 20, "\(peak)")
        #expect(areDropped)
        #expect(answer == .integer(1))
        #expect(long == .bulk(Bytes(String(repeating: "l", count: 1_000_000))))
    }
}
