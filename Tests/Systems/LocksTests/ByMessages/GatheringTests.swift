import Testing
import Workload

@testable import Locks

/// The exchange of incarnation numbers while nodes restart one by one.
@Suite("Start-up handshake of message-passing locks")
struct GatheringTests {
    private struct Cluster {
        private struct Word {
            var from: Int
            var own: UInt64
            var other: UInt64
        }

        var nodes: [Gathering]
        /// The messages on their way to each node, in order.
        private var words: [[Word]]

        init(_ count: Int) {
            nodes = (0..<count).map { Gathering(site: $0, sites: count, start: 0) }
            words = Array(repeating: [], count: count)
        }

        mutating func start(_ site: Int) {
            nodes[site] = Gathering(site: site, sites: nodes.count, start: nodes[site].start + 1)
            for peer in nodes.indices where peer != site { say(site, to: peer) }
        }

        private mutating func say(_ site: Int, to peer: Int) {
            words[peer].append(
                Word(
                    from: site, own: nodes[site].start,
                    other: nodes[site].knownStart(of: peer)))
        }

        /// Delivers the next message for a node, if it is up.
        mutating func deliver(to site: Int) {
            guard !words[site].isEmpty else { return }
            let word = words[site].removeFirst()
            guard nodes[site].start > 0 else { return words[site].insert(word, at: 0) }
            if nodes[site].join(word.from, start: word.own, knows: word.other) { say(site, to: word.from) }
        }

        mutating func rest() {
            while let site = nodes.indices.first(where: { nodes[$0].start > 0 && !words[$0].isEmpty }) {
                deliver(to: site)
            }
        }
    }

    @Test(
        "active nodes agree on each other's current incarnation after any restarts",
        arguments: 0..<200 as Range<UInt64>)
    func consistent(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var cluster = Cluster(3)
        for _ in 0..<60 {
            if random.chance(0.15) { cluster.start(random.below(3)) } else { cluster.deliver(to: random.below(3)) }
            let ready = cluster.nodes.indices.filter { cluster.nodes[$0].isComplete }
            for one in ready {
                for other in ready where other != one {
                    #expect(cluster.nodes[one].knownStart(of: other) == cluster.nodes[other].start)
                }
            }
        }
    }

    @Test("a node that is restarted alone is left out, and all take part again once all were restarted")
    func restarts() {
        var cluster = Cluster(4)
        for site in 0..<4 { cluster.start(site) }
        cluster.rest()
        #expect(cluster.nodes.map(\.isComplete) == [true, true, true, true])
        cluster.start(2)
        cluster.rest()
        #expect(cluster.nodes.map(\.isComplete) == [true, true, false, true])
        for site in [0, 1, 3] {
            cluster.start(site)
            cluster.rest()
        }
        #expect(cluster.nodes.map(\.isComplete) == [true, true, true, true])
    }
}
