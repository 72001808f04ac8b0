import ByteCoding
import Testing

@testable import RealSystems

@Suite("Reading and classing the answers of real systems")
struct AnswerTests {
    private func parse(_ text: some StringProtocol) throws -> (response: HTTPResponse, bytes: Int)? {
        try Array(text.utf8).withUnsafeBytes { try HTTPResponse.parse($0) }
    }

    @Test(
        "an HTTP response is incomplete until its last byte",
        arguments: [
            "HTTP/1.1 200 OK\r\nx-consul-index: 17\r\nCONTENT-LENGTH: 5\r\n\r\nhello",
            "HTTP/1.1 200 OK\r\nX-Consul-Index: 17\r\nTransfer-Encoding: chunked\r\n\r\n2;x\r\nhe\r\n3\r\nllo\r\n0\r\n\r\n",
        ])
    func http(_ text: String) throws {
        let bytes = Array(text.utf8)
        for count in 1..<bytes.count { #expect(try parse(String(decoding: bytes[..<count], as: UTF8.self)) == nil) }
        let (response, length) = try #require(try parse(text + "HTTP"))
        #expect(response.body == "hello" && response.index == 17 && length == bytes.count)
    }

    @Test(
        "what isn't HTTP is refused",
        arguments: [
            "-ERR", "HTTP/1.1 abc\r\n", "HTTP/1.1 200 OK\r\n\r\n",
            "HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n",
        ])
    func notHTTP(_ text: String) { #expect(throws: Failure.self) { try parse(text) } }

    @Test("Protocol Buffers are written and read as the encoding guide's examples")
    func protobuf() throws {
        let bytes = ProtobufWriter {
            $0.write(2, "testing")
            $0.write(3) { $0.write(1, 150) }
        }.bytes
        #expect(bytes == [0x12, 0x07] + "testing".utf8 + [0x1A, 0x03, 0x08, 0x96, 0x01])
        let message = try #require(ProtobufMessage(Bytes(bytes)))
        #expect(message.bytes(2) == "testing" && message.message(3)?.number(1) == 150)
        #expect(ProtobufMessage(Bytes(Array(bytes.dropLast()))) == nil)
    }

    @Test(
        "an error of etcd is unknown unless it comes before the proposal",
        arguments: [
            (8, "etcdserver: too many requests", false), (8, "etcdserver: mvcc: database space exceeded", true),
            (3, "etcdserver: request is too large", false), (14, "etcdserver: request timed out", true),
            (14, "etcdserver: leader changed", true), (2, "anything else", true),
        ])
    func etcd(_ code: Int, _ text: String, _ isUnknown: Bool) {
        #expect(EtcdConnection.failure(.init(code: code, message: text)).isUnknown == isUnknown)
    }

    @Test("a proxy that has lost etcd gives no malformed answer, but another service does")
    func etcdBehindProxy() {
        #expect(EtcdConnection.failure(.init(httpStatus: "503")).error == .disconnected)
        #expect(EtcdConnection.failure(.init(httpStatus: "404")).error == .malformedAnswer)
    }

    @Test(
        "an error of Consul is unknown unless no leader has had the request",
        arguments: [
            (500, "leadership lost while committing log", true), (500, "rpc error making call: EOF", true),
            (500, "No cluster leader", false), (429, "", false), (502, "", true),
        ])
    func consul(_ status: Int, _ text: String, _ isUnknown: Bool) throws {
        let answer = try #require(try parse("HTTP/1.1 \(status) \r\nContent-Length: \(text.count)\r\n\r\n\(text)"))
        #expect(ConsulClient.failure(answer.response).isUnknown == isUnknown)
    }

    @Test(
        "an error of PostgreSQL is unknown if it may follow the commit",
        arguments: [
            ("40001", false), ("40P01", false), ("23514", false), ("40003", true), ("57P01", true), ("08006", true),
            ("", true),
        ])
    func postgres(_ code: String, _ isUnknown: Bool) {
        #expect(PostgreSQLConnection.failure(.init(code: code, text: "")).isUnknown == isUnknown)
    }

    @Test(
        "a lost connection, a timeout and an expired session of ZooKeeper are unknown",
        arguments: [-4, -7, -112] as [Int32])
    func zooKeeper(_ code: Int32) { #expect(ZooKeeperConnection.failure(code).isUnknown) }

    @Test(
        "an error in the Redis protocol is unknown if a proxy may have made it",
        arguments: [
            ("READONLY You can't write", false), ("OOM command not allowed", false), ("ERR Connection timed out", true),
        ])
    func redis(_ text: String, _ isUnknown: Bool) { #expect(RedisClient.failure(text).isUnknown == isUnknown) }
}
