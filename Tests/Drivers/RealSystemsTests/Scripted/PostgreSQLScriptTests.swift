import KeyValue
import Testing

@testable import RealSystems
@testable import Transactional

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

    private static func handshake(preparing last: String) -> [ScriptedServer.Step] {
        [
            .expect("user\0"), .send(message("R", Int32(0).wire) + ready), .expect("PREPARE \(last)"),
            .send(done("PREPARE")),
        ]
    }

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
        try exchange.check(PostgreSQLSystem.self, after: Self.handshake(preparing: "swap")) {
            PostgreSQLServers([$0], [Self.parameters(of: $0)], $1, schema: .rows)
        }
    }

    private static func parameters(of endpoint: Endpoint) -> [String: String] {
        [
            "host": endpoint.host, "port": "\(endpoint.address.port)", "user": "test", "sslmode": "disable",
            "gssencmode": "disable",
        ]
    }

    @Test("a lock is granted only by an answer", arguments: [(rows([""]), "answered"), (.close, "unknown")])
    func lock(answer: ScriptedServer.Step, expected: String) throws {
        let steps = Self.handshake(preparing: "give") + [.expect("\0take\0"), .expect(Self.message("S")), answer]
        let result = try PostgreSQLLockSystem.perform(
            .acquire(lock: 1, owner: 0, leaseMilliseconds: 1_000), against: steps
        ) {
            PostgreSQLServers([$0], [Self.parameters(of: $0)], $1, schema: .locks)
        }
        #expect(ending(of: result) == expected)
    }

    @Test(
        "a transaction may have committed if the answer to COMMIT is lost",
        arguments: [
            (ScriptedServer.Step.send(done("COMMIT")), "answered"), (.close, "unknown"), (error("57P01"), "unknown"),
        ])
    func commit(answer: ScriptedServer.Step, expected: String) throws {
        let write: [ScriptedServer.Step] = [
            .expect("EXECUTE put1"), .send(Self.done("INSERT 0 1")), .expect("COMMIT"), answer,
        ]
        let plan = TransactionPlan(kind: .ycsb, steps: [.init(action: .write, key: 1)])
        let result = try PostgreSQLTransactionSystem.perform(plan, against: Self.handshake(preparing: "put2") + write) {
            PostgreSQLServers([$0], [Self.parameters(of: $0)], $1, schema: .lists)
        }
        #expect(ending(of: result) == expected)
    }
}
