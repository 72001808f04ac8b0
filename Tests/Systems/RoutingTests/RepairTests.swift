import ByteCoding
import KeyValue
import ProtocolKit
import Testing

@testable import Routing

@Suite("A node of the sharded store that has lost its data")
struct RepairTests {
    private let key = Bytes("k")

    @Test("it gets all its keys back, and keeps them over a restart", arguments: ["ring", "jump"], [2, 5])
    func repaired(placement: String, node: Int) throws {
        var store = try InstantStore("placement=\(placement)")
        store.fill(keys: 100)
        let before = store.copies
        store.restart(node, losingData: true)
        store.rest()
        store.restart(node)
        #expect(store.copies == before && store.nodes.allSatisfy { $0.epoch == 2 })
        #expect(store.count("changeAccepted") == 0 && store.count("leastBytes") == 0)
    }

    @Test("it is in no majority with a replica that has missed a write, until it has copied that write")
    func noStaleRead() throws {
        var store = try InstantStore("spares=2")
        store.down = [3]
        #expect(store.ask(.service(KeyValueRequest(.put(key: key, value: "new")))) == .done)
        store.down = [1]
        store.restart(2, losingData: true)
        store.rest(for: .seconds(5))
        #expect(store.ask(.service(KeyValueRequest(.get(key: key))), at: 2) == nil && store.nodes[0].epoch == 1)
        store.restart(1)
        store.rest()
        store.down = [1]
        #expect(store.ask(.service(KeyValueRequest(.get(key: key))), at: 2) == .value("new"))
    }

    @Test("a joiner that loses its data during the join begins again")
    func joiner() throws {
        var store = try InstantStore("transfer-kbps=1")
        store.fill(keys: 50)
        store.ask(.order(.join(NodeID(5))))
        store.rest(for: .milliseconds(500))
        store.restart(5, losingData: true)
        store.rest()
        #expect(store.copies.count == 150 && store.nodes[5].status.role == "member" && store.nodes[5].epoch == 4)
    }

    @Test("without the authority's log the other nodes serve, and orders are refused with the reason")
    func authority() throws {
        var store = try InstantStore("spares=1")
        store.ask(.service(KeyValueRequest(.put(key: key, value: "v"))))
        store.restart(0, losingData: true)
        #expect(store.ask(.service(KeyValueRequest(.get(key: key))), at: 1) == .value("v"))
        #expect("\(store.ask(.order(.join(NodeID(5)))) as Any)".contains("the authority has lost its log"))
    }

    @Test("a node that loses its data twice is repaired twice, although its incarnation is the same")
    func twice() throws {
        var store = try InstantStore("spares=2")
        store.restart(1, losingData: true)
        store.rest()
        store.down = [3]
        #expect(store.ask(.service(KeyValueRequest(.put(key: key, value: "new")))) == .done)
        store.restart(3)
        store.restart(1, losingData: true)
        store.rest()
        store.down = [2]
        #expect(store.ask(.service(KeyValueRequest(.get(key: key))), at: 1) == .value("new"))
    }
}
