import ByteCoding
import KeyValue
import ProtocolKit
import Testing

@testable import Routing

@Suite("A member of the sharded store that never returns")
struct SilentMemberTests {
    private func facts(_ store: InstantStore) -> [String] {
        ["members", "moving", "changes_waiting", "waits_for"].compactMap { name in
            store.nodes[0].status.facts.first { $0.name == name }?.value
        }
    }

    @Test(
        "a joiner that dies is removed by LEAVE, and the changes around that one end",
        arguments: ["modulo", "ring", "slots", "maglev", "anchor"], [false, true])
    func joiner(placement: String, hasBegun: Bool) throws {
        var store = try InstantStore("placement=\(placement),transfer-kbps=1")
        store.fill(keys: 50)
        if !hasBegun { store.down = [5] }
        store.ask(.order(.join(NodeID(5))))
        store.down = [5]
        store.ask(.order(.leave(NodeID(1))))
        store.rest()
        #expect(facts(store) == ["1,2,3,4,5", "1", "1", "5"])
        #expect(store.ask(.order(.leave(NodeID(5)))) == .done)
        store.rest()
        #expect(facts(store) == ["2,3,4", "0", "0", ""])
        #expect(store.nodes[1...4].map(\.state.table.count) == [0, 50, 50, 50])
        store.restart(5)
        store.rest()
        #expect(store.nodes[5].epoch == 6 && store.nodes[5].state.table.count == 0)
    }

    @Test("a dead member is removed although a join waits for it, also if all nodes restart during the merged move")
    func oldMember() throws {
        var store = try InstantStore("transfer-kbps=1")
        store.fill(keys: 50)
        store.down = [2]
        store.ask(.order(.join(NodeID(5))))
        store.ask(.order(.leave(NodeID(2))))
        store.rest(for: .seconds(2))
        try #require(store.nodes[0].state.layout.moving == 2)
        for node in [0, 1, 3, 4, 5] { store.restart(node) }
        store.rest()
        #expect(facts(store) == ["1,3,4,5", "0", "0", ""])
        #expect([1, 3, 4, 5].reduce(0) { $0 + store.nodes[$1].state.table.count } == 150)
    }

    @Test("a joiner that is only slow finishes its join before it leaves")
    func slowJoiner() throws {
        var store = try InstantStore("transfer-kbps=1")
        store.fill(keys: 100)
        store.ask(.order(.join(NodeID(5))))
        store.ask(.order(.leave(NodeID(5))))
        store.rest()
        #expect(store.count("movesTimed") == 2 && store.count("moveMicroseconds") > 2_000_000)
    }

    @Test("a layout is stored as before unless changes were merged, and an impossible one is refused")
    func coding() throws {
        let changes = [MemberChange(node: NodeID(5), kind: .join), MemberChange(node: NodeID(1), kind: .leave)]
        var released = ByteWriter()
        released.write(UInt32(2), NodeID(5), true)
        released.write(NodeID(1), false, true)
        #expect(Layout(changes: changes, moving: 1).encoded() == released.bytes())
        #expect(try Layout(decoding: Layout(changes: changes, moving: 2).encoded()).moving == 2)
        #expect(throws: WireError.self) { try Layout(decoding: Layout(changes: changes, moving: 3).encoded()) }
    }
}
