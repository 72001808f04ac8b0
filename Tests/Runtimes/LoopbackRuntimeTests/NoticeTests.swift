import ByteCoding
import Dispatch
import ProtocolKit
import RESP
import Synchronization
import Testing
import Tier

@testable import LoopbackRuntime

/// Runs a test's blocking part on a node that does what it is told.
private func withNode<Value: Sendable>(
    _ body: @escaping @Sendable (SocketAddress) throws -> Value
) async throws -> Value {
    try await onThread {
        let cluster = try ToldNode.cluster()
        defer { cluster.stop() }
        return try body(cluster.addresses[0].client)
    }
}

@Suite("Unsolicited notices", .takingTurns, .timeLimit(.minutes(20)))
struct NoticeTests {
    @Test(
        "HELLO chooses the protocol as in Redis",
        arguments: [
            ("HELLO", 2, nil), ("HELLO 2", 2, nil), ("HELLO 3", 3, nil), ("hello 3 AUTH default x SETNAME me", 3, nil),
            ("HELLO 4", 0, "NOPROTO unsupported protocol version"),
            ("HELLO x", 0, "ERR Protocol version is not an integer or out of range"),
            ("HELLO 3 AUTH default", 0, "ERR Syntax error in HELLO option 'AUTH'"),
            ("HELLO 3 NO", 0, "ERR Syntax error in HELLO option 'NO'"),
        ] as [(String, Int64, String?)])
    func hello(command: String, version: Int64, error: String?) async throws {
        let answer = try await withNode { address in
            try ControlConnection(to: address).ask(command.split(separator: " ").map(String.init))
        }
        let facts: [RESPValue]
        switch answer {
        case .error(let text):
            #expect(text.text == error)
            return
        case .map(let elements) where version == 3: facts = elements
        case .array(let elements) where version == 2: facts = elements
        default:
            Issue.record("\(answer)")
            return
        }
        let names = stride(from: 0, to: facts.count, by: 2).map { facts[$0] }
        #expect(names == ["server", "version", "proto", "id", "mode", "role", "modules"].map { .bulk($0) })
        #expect(facts[5] == .integer(version))
    }

    @Test("a RESP3 client gets notices as pushes, a RESP2 client none", arguments: [2, 3])
    func pushes(version: Int) async throws {
        let answers = try await withNode { address in
            let client = try RawClient(address)
            client.send("HELLO \(version)\r\nLATER\r\nSAY a\r\nTELL 2 told\r\nNOW\r\n")
            return try (0..<(version == 3 ? 7 : 5)).map { _ in try client.answer() }
        }
        let pushes = version == 3 ? ["0", "1"].map { RESPValue.push([.bulk("notice"), .bulk($0)]) } : []
        // The answer to `SAY` precedes the notices, although it was itself queued behind `LATER`.
        let expected: [RESPValue?] = [.bulk("later"), .bulk("a")] + pushes + [.bulk("told"), .bulk("NOW")]
        #expect(Array(answers.dropFirst()) == expected)
    }

    @Test("a client with too many pending notices is disconnected")
    func unread() async throws {
        let (isDropped, other) = try await withNode { address in
            let silent = try RawClient(address)
            silent.send("HELLO 3\r\nTELL 40000 x\r\n")
            // The node needs a while to produce this many notices.
            let other = try ControlConnection(to: address, timeoutNanoseconds: .seconds(30))
            let patience = Patience(nanoseconds: .seconds(30))
            let isDropped = try becomesTrue { try other.info(patience: patience)["dropped_clients"] == "1" }
            withExtendedLifetime(silent) {}
            return (isDropped, try other.ask(["SAY", "x"]))
        }
        #expect(isDropped)
        #expect(other == .bulk("x"))
    }

    @Test("a protocol client receives notices")
    func hosted() async throws {
        let told = try await withNode { address in
            let loop = try EventLoop(label: "test.notices")
            let ended = DispatchSemaphore(value: 0)
            let result = Mutex<Words?>(nil)
            let host = ClientHost<NoticeClient>(loop: loop, addresses: [address])
            loop.perform {
                host.activate()
                host.onComplete = { _, _, completion, _ in
                    if case .answered(let notice) = completion { result.withLock { $0 = notice } }
                    ended.signal()
                }
                host.invoke(host.add(NoticeClient(), seed: 1), OperationID(1), Words("TELL", "1", "x"), at: 1)
            }
            let isEnded = ended.wait(timeout: .now() + 30) == .success
            loop.queue.sync {
                host.stop()
                loop.stop()
            }
            return isEnded ? result.withLock { $0 } : nil
        }
        #expect(told == Words("0"))
    }
}

@Suite("Named crash points", .takingTurns, .timeLimit(.minutes(20)))
struct CrashPointTests {
    @Test("a node killed at a crash point sends the effects before it and none after it")
    func crash() async throws {
        try await onThread {
            let cluster = try ToldNode.cluster()
            defer { cluster.stop() }
            func answers(_ count: Int) throws -> [RESPValue?] {
                let client = try RawClient(cluster.addresses[0].client)
                client.send("HELLO 3\r\nPASS x\r\n")
                _ = try client.answer()
                return try (0..<count).map { _ in try client.answer() }
            }
            let before = RESPValue.push([.bulk("notice"), .bulk("before")])
            try cluster.apply(.killAt(NodeID(0), point: "elsewhere"))
            #expect(try answers(2) == [before, .bulk("x")])
            try cluster.apply(.killAt(NodeID(0), point: "half-way"))
            #expect(throws: RuntimeError.stillRuns(node: 0)) { try cluster.restart(0) }
            #expect(try answers(2) == [before, nil])
            #expect(cluster.incidents().isEmpty)
            try cluster.restart(0)
            #expect(try answers(2) == [before, .bulk("x")])
            try cluster.kill(0, at: "half-way")
            try cluster.kill(0, at: nil)
            #expect(try answers(2) == [before, .bulk("x")])
        }
    }

    @Test("a process killed at a crash point isn't an incident and can be restarted")
    func process() async throws {
        try await onThread {
            let script = "read members; read line; test \"$line\" = 'crash here' && kill -9 $$"
            let cluster = try Scripts.cluster(Scripts.ready + script)
            defer { cluster.stop() }
            try cluster.apply(.killAt(NodeID(0), point: "here"))
            #expect(
                try becomesTrue {
                    _ = cluster.incidents()
                    return cluster.processes == [0]
                })
            #expect(cluster.incidents().isEmpty)
            try cluster.restart(0)
            #expect(cluster.processes != [0])
        }
    }
}
