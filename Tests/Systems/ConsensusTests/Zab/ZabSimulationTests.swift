import ProtocolKit
import Simulation
import Testing

@testable import Consensus

@Suite("Zab in the simulator")
struct ZabSimulationTests {
    @Test("nodes that keep everything in memory only are replaced when they crash")
    func memory() throws {
        var options = SimulationOptions.chaos(for: ZabSystem.self)
        options.durability = .memory
        options.operations = 300
        let seeds = seedRange(2)
        let summary = try SimulationCampaign.run(ZabSystem.self, seeds: seeds, options: options)
        #expect(summary.passed == seeds.count, summary.explanation)
        #expect(summary.coverage.crashes > 0 && summary.coverage[.followerSynchronised] > 0)
    }
}
