import KeyValue
import Testing

@testable import RealSystems

@Suite("The driver of PostgreSQL on scripted bytes")
struct PostgreSQLScriptTests {
    /// A message of the frontend/backend protocol, version 3.
    private static func message(_ type: Unicode.Scalar, _ body: [UInt8] = []) -> [UInt8] {
        [UInt8(ascii: type)] + Int32(body.count + 4).wire + body
    }

    private static func done(_ tag: String) -> [UInt8] { message("C", tag.utf8 + [0]) + ready }

    private static func error(_ code: String) -> ScriptedServer.Step {
        .send(message("E", Array("SERROR\0C\(code)\0Mrefused\0\0".utf8)) + ready)
    }

    private static func changed(_ tag: String) -> ScriptedServer.Step { .send(message("2") + message("n") + done(tag)) }

    private static func rows(_ values: [String]) -> ScriptedServer.Step {
        let column = Int16(1).wire + "value\0".utf8 + [UInt8](repeating: 0, count: 18)
        let rows = values.flatMap { message("D", Int16(1).wire + Int32($0.utf8.count).wire + $0.utf8) }
        return .send(message("2") + message("T", column) + rows + done("SELECT \(values.count)"))
    }

    private static func call(_ name: String) -> [ScriptedServer.Step] {
        [.expect("\0\(name)\0"), .expect("tk1"), .expect(message("S"))]
    }

    private static let ready = message("Z", [UInt8(ascii: "I")])
    private static let handshake: [ScriptedServer.Step] = [
        .expect("user\0"), .send(message("R", Int32(0).wire) + ready), .expect("PREPARE swap"), .send(done("PREPARE")),
    ]

    private static let exchanges = [
        Exchange("a value", Exchange.get, call("get") + [rows(["old"])], .answered(.value("old"))),
        Exchange("no row", Exchange.get, call("get") + [rows([])], .answered(.absent)),
        Exchange("a write", Exchange.put, call("put") + [changed("INSERT 0 1")], .answered(.done)),
        Exchange("a mismatch", Exchange.swap, call("swap") + [changed("UPDATE 0")], .answered(.integer(0))),
        Exchange("a conflict", Exchange.put, call("put") + [error("40001")], .notDone),
        Exchange("a standby", Exchange.put, call("put") + [error("25006")], .notDone),
        Exchange("a shutdown", Exchange.put, call("put") + [error("57P01")], .unknown),
        Exchange("a lost connection", Exchange.put, call("put") + [.close], .unknown),
    ]

    @Test("an answer has its meaning, and a doubtful one leaves the outcome unknown", arguments: exchanges)
    func answers(exchange: Exchange) throws {
        try exchange.check(PostgreSQLSystem.self, after: Self.handshake) { endpoint, plan in
            let parameters = [
                "host": endpoint.host, "port": "\(endpoint.address.port)", "user": "test", "sslmode": "disable",
                "gssencmode": "disable",
            ]
            return PostgreSQLServers([endpoint], [parameters], plan, schema: .rows)
        }
    }
}
