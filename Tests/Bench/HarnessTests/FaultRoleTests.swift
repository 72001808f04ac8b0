import ProtocolKit
import Simulation
import Systems
import Testing
import Tier

@testable import Harness
@testable import InputFiles
@testable import Records

@Suite("Faults that name a role", .takingTurns)
struct FaultRoleTests {
    private func roles(of system: String) throws -> ClusterRoles {
        let entry = try #require(try SystemCatalogue.all.entry(named: system).cluster)
        return ClusterRoles(of: try entry.make(), nodes: entry.descriptor.defaultNodes)
    }

    @Test(
        "a role stands for a node that has it",
        arguments: [
            ("2pc", "kill coordinator at decided", "kill 0 at decided", "coordinator"),
            ("2pc", "pause participant", "pause 1", "participant"), ("2pc", "kill 2", "kill 2", "participant"),
            ("2pc", "partition coordinator,c1|rest", "partition 0,c1|rest", "coordinator"),
            ("paxos-commit", "kill participant", "kill 3", "participant"),
            ("paxos-commit", "kill acceptor", "kill 1", "acceptor"),
            ("paxos-commit", "kill 0", "kill 0", "coordinator"), ("raft", "kill leader", "kill 1", "leader"),
            ("raft", "partition follower,follower|rest", "partition 0,2|rest", "follower"),
            ("raft", "kill 1", "kill 1", "leader"), ("multi-paxos", "kill acceptor", "kill 0", "acceptor"),
        ])
    func resolved(system: String, text: String, fault: String, role: String) throws {
        let resolved = try FaultResolver(try roles(of: system), firstLeader: nil).resolve(text, leader: NodeID(1))
        #expect("\(resolved.fault)" == fault && resolved.role == role)
    }

    @Test("the leader is that of the fault's time, and a restart takes the node that was killed in that role")
    func succession() throws {
        var resolver = FaultResolver(try roles(of: "raft"), firstLeader: NodeID(0))
        var faults: [String] = []
        for (text, leader) in [("kill leader", 0), ("pause leader", 2), ("restart leader", 1), ("resume leader", 1)] {
            let resolved = try resolver.resolve(text, leader: NodeID(UInt32(leader)))
            resolver.note(resolved)
            faults.append("\(resolved.fault)")
        }
        #expect(faults == ["kill 0", "pause 2", "restart 0", "resume 2"])
        #expect(throws: FaultTextError.self) { try resolver.resolve("kill follower", leader: nil) }
    }

    @Test("of two nodes that claim to lead, the one that others follow is the leader")
    func deposed() {
        let statuses = [(true, 0), (true, 1), (false, 1)].map {
            NodeStatus(role: "", isLeader: $0, leader: NodeID(UInt32($1)))
        }
        #expect(ClusterRoles.leader(among: statuses) == NodeID(1))
    }

    @Test(
        "a plan refuses a role that the system lacks, or that no node has then",
        arguments: [
            ("raft", "1s kill coordinator", "it has no coordinator; write a node's number or one of leader, follower"),
            ("2pc", "1s kill follower", "one of coordinator, participant"),
            ("dynamo", "1s pause follower", "it has no follower"),
            ("2pc", "1s restart participant", "finds no participant that is down"),
        ])
    func refused(system: String, fault: String, hint: String) throws {
        let scenario = try Scenario(flags: [(.systems, [system]), (.faults, [fault])])
        let error = #expect(throws: ScenarioError.self) { try Plan([scenario], catalogue: .all) }
        #expect("\(error.map { "\($0)" } ?? "")".contains(hint))
    }

    @Test("a simulation kills the node that leads at each fault's time", .slow)
    func simulated() throws {
        let system = try #require(try SystemCatalogue.all.entry(named: "raft").cluster).simulated
        for seed in 1...5 as ClosedRange<UInt64> {
            var options = SimulationOptions(for: system, seed: seed)
            options.nodes = 5
            options.operations = 2_000
            options.faults = .script(try FaultScript.read("@0s kill leader; @1ms kill leader; @2ms restart leader"))
            let faults = try Simulation(system, options: options).run().faults.map(\.fault)
            try #require(faults.count == 3, "\(faults)")
            #expect(faults[0].nodes != faults[1].nodes && faults[2] == .restart(faults[1].nodes[0]))
        }
    }
}
