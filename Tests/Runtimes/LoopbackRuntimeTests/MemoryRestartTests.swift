import Consensus
import ProtocolKit
import RESP
import Testing
import Tier

@testable import LoopbackRuntime

/// A node that keeps everything in memory has forgotten its promises when it starts again, and must be told so: it
/// could vote twice in a term otherwise.
@Suite("A node restarted in memory", .takingTurns, .timeLimit(.minutes(20)), .serialized)
struct MemoryRestartTests {
    private static let configuration = NodeConfiguration.inMemory(nodes: 3, cluster: 31)

    @Test("raft readmits a restarted node as a voter through a membership change")
    func raft() async throws {
        let system = try RaftSystem(options: VariantOptions())
        let (isAdmitted, answer) = try await onCluster(of: system, Self.configuration) { cluster in
            _ = try cluster.askLeader(["SET", "k", "v"])
            let leader = Int(try cluster.waitUntilReady().rawValue)
            let (restarted, other) = ((leader + 1) % 3, (leader + 2) % 3)
            func configuration() throws -> Int {
                let facts = try cluster.info(of: leader)
                return facts["outgoing_voters"] == "" ? facts["configuration_index"].flatMap { Int($0) } ?? 0 : 0
            }
            let before = try configuration()
            try cluster.kill(restarted)
            try cluster.restart(restarted)
            // The new disk is admitted, and the configuration that does it is in force.
            let isAdmitted = try becomesTrue { try configuration() > before }
            try cluster.kill(other)
            return (isAdmitted, try cluster.askLeader(["APPEND", "k", "w"], down: [other]))
        }
        #expect(isAdmitted)
        #expect(answer == .integer(2))
    }

    @Test("a restarted node replicates but never votes in systems that can't readmit it")
    func neverVotes() async throws {
        let paxos = try await roleAfterRestart(try MultiPaxosSystem(options: VariantOptions()))
        #expect(paxos == "learner")
        let backup = try await roleAfterRestart(try PrimaryBackupSystem(options: VariantOptions()))
        #expect(backup == "replacement")
    }

    private func roleAfterRestart<System: ClusterSystem>(_ system: System) async throws -> String? {
        try await onCluster(of: system, Self.configuration) { cluster in
            let restarted = (Int(try cluster.waitUntilReady().rawValue) + 1) % 3
            try cluster.kill(restarted)
            try cluster.restart(restarted)
            _ = try cluster.askLeader(["SET", "k", "v"])
            return try cluster.info(of: restarted)["role"]
        }
    }

    @Test("a single-node cluster starts afresh")
    func alone() async throws {
        let system = try RaftSystem(options: VariantOptions())
        let answers = try await onCluster(of: system, .inMemory(nodes: 1, cluster: 31)) { cluster in
            var answers = [try cluster.askLeader(["SET", "k", "v"])]
            try cluster.kill(0)
            try cluster.restart(0)
            answers.append(try cluster.askLeader(["SET", "k", "w"]))
            return answers
        }
        #expect(answers == [.ok, .ok])
    }

    @Test("the other replicated systems keep serving when their leader restarts")
    func others() async throws {
        try await serves(try ZabSystem(options: VariantOptions()))
        try await serves(try ABDSystem(options: VariantOptions()))
        try await serves(try VotingSystem(options: VariantOptions()))
        try await serves(try DynamoSystem(options: VariantOptions()))
        try await serves(try PaxosSystem(options: VariantOptions()))
    }

    private func serves<System: ClusterSystem>(_ system: System) async throws {
        let answers = try await onCluster(of: system, Self.configuration) { cluster in
            var answers = [try cluster.askLeader(["SET", "k", "v"])]
            let leader = Int(try cluster.waitUntilReady().rawValue)
            try cluster.kill(leader)
            answers.append(try cluster.askLeader(["SET", "k", "w"], down: [leader]))
            try cluster.restart(leader)
            answers.append(try cluster.askLeader(["GET", "k"]))
            return answers
        }
        #expect(answers == [.ok, .ok, .bulk("w")], "\(System.descriptor.name)")
    }
}
