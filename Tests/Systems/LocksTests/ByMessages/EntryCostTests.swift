import ProtocolKit
import Testing
import Tier
import Workload

@testable import Locks

/// The costs that the papers state, for every possible previous holder.
@Suite("Costs of message-passing locks")
struct EntryCostTests {
    /// Checks every pair of nodes, both for an uncontended entry and for a hand-over to a waiting node.
    private func check<Algorithm: MutualExclusion>(
        _ sites: Int, _ make: (Int) -> Algorithm, cost: (_ former: Int, _ next: Int) -> EntryCost,
        handOver: (_ former: Int, _ next: Int) -> Int
    ) {
        var bench = EntryBench(sites, make)
        for former in 0..<sites {
            for next in 0..<sites {
                _ = bench.visit(former)
                #expect(bench.visit(next) == cost(former, next), "node \(next) after node \(former) of \(sites)")
                guard former != next else { continue }
                #expect(
                    bench.handOver(from: former, to: next) == handOver(former, next),
                    "from node \(former) of \(sites) to node \(next)")
            }
        }
    }

    @Test("lamport: 3(N − 1) messages and two delays, and one delay per hand-over", arguments: [2, 3, 5])
    func lamport(sites: Int) {
        check(
            sites, { Lamport(site: $0, sites: sites, fault: nil) }, cost: { _, _ in EntryCost(3 * (sites - 1), 2) },
            handOver: { _, _ in 1 })
    }

    @Test("ricart-agrawala: 2(N − 1) messages and two delays, and one delay per hand-over", arguments: [2, 3, 5])
    func ricartAgrawala(sites: Int) {
        check(
            sites, { _ in RicartAgrawala(fault: nil) }, cost: { _, _ in EntryCost(2 * (sites - 1), 2) },
            handOver: { _, _ in 1 })
    }

    @Test(
        "maekawa: 3(K − 1) messages for K = 2√N − 1 and two delays, and two per hand-over",
        arguments: [4, 9])
    func maekawa(sites: Int) {
        let side = Int(Double(sites).squareRoot())
        let quorums = (0..<sites).map { Set(MaekawaSystem.quorum(of: $0, nodes: sites)) }
        check(
            sites, { Maekawa(quorum: MaekawaSystem.quorum(of: $0, nodes: sites), fault: nil) },
            cost: { _, _ in EntryCost(3 * (2 * side - 2), 2) },
            // One delay if the two vote for each other and no other node votes for both, as neighbours in a square of
            // four.
            handOver: { quorums[$0].intersection(quorums[$1]) == [$0, $1] ? 1 : 2 })
    }

    @Test(
        "suzuki-kasami: N messages and two delays, none for the token's holder, and one delay per hand-over",
        arguments: [2, 3, 5])
    func suzukiKasami(sites: Int) {
        check(
            sites, { SuzukiKasami(site: $0, sites: sites, fault: nil) },
            cost: { former, next in former == next ? EntryCost(0, 0) : EntryCost(sites, 2) }, handOver: { _, _ in 1 })
    }

    @Test(
        "token-ring: N messages and delays, none for the token's holder, and the ring distance per hand-over",
        arguments: [2, 3, 5])
    func tokenRing(sites: Int) {
        check(
            sites, { TokenRing(site: $0, fault: nil) },
            cost: { former, next in former == next ? EntryCost(0, 0) : EntryCost(sites, sites) },
            handOver: { former, next in (next - former + sites) % sites })
    }

    @Test(
        "raymond: twice the distance in messages and delays, and the distance per hand-over", arguments: [1, 2, 63])
    func raymond(children: Int) {
        let tree = RaymondTree(children: children)
        check(
            7, { Raymond(site: $0, tree: tree, fault: nil) },
            cost: { EntryCost(2 * tree.distance($0, $1), 2 * tree.distance($0, $1)) },
            handOver: { tree.distance($0, $1) })
    }

    @Test("tree distances match hand-computed examples")
    func distances() {
        // A line, and a root with two children of which the first has two more.
        #expect(RaymondTree(children: 1).distance(0, 6) == 6)
        #expect(RaymondTree(children: 2).distance(3, 4) == 2)
        #expect(RaymondTree(children: 2).distance(4, 2) == 3)
        #expect(RaymondTree(children: 63).distance(5, 6) == 2)
    }

    // MARK: Contention

    /// The messages per entry if `busy` of the nodes request again as soon as they leave.
    private func costUnderContention<Algorithm: MutualExclusion>(
        _ sites: Int, busy: Int, seed: UInt64, _ make: (Int) -> Algorithm
    ) -> Double {
        var bench = EntryBench(sites, make)
        bench.random = SeededGenerator(seed: seed)
        var random = SeededGenerator(seed: seed).split(1)
        for site in 0..<busy { bench.request(site) }
        while bench.entries.count < 400 {
            #expect(bench.inside.count <= 1, "nodes \(bench.inside) are inside at once")
            if let holder = bench.inside.first, random.chance(0.2) || !bench.deliver() {
                bench.release(holder)
                bench.request(holder)
            } else if bench.inside.isEmpty, !bench.deliver() {
                Issue.record("no node is inside, and no message is on its way")
                break
            }
        }
        return Double(bench.messages) / Double(bench.entries.count)
    }

    @Test("the cost stays within its bound under contention", .slow, arguments: Tier.sample(2, of: [UInt64](1...5)))
    func contention(seed: UInt64) {
        for busy in [2, 5, 9] {
            func cost<Algorithm: MutualExclusion>(_ make: (Int) -> Algorithm) -> Double {
                costUnderContention(9, busy: busy, seed: seed, make)
            }
            // The run stops midway: some counted entries have messages still to send, and some counted messages belong
            // to future entries.
            let margin = 0.5
            #expect(abs(cost { Lamport(site: $0, sites: 9, fault: nil) } - 24) < margin)
            #expect(abs(cost { _ in RicartAgrawala(fault: nil) } - 16) < margin)
            #expect(cost { Maekawa(quorum: MaekawaSystem.quorum(of: $0, nodes: 9), fault: nil) } < 6 * 4 + margin)
            #expect(cost { SuzukiKasami(site: $0, sites: 9, fault: nil) } < 9 + margin)
            #expect(cost { TokenRing(site: $0, fault: nil) } < 9 + margin)
            #expect(cost { Raymond(site: $0, tree: RaymondTree(children: 2), fault: nil) } < 2 * 5 + margin)
        }
    }
}
