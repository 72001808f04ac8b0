import KeyValue
import Testing

@testable import RealSystems

@Suite("The driver of Redis on scripted bytes")
struct RedisScriptTests {
    private static let ping: [ScriptedServer.Step] = [.expect("PING\r\n"), .send("+PONG\r\n")]
    private static let get = ScriptedServer.Step.expect("*2\r\n$3\r\nGET\r\n$3\r\ntk1\r\n")
    private static let set = ScriptedServer.Step.expect("*3\r\n$3\r\nSET\r\n$3\r\ntk1\r\n$3\r\nnew\r\n")
    private static let swap = ScriptedServer.Step.expect("$1\r\n1\r\n$3\r\ntk1\r\n$3\r\nold\r\n$3\r\nnew\r\n")

    private static let exchanges = [
        Exchange("a value", Exchange.get, [get, .send("$3\r\nold\r\n")], .answered(.value("old"))),
        Exchange("no value", Exchange.get, [get, .send("$-1\r\n")], .answered(.absent)),
        Exchange("a write", Exchange.put, [set, .send("+OK\r\n")], .answered(.done)),
        Exchange("a mismatch", Exchange.swap, [swap, .send(":0\r\n")], .answered(.integer(0))),
        Exchange("a replica", Exchange.put, [set, .send("-READONLY You can't write\r\n")], .notDone),
        Exchange("a full server", Exchange.put, [set, .send("-OOM command not allowed\r\n")], .notDone),
        Exchange("a proxy's error", Exchange.put, [set, .send("-ERR upstream failure\r\n")], .unknown),
        Exchange("half an answer", Exchange.put, [set, .send("+O"), .close], .unknown),
        Exchange("another type", Exchange.put, [set, .send(":1\r\n")], .unknown),
        Exchange("a swap that answers 2", Exchange.swap, [swap, .send(":2\r\n")], .unknown),
    ]

    private func check(_ exchange: Exchange, after handshake: [ScriptedServer.Step]) throws {
        try exchange.check(RedisSystem.self, after: handshake) { RedisNodes([$0], $1, mode: .single, name: nil) }
    }

    @Test("an answer has its meaning, and a doubtful one leaves the outcome unknown", arguments: exchanges)
    func answers(exchange: Exchange) throws { try check(exchange, after: Self.ping + Self.ping) }

    @Test("a write isn't done if the server wants a password")
    func login() throws {
        let refusal: [ScriptedServer.Step] = [.expect("PING\r\n"), .send("-NOAUTH Authentication required.\r\n")]
        try check(Exchange("", Exchange.put, [], .notDone), after: refusal + refusal)
    }
}
