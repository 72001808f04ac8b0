import ByteCoding
import KeyValue
import ProtocolKit
import Testing
import Tier

@testable import Routing

@Suite("The sharded store")
struct ShardedStoreTests {
    @Test(
        "a change moves exactly the copies that differ, at the transfer rate, and the old ones are dropped", .slow,
        arguments: ["modulo", "ring", "jump", "maglev", "slots", "anchor"],
        [OperatorOrder.join(NodeID(5)), .leave(NodeID(4))])
    func moves(placement: String, order: OperatorOrder) throws {
        var store = try InstantStore("placement=\(placement),transfer-kbps=10")
        store.fill(keys: 300)
        let before = store.copies
        #expect(store.ask(.order(order)) == .done)
        store.rest()
        let gained = store.copies.subtracting(before).count
        #expect(store.copies.count == 900 && gained > 0 && store.nodes.allSatisfy { $0.epoch == 2 })
        let bytes = 100 * gained
        #expect([store.count("movedBytes"), store.count("dueBytes")] == [bytes, bytes])
        let members = order == .join(NodeID(5)) ? 5 : 4
        #expect(store.count("leastBytes") == 90_000 / members)
        let ratio = Double(store.count("moveMicroseconds")) / Double(store.count("impliedMicroseconds"))
        #expect(ratio > 0.95 && ratio < 1.05)
    }

    @Test("a change during a change waits its turn, and impossible ones are refused")
    func queue() throws {
        var store = try InstantStore("transfer-kbps=1")
        store.fill(keys: 50)
        let orders: [(OperatorOrder, String?)] = [
            (.join(NodeID(5)), nil), (.join(NodeID(5)), "node 5 is a member already"), (.leave(NodeID(1)), nil),
            (.leave(NodeID(1)), "node 1 isn't a member"), (.leave(NodeID(2)), nil),
            (.leave(NodeID(3)), "at least 3 members must remain"),
            (.join(NodeID(0)), "node 0 is the authority, which is never a member"),
            (.join(NodeID(6)), "there is no node 6; there are 6, from 0"),
        ]
        for (order, reason) in orders {
            #expect(store.ask(.order(order)) == reason.map { .refused(.rejected($0)) } ?? .done)
        }
        #expect(store.ask(.order(.join(NodeID(1))), at: 3)?.refusal != nil && store.nodes[0].epoch == 1)
        store.rest()
        #expect(store.nodes.map(\.state.table.count) == [0, 0, 0, 50, 50, 50] && store.nodes[0].epoch == 6)
    }

    @Test("a key whose source is silent is fetched from the next, and each key is asked of one source at a time")
    func silentSource() {
        var (copier, state) = (
            Copier(
                sources: [NodeID(1), NodeID(2)], bytesPerSecond: 1 << 30, retryNanoseconds: .milliseconds(100), at: 0),
            ShardState()
        )
        let item = Item(key: Bytes("k"), version: Version(sequence: 1, writer: 1), value: Bytes("v"))
        for (node, _) in copier.listings(at: 0) {
            let offer = Offer(key: item.key, version: item.version, valueBytes: 1)
            copier.take([offer], of: node, incarnation: 1, from: 0, isLast: true, at: 0)
        }
        var asked: [NodeID] = []
        for now in [0, 50, 100].map(UInt64.milliseconds) {
            copier.review(state, at: now)
            while let (node, _) = copier.fetch(state, at: now) { asked.append(node) }
        }
        #expect(asked == [NodeID(1), NodeID(2)] && copier.unfinished == 2)
        state.set(item)
        copier.review(state, at: .milliseconds(101))
        #expect(copier.unfinished == 0 && copier.nextTime == nil)
    }

    @Test("on a link that is a tenth as fast as the transfer rate, almost nothing is fetched twice")
    func slowLink() {
        var (copier, state) = (
            Copier(sources: [NodeID(1)], bytesPerSecond: 2_000_000, retryNanoseconds: .milliseconds(100), at: 0),
            ShardState()
        )
        let (version, value) = (Version(sequence: 1, writer: 1), Bytes(Array(repeating: 0, count: 20_000)))
        let offers = (0..<200).map { Offer(key: Bytes("\($0)"), version: version, valueBytes: 20_000) }
        _ = copier.listings(at: 0)
        copier.take(offers, of: NodeID(1), incarnation: 1, from: 0, isLast: true, at: 0)
        var (link, fetched) = ([Bytes](), 0)
        for millisecond in UInt64(1)..<60_000 where copier.unfinished > 0 {
            let now = UInt64.milliseconds(millisecond)
            if millisecond % 110 == 0, !link.isEmpty {
                let item = Item(key: link.removeFirst(), version: version, value: value)
                copier.note([item], from: NodeID(1), state, at: now)
                state.set(item)
            }
            copier.review(state, at: now)
            while let (_, keys) = copier.fetch(state, at: now) { (link, fetched) = (link + keys, fetched + keys.count) }
        }
        #expect(copier.unfinished == 0 && fetched <= 210)
    }

    @Test("jump lets only the last member leave")
    func lastOnly() throws {
        var store = try InstantStore("placement=jump")
        #expect(store.ask(.order(.leave(NodeID(2))))?.refusal != nil && store.ask(.order(.leave(NodeID(4)))) == .done)
    }
}
