import Glibc
import ProtocolKit
import Testing
import Tier

@testable import LoopbackRuntime

@Suite("The connections of clients", .takingTurns, .timeLimit(.minutes(20)))
struct ClientLinksTests {
    @Test("after a cut, a client sends nothing until it has heard that its earlier requests weren't sent")
    func healedCut() async throws {
        let (listener, address) = try Socket.listen(on: .anyLoopback)
        defer { close(listener) }
        let loop = try EventLoop(label: "test.links")
        defer { loop.perform { loop.stop() } }
        let links = ClientLinks(loop: loop, addresses: [address], takesNotices: false)
        let connects: [Bool] = await withCheckedContinuation { continuation in
            loop.perform {
                links.activate()
                links.addSeat()
                links.cut(0, from: [0])
                let whileCut = links.connection(0, to: NodeID(0)) != nil
                links.cut(0, from: [])
                let onceHealed = links.connection(0, to: NodeID(0)) != nil
                links.onEvent = { _, event, _ in
                    guard case .unreachable = event else { return }
                    let onceTold = links.connection(0, to: NodeID(0)) != nil
                    links.stop()
                    continuation.resume(returning: [whileCut, onceHealed, onceTold])
                }
            }
        }
        #expect(connects == [false, false, true])
    }
}
