import ProtocolKit
import Testing

@testable import Commit

@Suite("Transactional outbox")
struct OutboxTests {
    typealias Cluster = HandCluster<OutboxSystem>

    @Test("the client is answered before the payee has the money, and a crash of the sender doesn't lose it")
    func crash() throws {
        for mutation in [nil, "forget-message"] {
            let cluster = try Cluster(mutation: mutation)
            let transfer = cluster.ask(.transfer(id: 1, from: 0, to: 1, amount: 10))
            _ = cluster.deliver()
            // The answer for the client is on its way, and the message for the payee's participant.
            #expect(cluster.messages.count == 2)
            _ = cluster.deliver()
            #expect(cluster.answers[transfer] == .result(.committed))
            cluster.restart(1)
            #expect(cluster.balances?[0] == 990)
            #expect(cluster.balances?[1] == (mutation == nil ? 1_010 : 1_000))
        }
    }

    @Test("a duplicate message is executed once")
    func duplicate() throws {
        for mutation in [nil, "consume-twice"] {
            let cluster = try Cluster(mutation: mutation)
            cluster.ask(.transfer(id: 1, from: 0, to: 1, amount: 10))
            _ = cluster.deliver()
            let message = try #require(cluster.messages.last)
            cluster.send(message)
            #expect(cluster.balances?[1] == (mutation == nil ? 1_010 : 1_020))
        }
    }

    @Test("delivery times and duplicates are counted")
    func lag() throws {
        let cluster = try Cluster()
        let before = cluster.counts[.duplicateIgnored, default: 0]
        cluster.ask(.transfer(id: 1, from: 0, to: 1, amount: 10))
        _ = cluster.deliver()
        let message = try #require(cluster.messages.last)
        cluster.send(message)
        cluster.wait(milliseconds: 100)
        while cluster.deliver() {}
        #expect(cluster.counts[.messageDelivered] == 1)
        #expect(cluster.counts[.deliveryMicroseconds] == 100_000)
        #expect(cluster.counts[.duplicateIgnored] == before + 1)
    }

    @Test("a message that is refused is parked at its sender, and sent again by hand")
    func parked() throws {
        let cluster = try Cluster()
        #expect(cluster.answer(to: .transfer(id: 1, from: 0, to: 13, amount: 10)) == .result(.committed))
        #expect(cluster.balances == nil)
        let parked = cluster.answer(to: .parked, at: 1)?.values ?? []
        try #require(parked.count == 1)
        #expect(cluster.answer(to: .open(first: 13, count: 1, balance: 0)) == .result(.committed))
        #expect(cluster.answer(to: .retry(number: UInt64(bitPattern: parked[0])), at: 1) == .result(.committed))
        #expect(cluster.answer(to: .balances(first: 13, count: 1)) == .result(.values([10])))
        #expect(cluster.balances?[0] == 990)
    }
}
