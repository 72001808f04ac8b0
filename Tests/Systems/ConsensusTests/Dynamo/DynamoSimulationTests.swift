import ProtocolKit
import Simulation
import Testing

@testable import Consensus

@Suite("Dynamo in the simulator")
struct DynamoSimulationTests {
    @Test("simulations cover hints, read repair, anti-entropy and siblings")
    func coverage() throws {
        var options = SimulationOptions.chaos(for: DynamoSystem.self)
        options.variant = try Variant(parsing: "dynamo[conflicts=version-vectors,n=3,snapshot-bytes=4096]").options
        options.nodes = 5
        let coverage = try SimulationCampaign.run(DynamoSystem.self, seeds: 1...3, options: options).coverage
        for event in [
            ProtocolEvent.hintStored, .hintDelivered, .readRepaired, .replicasCompared, .siblingsKept, .snapshotTaken,
            .recovered,
        ] {
            #expect(coverage[event] > 0, "\(event)")
        }
    }
}
