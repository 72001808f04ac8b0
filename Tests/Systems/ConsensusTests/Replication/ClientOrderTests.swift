import ProtocolKit
import Replication
import Testing

@testable import Consensus

@Suite("The order of a connection's requests")
struct ClientOrderTests {
    private let connection = ConnectionID(7)

    private func take(_ order: inout ClientOrder<String>, behind write: UInt64, of connection: ConnectionID) -> [String]
    {
        var reads: [String] = []
        while let read = order.takeRead(behind: write, of: connection) { reads.append(read) }
        return reads
    }

    @Test("a read is released after its write, even if a later read was queued first")
    func late() {
        var order = ClientOrder<String>()
        order.note(write: 10, of: connection)
        order.note(write: 12, of: connection)
        order.wait("b", for: 12, of: connection)
        order.wait("a", for: 10, of: connection)
        order.wait("c", for: 12, of: connection)
        let early = take(&order, behind: 10, of: connection)
        #expect(early == ["a"])
        let rest = take(&order, behind: 12, of: connection)
        #expect(rest == ["b", "c"])
        #expect(order.count == 0)
    }

    @Test("connections that share a place wait for each other's writes")
    func sharedPlace() {
        var order = ClientOrder<String>()
        let other = ConnectionID(connection.rawValue + ClientOrder<String>.places)
        order.note(write: 3, of: connection)
        #expect(order.lastWrite(of: other) == 3)
        #expect(order.lastWrite(of: ConnectionID(8)) == 0)
        order.wait("a", for: 3, of: other)
        let taken = take(&order, behind: 3, of: connection)
        #expect(taken == ["a"])
    }

    @Test("a connection's operations on a key run one at a time, in order, unless abandoned")
    func keys() {
        var order = KeyOrder<Int>()
        let key = KeyLane(connection: connection, keyHash: 5)
        let other = KeyLane(connection: connection, keyHash: 6)
        // The second has another key.
        let first = [
            order.admit(1, in: key), order.admit(2, in: other), order.admit(3, in: key), order.admit(4, in: key),
        ]
        #expect(first == [true, true, false, false])
        #expect(order.end(key) == 3)
        let late = order.admit(5, in: key)
        #expect(!late)
        #expect(order.end(key) == 4)
        order.abandon(key)
        #expect(order.waitingCount == 0)
        let new = order.admit(6, in: key)
        #expect(new)
        #expect(order.end(other) == nil)
    }
}
