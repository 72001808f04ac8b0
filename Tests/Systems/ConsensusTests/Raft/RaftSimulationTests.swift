import ProtocolKit
import Simulation
import Testing
import Tier

@testable import Consensus

@Suite("Raft in the simulator")
struct RaftSimulationTests {
    @Test("Raft is safe and live under constant membership changes and leadership transfers", .slow)
    func operated() throws {
        var options = SimulationOptions.chaos(for: OperatedRaft.self)
        options.variant = try Variant(parsing: "raft[voters=3,operator-ms=20]").options
        options.nodes = 5
        let seeds = seedRange(6)
        let summary = try SimulationCampaign.run(OperatedRaft.self, seeds: seeds, options: options)
        #expect(summary.passed == seeds.count, summary.explanation)
        #expect(summary.coverage[.membershipChanged] > 0)
    }
}
