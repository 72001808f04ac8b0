import ByteCoding
import Glibc
import ProtocolKit
import Testing
import Tier
import Workload

@testable import LoopbackRuntime

@Suite("Order of answers", .takingTurns)
struct AnswerOrderTests {
    /// Uses a connection that is never read from.
    private func connection<Value: Sendable>(
        _ body: @escaping @Sendable (ClientConnection) -> Value
    ) async throws -> Value {
        let loop = try EventLoop(label: "test.connection")
        return try await onThread {
            var sockets: [Int32] = [0, 0]
            guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &sockets) == 0 else {
                throw RuntimeError.socket(call: "socketpair", reason: Socket.reason())
            }
            defer { close(sockets[1]) }
            return try loop.queue.sync {
                let connection = ClientConnection(id: ConnectionID(1), channel: try Channel(fd: sockets[0], loop: loop))
                defer {
                    connection.channel.close()
                    loop.stop()
                }
                return body(connection)
            }
        }
    }

    /// Gives a connection its answers in an order, and returns the bytes to be written after each.
    private func outputs(count: Int, order: [Int]) async throws -> [Bytes] {
        try await connection { connection in
            for _ in 0..<count { _ = connection.beginRequest() }
            return order.map { place in
                connection.answer(UInt64(place), .raw(Bytes("\(place);")))
                return connection.channel.outbound.bytes()
            }
        }
    }

    @Test("answers leave in the order of the requests, as soon as they can", arguments: UInt64(1)...8)
    func shuffled(seed: UInt64) async throws {
        var generator = SeededGenerator(seed: seed)
        let count = 200
        var order = Array(0..<count)
        generator.shuffle(&order)
        let outputs = try await outputs(count: count, order: order)
        var answered = Set<Int>()
        for (place, output) in zip(order, outputs) {
            answered.insert(place)
            let due = (0..<count).prefix { answered.contains($0) }
            #expect(output == Bytes(due.map { "\($0);" }.joined()))
        }
    }

    @Test("a notice leaves after the answers given before it, and waits for no other")
    func notices() async throws {
        let output = try await connection { connection in
            for _ in 0..<4 { _ = connection.beginRequest() }
            #expect(connection.notify(.raw("a")))
            connection.answer(1, .raw("1;"))
            #expect(connection.notify(.raw("b")))
            connection.answer(0, .raw("0;"))
            #expect(connection.notify(.raw("c")))
            for sequence in [3, 2] as [UInt64] { connection.answer(sequence, .raw(Bytes("\(sequence);"))) }
            return connection.channel.outbound.bytes().text
        }
        #expect(output.replacing(">2\r\n$6\r\nnotice\r\n", with: "!") == "!a0;1;!b!c2;3;")
    }

    @Test("the queue of notices is bounded")
    func manyNotices() async throws {
        let taken = try await connection { connection in
            _ = connection.beginRequest()
            _ = connection.beginRequest()
            connection.answer(1, .raw("1;"))
            return (0...ClientBounds.inFlight).count { _ in connection.notify(.raw("n")) }
        }
        #expect(taken == ClientBounds.inFlight)
    }

    @Test("duplicate and unsolicited answers are ignored")
    func ignored() async throws {
        let outputs = try await outputs(count: 3, order: [0, 0, 2, 3, 99, 0, 1, 1, 2])
        #expect(outputs.last == "0;1;2;")
        #expect(outputs[5] == "0;")
    }

    @Test("held effects are released in order once their tickets are durable")
    func held() {
        var held = DueQueue<Int>()
        func pop(_ durable: UInt64) -> [Int] {
            var popped: [Int] = []
            while let number = held.popDue(durable) { popped.append(number) }
            return popped
        }
        #expect(held.isEmpty)
        for (number, ticket) in [(1, 1), (2, 1), (3, 3), (4, 2), (5, 4)] { held.append(number, until: UInt64(ticket)) }
        #expect(pop(0) == [])
        #expect(pop(1) == [1, 2])
        #expect(pop(2) == [], "one with a lower ticket behind one with a higher waits with it")
        #expect(pop(3) == [3, 4])
        #expect(!held.isEmpty)
        held.append(6, until: 4)
        #expect(pop(9) == [5, 6])
        #expect(held.isEmpty)
        for number in 0..<10_000 { held.append(number, until: UInt64(number + 10)) }
        #expect(pop(5_009) == Array(0..<5_000))
        #expect(held.count == 5_000)
        #expect(pop(.max) == Array(5_000..<10_000))
    }
}
