import Foundation
import ProtocolKit
import Testing
import Tier

@testable import LoopbackRuntime

@Suite("The ports of a node that is down", .takingTurns)
struct HeldPortsTests {
    @Test("a held port is unavailable to others but available to its node")
    func held() throws {
        let (first, address) = try Socket.listen(on: SocketAddress(host: "127.0.0.1", port: 0))
        #expect(Socket.hold(address) == nil, "something listens there")
        close(first)
        Socket.waitUntilFree(address)
        let holder = try #require(Socket.hold(address))
        defer { close(holder) }
        #expect(throws: RuntimeError.self) { try Socket.listen(at: address, isOwn: false) }
        let (again, _) = try Socket.listen(on: address)
        close(again)
    }

    @Test("a restart waits until the last copy of the old listener is closed")
    func copied() throws {
        let (first, address) = try Socket.listen(on: .anyLoopback)
        let copy = fcntl(first, F_DUPFD_CLOEXEC, 0)
        close(first)
        #expect(throws: RuntimeError.self) { try Socket.listen(on: address) }
        Thread.detachNewThread {
            usleep(100_000)
            close(copy)
        }
        Socket.waitUntilFree(address)
        close(try Socket.listen(on: address).fd)
    }
}
