import ProtocolKit
import Simulation
import Testing
import Tier

@testable import Consensus

@Suite("State machines with deadlines and notices")
struct LeaseLockTests {
    private typealias Cluster = SteppedCluster<Raft<LeaseLock>>

    /// Three nodes, of which 0 leads.
    private func cluster() -> Cluster {
        let members = (0..<3).map { NodeID($0) }
        var cluster = Cluster(members.map { id in Stepped { Raft(id: id, members: members) } })
        elect(0, in: &cluster)
        return cluster
    }

    private func elect(_ node: Int, in cluster: inout Cluster) {
        for other in cluster.nodes.indices { cluster[other].wait(2 * SteppedServer.election) }
        cluster[node].pass(.timer(RaftTimer.election))
        cluster.settle(0, 1, 2)
        #expect(cluster[node].node.role == .leader)
    }

    private func lock(_ session: UInt64, at node: Int, in cluster: inout Cluster) {
        let token = RequestToken(connection: ConnectionID(session), sequence: 0)
        cluster[node].pass(.request(.content(LeaseLockRequest(SessionID(session))), token))
        cluster.settle(0, 1, 2)
    }

    /// Advances time at an idle leader.
    private func wait(_ milliseconds: UInt64, at node: Int, in cluster: inout Cluster) {
        for _ in 0..<milliseconds / 5 {
            cluster[node].wait(.milliseconds(5))
            cluster[node].pass(.timer(RaftTimer.heartbeat))
            cluster.settle(0, 1, 2)
        }
    }

    private func notices(_ cluster: Cluster) -> [[ConnectionID]] { cluster.nodes.map { $0.notices.map(\.connection) } }

    @Test("a lease expires on time in an idle cluster, and the next waiter is notified by its node")
    func deadline() {
        var cluster = cluster()
        // Time that has passed before a command doesn't shorten its lease.
        cluster[0].wait(.milliseconds(30))
        lock(1, at: 0, in: &cluster)
        cluster[0].wait(.milliseconds(30))
        lock(2, at: 0, in: &cluster)
        #expect(cluster[0].node.replica.machine.holder == SessionID(1))
        wait(5, at: 0, in: &cluster)
        #expect(notices(cluster) == [[], [], []])
        wait(10, at: 0, in: &cluster)
        #expect(cluster.nodes.allSatisfy { $0.node.replica.machine.holder == SessionID(2) })
        #expect(notices(cluster) == [[ConnectionID(2)], [], []])
        wait(50, at: 0, in: &cluster)
        #expect(cluster[0].node.replica.machine.holder == .none)
        let last = cluster[0].node.replica.log.lastIndex
        wait(500, at: 0, in: &cluster)
        #expect(cluster[0].node.replica.log.lastIndex == last, "without a deadline an idle cluster stays silent")
    }

    @Test("a session is notified by the node of its last request, and not after it disconnects")
    func connections() {
        var cluster = cluster()
        for session in 1...4 as ClosedRange<UInt64> { lock(session, at: 0, in: &cluster) }
        elect(1, in: &cluster)
        lock(3, at: 1, in: &cluster)
        cluster[0].pass(.clientGone(ConnectionID(4)))
        wait(200, at: 1, in: &cluster)
        #expect(notices(cluster) == [[ConnectionID(2)], [ConnectionID(3)], []])
    }

    @Test("every user gets its turn under all faults, by time alone", .slow)
    func survives() throws {
        var options = SimulationOptions.chaos(for: LeaseLockSystem.self)
        options.operations = 60
        options.operationTimeoutNanoseconds = .seconds(2)
        let summary = try SimulationCampaign.run(LeaseLockSystem.self, seeds: 1...8, options: options)
        #expect(summary.passed == 8, "\((summary.failures + summary.unknown).map { "\($0.seed) \($0.outcome)" })")
        #expect(summary.answered > 200)
        #expect(summary.coverage.crashes > 0)
    }
}
