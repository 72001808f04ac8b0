import Foundation
import ProtocolKit
import Systems
import Testing
import Tier

@testable import Harness

@Suite("The catalogue's listing", .takingTurns)
struct CatalogueListingTests {
    private func system(_ name: String) throws -> CatalogueListing.System {
        try #require(CatalogueListing(.all).only(name).systems.first)
    }

    @Test("nodes have roles, crash points have meanings, and outcomes have costs of their own")
    func commit() throws {
        let system = try system("2pc")
        #expect(system.roles.map(\.name) == ["coordinator", "participant"])
        #expect(system.roles.first?.nodes == [0])
        #expect(system.roles.map(\.nodes.count).reduce(0, +) == system.defaultNodes)
        #expect(system.crashPoints.contains { $0.name == "votes-in" && !$0.meaning.isEmpty })
        #expect(Set(system.costs.compactMap(\.outcome)) == ["committed", "aborted"])

        let text = CatalogueListing(.all).only("2pc").details
        for fact in ["coordinator: node 0", "votes-in", "aborted", "kill 0 at "] {
            #expect(text.contains(fact), "\(fact)")
        }
    }

    @Test("the listing survives a JSON round trip")
    func json() throws {
        let listing = CatalogueListing(.all)
        let again = try JSONDecoder().decode(CatalogueListing.self, from: JSONEncoder().encode(listing))
        #expect(again.details == listing.details)
    }

    @Test("a fault model is described in words")
    func words() {
        let raft = FaultModel(tolerated: 1, clocks: .steady, replacesNodes: true)
        #expect(raft.tolerated(nodes: 3).contains("the loss of 1 of 3 nodes"))
        #expect(!raft.tolerated(nodes: 3).contains("wrong clocks"))
        #expect(raft.premises == ["clocks run at about the same rate"])
        let ring = FaultModel(tolerated: 0, links: .reliable, delays: .bounded, restarts: false)
        #expect(ring.tolerated(nodes: 3) == ["wrong clocks"])
        #expect(ring.premises.count == 3)
        let weighted = FaultModel(tolerated: 1, largerSets: [[3, 1]])
        #expect(weighted.tolerated(nodes: 4).contains("the loss of nodes 1, 3"))
    }
}
