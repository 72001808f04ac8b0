import LoopbackRuntime
import Testing

@testable import RealSystems

@Suite("The ports of a cluster")
struct ReservedPortsTests {
    @Test("no other cluster takes a port, even while it is unbound")
    func claimed() throws {
        let clusters = try (0..<4).map { _ in
            let ports = try ReservedPorts(at: ["127.0.0.1", "127.0.0.1"], each: 40)
            ports.release()
            return ports
        }
        #expect(Set(clusters.flatMap { $0.all.joined() }).count == 320)
    }

    @Test("an address of another host is an error")
    func foreignAddress() {
        #expect(throws: (any Error).self) { try ReservedPorts(at: ["192.0.2.1"], each: 1) }
    }

    @Test("coordbench's own nodes and relays listen on none of these ports")
    func apart() throws {
        let chosen = try (0..<100).map { _ in try Socket.freeAddress().port }
        #expect(!chosen.contains(where: ReservedPorts.range.contains))
    }
}
