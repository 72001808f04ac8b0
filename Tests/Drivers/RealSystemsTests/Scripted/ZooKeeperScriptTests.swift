import KeyValue
import Testing

@testable import RealSystems

@Suite("The driver of ZooKeeper on scripted bytes")
struct ZooKeeperScriptTests {
    private static func sized(_ bytes: [UInt8]) -> [UInt8] { Int32(bytes.count).wire + bytes }
    private static func sized(_ text: String) -> [UInt8] { sized(Array(text.utf8)) }

    private static func answer(to number: Int32, error: Int32 = 0, _ body: [UInt8] = []) -> ScriptedServer.Step {
        .send(sized(number.wire + Int64(9).wire + error.wire + body))
    }

    private static func request(_ number: Int32, operation: Int32, _ rest: [UInt8]) -> ScriptedServer.Step {
        .expect(number.wire + operation.wire + sized("/t/k1") + rest)
    }

    private static let password = sized([UInt8](repeating: 0, count: 16))
    private static let handshake: [ScriptedServer.Step] = [
        .expect(password), .send(sized(Int32(0).wire + Int32(300_000).wire + Int64(1).wire + password)),
    ]
    /// A node's `Stat` with version 5, which follows two transactions and two times.
    private static let stat = [UInt8](repeating: 0, count: 32) + Int32(5).wire + [UInt8](repeating: 0, count: 32)
    private static let get = request(1, operation: 4, [0])
    private static let set = request(1, operation: 5, sized("new") + Int32(-1).wire)
    private static let swap = [
        get, answer(to: 1, sized("old") + stat), request(2, operation: 5, sized("new") + Int32(5).wire),
    ]
    private static let create = [set, answer(to: 1, error: -101), request(2, operation: 15, sized("new"))]

    private static let exchanges = [
        Exchange("a value", Exchange.get, [get, answer(to: 1, sized("old") + stat)], .answered(.value("old"))),
        Exchange("no node", Exchange.get, [get, answer(to: 1, error: -101)], .answered(.absent)),
        Exchange("a write", Exchange.put, [set, answer(to: 1, stat)], .answered(.done)),
        Exchange("a first write", Exchange.put, create + [answer(to: 2, sized("/t/k1") + stat)], .answered(.done)),
        Exchange("a swap", Exchange.swap, swap + [answer(to: 2, stat)], .answered(.integer(1))),
        Exchange("another version", Exchange.swap, swap + [answer(to: 2, error: -103)], .answered(.integer(0))),
        Exchange("no right", Exchange.put, [set, answer(to: 1, error: -102)], .notDone),
        Exchange("an expired session", Exchange.put, [set, answer(to: 1, error: -112)], .unknown),
        Exchange("an answer to another request", Exchange.put, [set, answer(to: 2, stat)], .unknown),
        Exchange("a short answer", Exchange.put, [set, answer(to: 1, [0, 0])], .unknown),
        Exchange("a lost connection", Exchange.put, [set, .close], .unknown),
    ]

    @Test("an answer has its meaning, and a doubtful one leaves the outcome unknown", arguments: exchanges)
    func answers(exchange: Exchange) throws {
        try exchange.check(ZooKeeperSystem.self, after: Self.handshake) { ZooKeeperServers([$0], $1) }
    }
}
