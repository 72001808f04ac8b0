import ProtocolKit
import Replication
import Simulation
import Testing

@testable import Consensus

/// Exposes planted faults with hand-written schedules, which the correct protocol passes.
@Suite("Paxos's planted faults")
struct PaxosMutationTests {
    @Test(
        "counting an acceptance from an earlier ballot lets two values be chosen",
        arguments: [nil, PaxosFault.countOtherBallot])
    func countOtherBallot(mutation: PaxosFault?) {
        var cluster = SteppedCluster<PaxosServer>(5, options: PaxosOptions.with { $0.fault = mutation })

        // Ballot 1.0 has "A" accepted by nodes 0 and 1; node 1's answer is on its way.
        cluster[0].request(.put(key: "k", value: "A"))
        cluster.prepare(0, promisedBy: 1, 3)
        cluster.deliver(from: 0, to: 1)
        cluster[1].persist()

        // Ballot 1.2 finds nothing at nodes 3 and 4 and has "B" accepted by node 2 alone.
        cluster[2].request(.put(key: "k", value: "B"))
        cluster.prepare(2, promisedBy: 3, 4)
        cluster[2].outbox.removeAll()

        // Node 3 tells node 0, which proposes "B" in ballot 2.0, accepted by nodes 0 and 2.
        cluster.deliver(from: 0, to: 3)
        cluster.deliver(from: 3, to: 0)
        cluster[0].outbox.removeAll()
        cluster[0].endPause()
        cluster.prepare(0, promisedBy: 2, 3)
        #expect(cluster[0].node.replica.log.ballot(at: LogIndex(1)) == Ballot(2, 0))
        cluster.deliver(from: 0, to: 2)
        cluster[2].persist()
        cluster.deliver(from: 2, to: 0)
        #expect(cluster[0].node.replica.commitIndex == .zero)

        // Node 1's delayed acceptance of ballot 1.0 arrives.
        cluster.deliver(from: 1, to: 0)
        #expect((cluster[0].node.replica.commitIndex == LogIndex(1)) == (mutation != nil))

        // Nodes 1, 3 and 4 know of no later value than "A".
        cluster[0].outbox.removeAll()
        cluster[1].request(.put(key: "k", value: "C"))
        cluster[1].endPause()
        cluster.prepare(1, promisedBy: 3, 4)
        for acceptor in [3, 4] {
            cluster.deliver(from: 1, to: acceptor)
            cluster[acceptor].persist()
            cluster.deliver(from: acceptor, to: 1)
        }
        #expect(cluster[1].node.replica.commitIndex == LogIndex(1))
        var agreement = StateMachineSafety(\PaxosServer.replica)
        let wrong = cluster.check(&agreement, changed: 0) ?? cluster.check(&agreement, changed: 1)
        #expect((wrong != nil) == (mutation != nil))
    }
}

extension SteppedCluster where Node == PaxosServer {
    /// Runs phase 1 with the given acceptors and persists the proposer's own acceptance.
    fileprivate mutating func prepare(_ proposer: Int, promisedBy acceptors: Int...) {
        nodes[proposer].persist()
        for acceptor in acceptors {
            deliver(from: proposer, to: acceptor)
            nodes[acceptor].persist()
            deliver(from: acceptor, to: proposer)
        }
        nodes[proposer].persist()
    }
}
