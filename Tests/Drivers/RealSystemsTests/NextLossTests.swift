import LoadGeneration
import ProtocolKit
import Records
import Testing
import Workload

@testable import RealSystems

@Suite("The choice of the next loss of power", .enabled(if: CallFilter.obstacle == nil))
struct NextLossTests {
    @Test("a write of the load without a sync doesn't end the search for a lost one")
    func unsyncedWrite() throws {
        let workload = WorkloadOptions(mix: try OperationMix(parsing: "put"))
        let power = try PowerSupply(
            PlannedTrial(variant: "any", subject: .cluster, family: .consensus, nodes: 1, workload: workload))
        power.state.update {
            $0.evidence.add(WriteTrail(BlackoutWrites(kinds: ["a write"]), members: 1, after: $0.evidence, seed: 0))
            $0.unsyncedWrites = 1
        }
        #expect(power.nextLoss == .plain)
        power.state.update { $0.plainLosses = 1 }
        #expect(power.nextLoss == .further)
        #expect(power.blindSpot?.contains("no node synced") == true)
    }
}
