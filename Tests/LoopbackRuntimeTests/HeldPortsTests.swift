import Glibc
import ProtocolKit
import Testing

@testable import LoopbackRuntime

@Suite("The ports of a node that is down")
struct HeldPortsTests {
    @Test("a held port is unavailable to others but available to its node")
    func held() throws {
        let (first, address) = try Socket.listen(on: SocketAddress(host: "127.0.0.1", port: 0))
        #expect(Socket.hold(address) == nil, "something listens there")
        close(first)
        let holder = try #require(Socket.hold(address))
        defer { close(holder) }
        #expect(throws: RuntimeError.self) { try Socket.listen(at: address, isOwn: false) }
        let (again, _) = try Socket.listen(on: address)
        close(again)
    }
}
