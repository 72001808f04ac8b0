import ProtocolKit
import Replication
import Simulation
import Testing

@testable import Consensus

/// Exposes planted faults with hand-written schedules, which the correct protocol passes.
@Suite("Multi-Paxos's planted faults")
struct MultiPaxosMutationTests {
    private func options(_ mutation: MultiPaxosMutation?) -> MultiPaxosOptions { .with { $0.mutation = mutation } }

    @Test(
        "counting an acceptance from an earlier ballot lets two values be chosen",
        arguments: [nil, MultiPaxosMutation.countOtherBallot])
    func countOtherBallot(mutation: MultiPaxosMutation?) {
        var cluster = SteppedCluster(multiPaxos: 5, options: options(mutation))

        // Ballot 1.0 has "A" accepted by nodes 0 and 1; node 1's answer is on its way.
        cluster.elect(0, by: 1, 3)
        cluster.deliver(from: 0, to: 1)
        cluster.deliver(from: 1, to: 0)
        cluster[0].request(.put(key: "k", value: "A"))
        cluster[0].persist()
        cluster.deliver(from: 0, to: 1)
        cluster[1].persist()
        cluster[0].outbox.removeAll()

        // Ballot 1.2 finds nothing at nodes 3 and 4 and has "B" accepted by node 2 alone.
        cluster.elect(2, by: 3, 4)
        cluster[2].request(.put(key: "k", value: "B"))
        cluster[2].persist()
        cluster[2].outbox.removeAll()

        // Both leaders lose their quorum. Node 0 then leads ballot 2.0, in which nodes 0 and 2 accept "B".
        cluster.wait(2 * cluster[0].node.options.electionTimeout)
        for leader in [0, 2] {
            cluster[leader].heartbeat()
            #expect(cluster[leader].node.role == .follower)
        }
        cluster.elect(0, by: 2, 3)
        cluster[0].persist()
        #expect(cluster[0].node.replica.log.ballot(at: LogIndex(1)) == .round(2, of: 0))
        cluster.deliver(from: 0, to: 2)
        cluster.deliver(from: 0, to: 2)
        cluster[2].persist()
        while !cluster[2].outbox.isEmpty { cluster.deliver(from: 2, to: 0) }
        #expect(cluster[0].node.replica.commitIndex == .zero)

        // Node 1's delayed acceptance of ballot 1.0 arrives.
        cluster.deliver(from: 1, to: 0)
        #expect((cluster[0].node.replica.commitIndex == LogIndex(1)) == (mutation != nil))

        // Nodes 1, 3 and 4 know of no later value than "A".
        cluster.lose(0)
        cluster.elect(1, by: 3, 4)
        cluster.settle(1, 3, 4)
        #expect(cluster[1].node.replica.commitIndex == LogIndex(1))
        var agreement = StateMachineSafety(\MultiPaxosServer.replica)
        let wrong = cluster.check(&agreement, changed: 0) ?? cluster.check(&agreement, changed: 1)
        #expect((wrong != nil) == (mutation != nil))
    }

    @Test(
        "a value found in phase 1 can be lost unless it is proposed again",
        arguments: [nil, MultiPaxosMutation.adoptAsDecided])
    func adoptAsDecided(mutation: MultiPaxosMutation?) {
        var cluster = SteppedCluster(multiPaxos: 3, options: options(mutation))
        // "A" is accepted by its leader alone, node 2.
        cluster.elect(2, by: 1)
        cluster[2].request(.put(key: "k", value: "A"))
        cluster[2].persist()
        cluster[2].outbox.removeAll()
        cluster.wait(2 * cluster[2].node.options.electionTimeout)
        cluster[2].heartbeat()

        // Node 1 hears of it, and crashes before it has written it.
        cluster.elect(1, by: 2)
        #expect(cluster[1].node.role == .leader)
        #expect((cluster[1].node.replica.lastApplied == LogIndex(1)) == (mutation != nil))
        var agreement = StateMachineSafety(\MultiPaxosServer.replica)
        #expect(cluster.check(&agreement, changed: 1) == nil)
        cluster.crash(1)

        // Without node 2 another value is decided.
        cluster.elect(0, by: 1)
        #expect(cluster[0].node.role == .candidate, "node 1 keeps its promise")
        cluster.elect(0, by: 1)
        cluster[0].request(.put(key: "k", value: "B"))
        cluster.settle(0, 1)
        #expect(cluster[0].node.replica.commitIndex == LogIndex(1))
        #expect((cluster.check(&agreement, changed: 0) != nil) == (mutation != nil))
    }

    @Test(
        "a gap left by a new leader blocks all later decisions",
        arguments: [
            nil, MultiPaxosMutation.leaveGaps,
        ])
    func leaveGaps(mutation: MultiPaxosMutation?) {
        var cluster = SteppedCluster(multiPaxos: 3, options: options(mutation))
        // Node 2 proposed slots 1 and 2, but only slot 2 reached node 1.
        let old = Ballot.round(1, of: 2)
        cluster[1].receive(.accept(old, .command(2, proposedIn: old)), from: 2)
        cluster[1].persist()
        cluster.lose(1)
        cluster.elect(0, by: 1)
        cluster.elect(0, by: 1)
        #expect(cluster[0].node.role == .leader)
        cluster[0].request(.put(key: "k", value: "new"))
        cluster.runHeartbeats(20, among: [0, 1])
        #expect(cluster[0].node.replica.commitIndex == LogIndex(mutation == nil ? 3 : 0))
    }
}
