import Testing

@testable import LoadGeneration

@Suite("The clients of second tries")
struct RivalClientsTests {
    @Test("the clients of one node can race only if there is no other node")
    func enough() {
        #expect(!RivalClients.canRace([0, 2, 4, 6], nodes: 2))
        #expect(!RivalClients.canRace([0], nodes: 1))
        #expect(RivalClients.canRace([0, 2], nodes: 1))
        #expect(RivalClients.canRace([0, 2], nodes: 3))
    }

    @Test("each race has two clients of one node, and one of another", arguments: 2...7, 1...3)
    func order(nodes: Int, pairs: Int) {
        let clients = Set(0..<2 * nodes * pairs)
        let order = RivalClients.order(of: clients, nodes: nodes)
        #expect(Set(order) == clients && order.count > clients.count)
        for start in order.indices {
            let race = Set((start..<start + 4).map { order[$0 % order.count] })
            let used = Set(race.map { $0 % nodes })
            #expect(used.count > 1)
            // The client that comes twice is its own rival.
            #expect(used.count < race.count || race.count < 4)
        }
    }
}
