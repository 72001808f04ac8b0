import KeyValue
import Testing

@testable import RealSystems

@Suite("The driver of etcd on scripted bytes")
struct EtcdScriptTests {
    /// The types of HTTP/2's frames, in RFC 9113, section 6.
    private enum Frame: UInt8 {
        case data = 0
        case headers = 1
        case reset = 3
        case settings = 4
    }

    private static func frame(_ type: Frame, flags: UInt8 = 0, stream: Int32 = 1, _ payload: [UInt8]) -> [UInt8] {
        Array(Int32(payload.count).wire.dropFirst()) + [type.rawValue, flags] + stream.wire + payload
    }

    /// A short text of HPACK or, with a tag before it, of Protocol Buffers.
    private static func sized(_ text: String) -> [UInt8] { [UInt8(text.utf8.count)] + text.utf8 }

    private static func field(_ name: String, _ value: String) -> [UInt8] { [0] + sized(name) + sized(value) }

    /// The status 200, a message if there is one, and the trailers.
    private static func answer(_ message: [UInt8]?, status: Int = 0, _ text: String = "-") -> ScriptedServer.Step {
        let head = frame(.headers, flags: 4, [0x88])
        let body = message.map { frame(.data, [0] + Int32($0.count).wire + $0) } ?? []
        let fields = field("grpc-status", "\(status)") + field("grpc-message", text)
        return .send(head + body + frame(.headers, flags: 5, fields))
    }

    private static let handshake: [ScriptedServer.Step] = [
        .expect("PRI * HTTP/2.0"), .send(frame(.settings, stream: 0, [])),
    ]
    private static let get = ScriptedServer.Step.expect([0x0A] + sized("tk1"))
    private static let put = ScriptedServer.Step.expect([0x0A] + sized("tk1") + [0x12] + sized("new"))
    private static let pair: [UInt8] = [0x12, 5, 0x2A] + sized("old")
    private static let full = "etcdserver: mvcc: database space exceeded"

    private static let exchanges = [
        Exchange("a value", Exchange.get, [get, answer(pair)], .answered(.value("old"))),
        Exchange("no value", Exchange.get, [get, answer([])], .answered(.absent)),
        Exchange("a write", Exchange.put, [put, answer([])], .answered(.done)),
        Exchange("a swap", Exchange.swap, [put, answer([0x10, 1])], .answered(.integer(1))),
        Exchange("a mismatch", Exchange.swap, [put, answer([])], .answered(.integer(0))),
        Exchange("overload", Exchange.put, [put, answer(nil, status: 8, "etcdserver: too many requests")], .notDone),
        Exchange("no right", Exchange.put, [put, answer(nil, status: 7, "permission denied")], .notDone),
        Exchange("the quota", Exchange.put, [put, answer(nil, status: 8, full)], .unknown),
        Exchange("a new leader", Exchange.put, [put, answer(nil, status: 14, "leader changed")], .unknown),
        Exchange("success without a message", Exchange.put, [put, answer(nil)], .unknown),
        Exchange("a reset", Exchange.put, [put, .send(frame(.reset, Int32(2).wire))], .unknown),
        Exchange("a lost connection", Exchange.put, [put, .close], .unknown),
    ]

    @Test("an answer has its meaning, and a doubtful one leaves the outcome unknown", arguments: exchanges)
    func answers(exchange: Exchange) throws {
        try exchange.check(EtcdSystem.self, after: Self.handshake) { EtcdServers([$0], $1, login: nil) }
    }
}
