import ProtocolKit
import Simulation
import Testing
import Tier

@testable import Consensus

/// Clients that send reads and writes of a key on one connection without waiting see them done in that order.
@Suite("The order of a connection, in the simulator")
struct PipelineSimulationTests {
    private typealias Simulate =
        @Sendable (
            _ variant: String, _ mutation: String?, _ seeds: ClosedRange<UInt64>, _ isFaulty: Bool
        ) throws -> SimulationCampaign.Summary

    private static func simulate<System: ClusterSystem>(_ system: System.Type) -> Simulate {
        { variant, mutation, seeds, isFaulty in
            typealias Bursts = BurstSystem<System>
            var options = isFaulty ? SimulationOptions.chaos(for: Bursts.self) : SimulationOptions(for: Bursts.self)
            options.variant = try Variant(parsing: variant).options
            options.mutation = mutation
            options.usersPerClient = 3
            options.operations = 300
            options.thinkNanoseconds = .milliseconds(4)
            return try SimulationCampaign.run(
                Bursts.self, seeds: seeds, options: options, stopsAtFailure: mutation != nil)
        }
    }

    private static let systems: [String: Simulate] = [
        "unreplicated": simulate(UnreplicatedSystem.self), "raft": simulate(RaftSystem.self),
        "primary-backup": simulate(PrimaryBackupSystem.self), "multi-paxos": simulate(MultiPaxosSystem.self),
        "paxos": simulate(PaxosSystem.self), "zab": simulate(ZabSystem.self), "abd": simulate(ABDSystem.self),
        "voting": simulate(VotingSystem.self), "dynamo": simulate(DynamoSystem.self),
    ]

    private func run(
        _ variant: String, mutation: String? = nil, seeds: ClosedRange<UInt64>, isFaulty: Bool = true
    ) throws -> SimulationCampaign.Summary {
        let simulate = try #require(Self.systems[Variant(parsing: variant).system])
        return try simulate(variant, mutation, seeds, isFaulty)
    }

    @Test(
        "a connection's order is kept under all faults", .slow,
        arguments: Tier.sample(
            6,
            of: [
                "unreplicated", "raft", "raft[reads=log]", "raft[reads=lease]", "raft[batch=1,pipeline=1]",
                "primary-backup", "primary-backup[reads=lease]", "multi-paxos", "multi-paxos[reads=read-index]",
                "multi-paxos[reads=lease]", "paxos", "zab", "zab[reads=sync]", "zab[serves=followers]", "abd",
                "abd[reads=one-phase]", "voting", "voting[write-back=on]",
            ]))
    func survives(variant: String) throws {
        let summary = try run(variant, seeds: 1...4)
        #expect(summary.passed == 4, summary.explanation)
        #expect(summary.answered > 40, "too few bursts were answered to show anything")
    }

    /// An asynchronous primary loses writes on failover, and Dynamo's quorums needn't intersect while nodes are down.
    @Test(
        "a connection's order is kept in fault-free runs of systems that may lose writes", .slow,
        arguments: [
            "primary-backup[mode=async]", "primary-backup[mode=async,reads=lease]", "dynamo", "dynamo[r=1,w=3]",
            "dynamo[conflicts=version-vectors]", "dynamo[n=2]",
        ])
    func undisturbed(variant: String) throws {
        let summary = try run(variant, seeds: 1...4, isFaulty: false)
        #expect(summary.passed == 4, summary.explanation)
    }

    @Test(
        "a connection's order is reported as violated if reads don't wait for earlier writes", .slow,
        arguments: [
            "raft", "raft[reads=lease]", "primary-backup", "multi-paxos[reads=read-index]", "zab", "abd", "voting",
        ])
    func planted(variant: String) throws {
        let summary = try run(variant, mutation: "read-overtakes-write", seeds: 1...4, isFaulty: false)
        #expect(summary.failures.first?.brokenProperty == "order")
    }
}
