import KeyValue
import Testing

@testable import RealSystems

@Suite("The driver of Consul on scripted bytes")
struct ConsulScriptTests {
    private static func answer(_ status: Int, _ body: String, fields: String = "") -> ScriptedServer.Step {
        .send("HTTP/1.1 \(status) -\r\n\(fields)Content-Length: \(body.utf8.count)\r\n\r\n\(body)")
    }

    private static let get: [ScriptedServer.Step] = [.expect("GET /v1/kv/tk1?raw&consistent "), .expect("\r\n\r\n")]
    private static let put: [ScriptedServer.Step] = [.expect("PUT /v1/kv/tk1 "), .expect("\r\n\r\nnew")]
    private static let swap: [ScriptedServer.Step] =
        get + [answer(200, "old", fields: "X-Consul-Index: 7\r\n"), .expect("PUT /v1/kv/tk1?cas=7 "), .expect("new")]
    private static let chunks = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nol\r\n1\r\nd\r\n0\r\n\r\n"

    private static let exchanges = [
        Exchange("a value", Exchange.get, get + [answer(200, "old")], .answered(.value("old"))),
        Exchange("a value in chunks", Exchange.get, get + [.send(chunks)], .answered(.value("old"))),
        Exchange("no value", Exchange.get, get + [answer(404, "")], .answered(.absent)),
        Exchange("a write", Exchange.put, put + [answer(200, "true")], .answered(.done)),
        Exchange("a swap", Exchange.swap, swap + [answer(200, "true")], .answered(.integer(1))),
        Exchange("a swap that comes late", Exchange.swap, swap + [answer(200, "false")], .answered(.integer(0))),
        Exchange("no leader", Exchange.put, put + [answer(500, "No cluster leader")], .notDone),
        Exchange("no right", Exchange.put, put + [answer(403, "Permission denied")], .notDone),
        Exchange("a deposed leader", Exchange.put, put + [answer(500, "leadership lost while committing")], .unknown),
        Exchange("a plain write that is false", Exchange.put, put + [answer(200, "false")], .unknown),
        Exchange("half an answer", Exchange.put, put + [.send("HTTP/1.1 200 OK\r\nContent-"), .close], .unknown),
    ]

    @Test("an answer has its meaning, and a doubtful one leaves the outcome unknown", arguments: exchanges)
    func answers(exchange: Exchange) throws {
        try exchange.check(ConsulSystem.self) { ConsulServers([$0], $1, token: nil) }
    }

    @Test(
        "a lock is asked for only when its holder has gone",
        arguments: [(answer(200, "true"), "answered"), (answer(200, "?"), "unknown")])
    func lock(last: ScriptedServer.Step, expected: String) throws {
        let steps: [ScriptedServer.Step] = [
            .expect("PUT /v1/session/create "), .expect("}"), Self.answer(200, #"{"ID":"ab"}"#),
            .expect("lock/1 "), Self.answer(200, #"[{"Session":"cd"}]"#, fields: "X-Consul-Index: 7\r\n"),
            .expect("lock/1?index=7 "), Self.answer(200, "[{}]", fields: "X-Consul-Index: 8\r\n"),
            .expect("lock/1?acquire=ab "), last,
        ]
        let result = try ConsulLockSystem.perform(
            .acquire(lock: 1, owner: 0, leaseMilliseconds: 600_000), against: steps
        ) { ConsulServers([$0], $1, token: nil) }
        #expect(ending(of: result) == expected)
    }
}
