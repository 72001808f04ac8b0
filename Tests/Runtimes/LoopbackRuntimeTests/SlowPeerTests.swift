import ByteCoding
import Glibc
import KeyValue
import ProtocolKit
import Testing
import Tier

@testable import LoopbackRuntime

/// A node that sends its peer a message for every request.
private struct TalkativeNode: ProtocolNode {
    typealias Message = Bytes
    typealias Request = KeyValueRequest
    typealias Response = KeyValueResponse

    /// How often the link to the peer was lost.
    private var losses = 0

    mutating func step(_ input: Input<Self>, at now: Now, effects: inout Effects<Self>) {
        switch input {
        case .request(let request, let token):
            effects.send(request.payload, to: NodeID(1))
            effects.reply(.done, to: token)
        case .linkDown: losses += 1
        default: break
        }
    }

    var status: NodeStatus { NodeStatus(role: "talkative", isLeader: true, facts: [("losses", "\(losses)")]) }
}

@Suite("A peer that doesn't read", .takingTurns, .timeLimit(.minutes(20)))
struct SlowPeerTests {
    /// Accepts a connection as a node would, and greets.
    private static func acceptAsPeer(_ listener: Int32) throws -> Int32 {
        var accepted: Int32?
        _ = try becomesTrue {
            accepted = Socket.accept(listener)
            return accepted != nil
        }
        let fd = try #require(accepted)
        var writer = ByteWriter()
        PeerFrame.append(PeerHello(cluster: 1, node: NodeID(1), incarnation: 1), to: &writer)
        let region = writer.readable
        #expect(send(fd, region.baseAddress, region.count, Int32(MSG_NOSIGNAL)) == region.count)
        return fd
    }

    @Test("a link is closed when its backlog exceeds the limit", .slow)
    func link() async throws {
        let (mostOwed, isLost, owedAfterwards) = try await onThread {
            let (listener, address) = try Socket.listen(on: .anyLoopback)
            defer { close(listener) }
            var configuration = NodeConfiguration.inMemory(nodes: 2, cluster: 1)
            configuration.peerBufferBytes = 4 << 20
            let host = try NodeHost(
                TalkativeNode(), configuration: configuration, loop: try EventLoop(label: "test.slow-peer"))
            defer { host.stop() }
            host.start(addresses: [host.memberAddress, MemberAddress(id: NodeID(1), peer: address, client: address)])
            let peer = try Self.acceptAsPeer(listener)
            defer { close(peer) }
            let client = try ControlConnection(to: host.clientAddress)
            #expect(try becomesTrue { try client.info()["peers_up"] == "1" })
            let value = String(repeating: "v", count: 50_000)
            var mostOwed = 0
            let isLost = try becomesTrue {
                for _ in 0..<20 { _ = try client.ask(["SET", "k", value], timeoutNanoseconds: .seconds(20)) }
                let facts = try client.info()
                mostOwed = max(mostOwed, Int(facts["peer_owed_bytes"] ?? "") ?? .max)
                return facts["losses"] == "1"
            }
            return (mostOwed, isLost, try client.info()["peer_owed_bytes"].flatMap { Int($0) } ?? .max)
        }
        #expect(isLost)
        #expect(mostOwed > 0 && mostOwed <= 4 << 20, "\(mostOwed)")
        #expect(owedAfterwards < 1_000)
    }
}
