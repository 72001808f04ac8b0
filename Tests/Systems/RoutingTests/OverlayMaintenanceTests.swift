import ByteCoding
import KeyValue
import ProtocolKit
import Testing
import Variants

@testable import Routing

@Suite("Joins and repairs of Chord and Kademlia")
struct OverlayMaintenanceTests {
    /// Eight members with 40 keys, and node 8 as a spare.
    private struct Table<Routes: Overlay> {
        var cluster: InstantCluster<HashTableSystem<Routes>>
        let keys = (0..<40).map { Bytes("key-\($0)") }

        init() throws {
            cluster = try InstantCluster("spares=1", nodes: 9)
            for key in keys { cluster.ask(.service(KeyValueRequest(.put(key: key, value: "v")))) }
        }

        var members: [TableNode<Routes>] { cluster.nodes.filter { $0.isMember && !cluster.down.contains($0.id.place) } }
        var directory: Directory { Directory(members.map(\.board.me)) }

        /// The copies that replicas lack, and those that other members hold.
        var misplaced: (missing: Int, surplus: Int) {
            keys.reduce(into: (missing: 0, surplus: 0)) { counts, key in
                let replicas = Set(Routes.replicas(of: key.identifier, copies: 3, in: directory))
                let holders = Set(members.filter { $0.data.position(of: key) != nil }.map(\.board.me))
                counts.missing += replicas.subtracting(holders).count
                counts.surplus += holders.subtracting(replicas).count
            }
        }

        mutating func join() { cluster.ask(.order(.join(NodeID(8))), at: 8) }
    }

    private func isIdealRing(_ table: Table<Chord>) -> Bool {
        let ring = table.directory
        return table.members.allSatisfy { member in
            let own = ring.position(of: member.board.me.id)
            let successors: [Contact] = (1...4).map { ring[ring: own + $0] }
            return member.routes.successors == successors && member.routes.predecessor == ring[ring: own - 1]
        }
    }

    /// The number of members that would name a node in an answer.
    private func knowing(_ node: Int, in table: Table<Kademlia>) -> Int {
        let contact = table.cluster.nodes[node].board.me
        return table.members.count { $0.routes.buckets.nearest(to: contact.id, count: 1).contains(contact) }
    }

    @Test("a joiner of Chord has a whole successor list at once, and enters the other lists by stabilisation")
    func chordJoin() throws {
        var table = try Table<Chord>()
        table.join()
        #expect(table.cluster.nodes[8].routes.successors.count == 4)
        #expect(!isIdealRing(table))
        table.cluster.rest(for: .seconds(6))
        #expect(isIdealRing(table))
    }

    @Test("Chord closes its ring after r − 1 neighbours have failed")
    func chordRepair() throws {
        var table = try Table<Chord>()
        table.cluster.down = Set(table.directory.contacts.prefix(3).map(\.node.place))
        let survivors = table.directory.contacts
        #expect(!isIdealRing(table))
        table.cluster.rest(for: .seconds(8))
        #expect(isIdealRing(table))
        #expect(table.directory.contacts == survivors)
    }

    @Test("a joiner of Kademlia and its k nearest members learn of each other")
    func kademliaJoin() throws {
        var table = try Table<Kademlia>()
        #expect(knowing(8, in: table) == 0)
        table.join()
        #expect(knowing(8, in: table) == 8)
        #expect(table.cluster.nodes[8].routes.contactCount == 8)
    }

    @Test("Kademlia stops naming a silent member until it answers again")
    func kademliaRepair() throws {
        var table = try Table<Kademlia>()
        table.cluster.down = [3]
        table.cluster.rest(for: .seconds(3))
        #expect(knowing(3, in: table) == 0)
        table.cluster.down = []
        table.cluster.rest(for: .seconds(3))
        #expect(knowing(3, in: table) == 7)
    }

    @Test("a joiner gets its keys at once, and the former replicas drop them later")
    func handOver() throws {
        func check<Routes: Overlay>(_: Routes.Type) throws {
            var table = try Table<Routes>()
            table.join()
            #expect(table.misplaced.missing == 0)
            #expect(table.misplaced.surplus > 0)
            table.cluster.rest(for: .seconds(20))
            #expect(table.misplaced.surplus == 0)
        }
        try check(Chord.self)
        try check(Kademlia.self)
    }

    @Test("the keys of a failed member get a new replica when they are republished")
    func republishing() throws {
        func check<Routes: Overlay>(_: Routes.Type) throws {
            var table = try Table<Routes>()
            table.cluster.down = [3]
            table.cluster.rest(for: .seconds(4))
            #expect(table.misplaced.missing > 0)
            table.cluster.rest(for: .seconds(10))
            #expect(table.misplaced.missing == 0)
        }
        try check(Chord.self)
        try check(Kademlia.self)
    }
}
