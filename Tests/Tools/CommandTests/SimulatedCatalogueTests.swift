import Foundation
import Harness
import ProtocolKit
import Simulation
import Systems
import Testing
import Tier

@testable import CoordbenchCommand

/// Simulates every system and every planted fault of the catalogue as `coordbench simulate` does without flags. A new
/// system is tested without a change here.
@Suite("The catalogue, simulated with default flags", .slow, .takingTurns, .serialized, .timeLimit(.minutes(60)))
struct SimulatedCatalogueTests {
    private static let descriptors = SystemCatalogue.all.entries.compactMap(\.cluster).map(\.descriptor)
    /// The number of seeds for each system without a planted fault.
    private static let seeds =
        UInt64(ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"] ?? "") ?? (Tier.isAll ? 2 : 1)

    private static func request(_ arguments: [String]) throws -> SimulateRequest {
        let entry = try SystemCatalogue.all.cluster(named: arguments[0])
        return try SimulateRequest(try SimulateFlags.parse(arguments), Variant(system: arguments[0]), entry)
    }

    @Test("no run is violated, and at most 1 % have no verdict", arguments: descriptors.map(\.name))
    func passes(system: String) async throws {
        let summary = try await onThread {
            let setting = try Self.request([system]).setting
            return try SimulationCampaign.run(setting.system, seeds: 1...Self.seeds, options: setting.options)
        }
        let explanation = (summary.failures + summary.unknown).prefix(3).map { "seed \($0.seed): \($0.outcome)" }
        #expect(summary.failureCount == 0 && summary.unknownCount <= summary.seeds / 100, "\(explanation)")
    }

    @Test("a Raft server that replaces a wiped one owes none of its votes, even if it crashes before its first sync")
    func wipedVoter() async throws {
        let outcome = try await onThread {
            let setting = try Self.request(["raft-lock"]).setting
            var options = setting.options
            options.seed = 342
            return try Simulation(setting.system, options: options).run().outcome
        }
        #expect(outcome == .passed, "\(outcome)")
    }

    @Test(
        "a planted fault is found, and the run that finds it breaks nothing without the fault",
        arguments: Tier.sample(
            24, of: descriptors.flatMap { descriptor in descriptor.mutations.map { [descriptor.name, $0.name] } }))
    func found(names: [String]) async throws {
        let (failure, control) = try await onThread { () -> (SimulationResult?, SimulationOutcome?) in
            let request = try Self.request([names[0], "--mutation", names[1]])
            let system = request.setting.system
            var options = request.setting.options
            let summary = try SimulationCampaign.run(
                system, seeds: request.seeds, options: options, stopsAtFailure: true)
            guard let failure = summary.failures.first else { return (nil, nil) }
            (options.seed, options.mutation) = (failure.seed, nil)
            // An invariant ends its run early, so the run without the fault need not be much longer.
            options.stepLimit = failure.violation == nil ? options.stepLimit : 2 * failure.steps
            return (failure, try Simulation(system, options: options).run().outcome)
        }
        let seed = try #require(failure?.seed, "it survives; declare circumstances that expose it")
        #expect(control?.isViolated == false, "seed \(seed) fails without the fault: \(control as Any)")
    }
}
