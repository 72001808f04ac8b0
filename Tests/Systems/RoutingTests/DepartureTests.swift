import KeyValue
import ProtocolKit
import Testing

@testable import Routing

@Suite("Members that leave a hash table")
struct DepartureTests {
    private func leaveInTurn<Routes: Overlay>(_: Routes.Type) throws {
        var table = try InstantCluster<HashTableSystem<Routes>>("spares=0", nodes: 12)
        for node in [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 0, 11] {
            table.send([(.order(.leave(NodeID(UInt32(node)))), node)])
            table.rest(for: .seconds(2))
        }
        #expect(table.answers.dropLast() == Array(repeating: .done, count: 11))
        #expect("\(table.answers.last as Any)".contains("node 11 may be the last member"))
        #expect(table.nodes.map(\.isActive) == Array(repeating: false, count: 11) + [true])
    }

    @Test("all members but the last may leave, also one that must ask far for another")
    func lastMember() throws {
        try leaveInTurn(Chord.self)
        try leaveInTurn(Kademlia.self)
    }

    @Test("a member remains if all are told to leave at once")
    func allAtOnce() throws {
        var table = try InstantCluster<HashTableSystem<Kademlia>>("spares=0", nodes: 3)
        table.send((0..<3).map { (.order(.leave(NodeID(UInt32($0)))), $0) })
        table.rest(for: .seconds(2))
        #expect(table.answers.count == 3 && table.nodes.contains { $0.isMember })
    }

    @Test("a JOIN behind a LEAVE waits for it")
    func inOrder() throws {
        var table = try InstantCluster<HashTableSystem<Kademlia>>("spares=0", nodes: 3)
        table.send([(.order(.leave(NodeID(1))), 1), (.order(.join(NodeID(1))), 1)])
        table.rest(for: .seconds(2))
        #expect(table.answers == [.done, .done] && table.nodes[1].isMember)
    }
}
