import Testing

@testable import LoadGeneration

@Suite("Races count for the nodes that answered them")
struct RaceReachTests {
    /// The closures give the node of each of 1,000 writes of the load, and of each payment in 40 races.
    private func reach(load: (Int) -> Int = { _ in 0 }, aborting: Int? = nil, race: (Int) -> Int) -> RaceReach {
        var reach = RaceReach(readingKind: 0)
        for write in 0..<1_000 { reach.noteWriteOfLoad(at: load(write)) }
        for payment in 0..<160 {
            reach.noteTry(at: payment % 4, node: race(payment), isCommitted: race(payment) != aborting)
            if payment % 4 == 3 { reach.endWave(races: [0..<4]) }
        }
        return reach
    }

    @Test("two nodes must share eight races", arguments: [0, 7, 8, 40])
    func crossings(races: Int) {
        let found = reach(race: { $0 < 4 * races ? $0 % 2 : 0 })
        #expect(found.isEnough(followers: [], formerFollowers: []) == (races >= 8))
    }

    @Test("a node that only aborts is no rival")
    func aborts() {
        #expect(!reach(aborting: 1, race: { $0 % 2 }).isEnough(followers: [], formerFollowers: []))
    }

    @Test("one leader is enough, also after it has taken over")
    func leader() {
        #expect(reach(race: { _ in 0 }).isEnough(followers: [1], formerFollowers: []))
        #expect(reach(load: { $0 / 500 }, race: { _ in 1 }).isEnough(followers: [], formerFollowers: [1]))
        #expect(!reach(race: { _ in 0 }).isEnough(followers: [0], formerFollowers: [0]))
    }

    @Test("a node that wrote beside another in the load is no follower")
    func sickNode() {
        #expect(!reach(load: { $0 % 2 }, race: { _ in 0 }).isEnough(followers: [1], formerFollowers: [1]))
    }

    @Test("nodes with accounts of their own send each other the rest")
    func shards() {
        let found = reach(load: { $0 % 2 }, race: { $0 / 4 % 2 })
        #expect(found.isEnough(followers: [0, 1], formerFollowers: [0, 1]))
        #expect(!found.isEnough(followers: [1], formerFollowers: [0, 1]))
    }
}
