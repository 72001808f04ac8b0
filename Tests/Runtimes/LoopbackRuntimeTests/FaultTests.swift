import Consensus
import ProtocolKit
import RESP
import Testing
import Tier

@testable import LoopbackRuntime

@Suite("Faults on sockets", .takingTurns, .timeLimit(.minutes(20)), .serialized)
struct FaultTests {
    private static func leader(_ cluster: SharedCluster, among nodes: [Int]) -> Int? {
        nodes.first { (try? cluster.info(of: $0))?["is_leader"] == "1" }
    }

    @Test("a partitioned leader is replaced, and steps down when the partition heals")
    func partition() async throws {
        let system = try RaftSystem(options: VariantOptions())
        let (isReplaced, isWhole, links) = try await onCluster(of: system, .inMemory(nodes: 3, cluster: 21)) {
            cluster in
            let first = Int(try cluster.waitUntilReady().rawValue)
            try cluster.apply(.partition([NodeID(UInt32(first))], clients: []))
            let others = (0..<3).filter { $0 != first }
            let isReplaced = try becomesTrue { Self.leader(cluster, among: others) != nil }
            // A cut wire isn't reported: the links still look up.
            let links = try cluster.info(of: first)["peers_up"]
            try cluster.apply(.heal)
            let isWhole = try becomesTrue {
                let leaders = (0..<3).filter { Self.leader(cluster, among: [$0]) != nil }
                guard leaders.count == 1, let leader = leaders.first else { return false }
                let answer = try? ControlConnection(to: cluster.addresses[leader].client).ask(["SET", "k", "v"])
                return answer == .ok
            }
            return (isReplaced, isWhole, links)
        }
        #expect(isReplaced)
        #expect(links == "2")
        #expect(isWhole)
    }

    @Test("one-way cuts add up, and outlast a restart of the sender")
    func oneWay() async throws {
        let system = try RaftSystem(options: VariantOptions())
        let links = try await onCluster(of: system, .inMemory(nodes: 3, cluster: 23)) { cluster in
            let sender = try cluster.waitUntilReady()
            let others = (0..<3).filter { $0 != Int(sender.rawValue) }
            for other in others { try cluster.apply(.oneWay(from: [sender], to: [NodeID(UInt32(other))])) }
            try cluster.apply(.kill(sender))
            try cluster.apply(.restart(sender))
            // An election takes longer than a reconnection would.
            guard try becomesTrue({ Self.leader(cluster, among: others) != nil }) else { return String?.none }
            return try cluster.info(of: Int(sender.rawValue))["peers_up"]
        }
        #expect(links == "0")
    }

    @Test("unsupported faults are refused with an explanation")
    func unsupported() async throws {
        let system = try UnreplicatedSystem(options: VariantOptions())
        let errors = try await onCluster(of: system, .inMemory(nodes: 1, cluster: 22)) { cluster in
            [Fault.loss(0.1), .pause(NodeID(0)), .kill(NodeID(4))].map { fault -> String in
                do throws(RuntimeError) {
                    try cluster.apply(fault)
                    return ""
                } catch {
                    return "\(error)"
                }
            }
        }
        #expect(errors[0].contains("use the simulator"))
        #expect(errors[1].contains("share a process"))
        #expect(errors[2].contains("there are 1 nodes"))
    }

    @Test(
        "a cut survives its control line", arguments: [PeerCut.none, PeerCut(sendingTo: [1, 2], receivingFrom: [0])])
    func words(cut: PeerCut) {
        #expect(PeerCut(words: cut.words.split(separator: " ")) == cut)
    }
}
