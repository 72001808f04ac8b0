import ProtocolKit
import Simulation
import Testing
import Tier

@testable import Consensus

@Suite("Primary-backup in the simulator")
struct PrimaryBackupSimulationTests {
    @Test("the asynchronous form loses acknowledged writes in a failover, which two dozen seeds show", .slow)
    func asynchronousLoses() throws {
        var options = SimulationOptions.chaos(for: PrimaryBackupSystem.self)
        options.variant = VariantOptions([("mode", "async")])
        let summary = try SimulationCampaign.run(PrimaryBackupSystem.self, seeds: 1...24, options: options)
        let outcome = try #require(summary.failures.first).outcome
        #expect(outcome.description.hasPrefix("violated: linearizable"), "\(outcome)")
        #expect(summary.coverage[.conflictTruncated] > 0)
        #expect(summary.failures.allSatisfy { $0.violation == nil && $0.halts.isEmpty }, summary.explanation)
    }

    @Test(
        "the asynchronous form is correct without faults",
        arguments: ["async", "async,reads=lease,snapshot-bytes=4096"])
    func asynchronousWithoutFaults(mode: String) throws {
        var options = SimulationOptions(for: PrimaryBackupSystem.self)
        options.variant = try Variant(parsing: "primary-backup[mode=\(mode)]").options
        let summary = try SimulationCampaign.run(PrimaryBackupSystem.self, seeds: 1...6, options: options)
        #expect(summary.passed == 6, summary.explanation)
    }
}
