import Foundation
import Locks
import ProtocolKit
import Simulation
import Testing
import Tier
import Workload

@testable import LockServices

/// The seeds for each load. `COORDBENCH_SEEDS` overrides their number.
private let seeds = 1...(ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"].flatMap(UInt64.init) ?? 6)

@Suite("Replicated locks, simulated")
struct RaftLockSimulationTests {
    /// A load that exercises particular rules.
    enum Shape: CaseIterable {
        /// Holds well within their leases, with shared locks, non-blocking requests and renewals.
        case ordinary
        /// Every hold outlasts its lease, and messages are slow: users write and release when others hold the lock.
        case overlong

        func options(mutation: String? = nil) throws -> SimulationOptions {
            var options = SimulationOptions.chaos(for: RaftLockSystem.self)
            options.mutation = mutation
            options.operations = 150
            options.workload.keyCount = 2
            options.thinkNanoseconds = .milliseconds(5)
            switch self {
            case .ordinary:
                options.workload.mix = try OperationMix(
                    parsing: "acquire=4,release=6,fenced-write=3,try-acquire=1,acquire-shared=1,renew=2")
                options.workload.holdNanoseconds = .milliseconds(3)
                options.workload.leaseNanoseconds = .milliseconds(200)
            case .overlong:
                options.workload.keyCount = 1
                options.workload.holdNanoseconds = .milliseconds(200)
                options.workload.leaseNanoseconds = .milliseconds(120)
                options.operationTimeoutNanoseconds = .seconds(2)
                options.network.delay = .uniform(.microseconds(100)...(.milliseconds(20)))
                options.variesBySeed = false
                // The shortest sessions end so often that few grants arrive within their leases, which leaves a correct
                // system without evidence.
                let session = mutation == nil ? "400" : "100"
                options.variant = VariantOptions([("snapshot-bytes", "4096"), ("session-ms", session)])
            }
            return options
        }
    }

    @Test("every property holds under faults", .slow, arguments: Shape.allCases)
    func holds(shape: Shape) throws {
        let summary = try SimulationCampaign.run(RaftLockSystem.self, seeds: seeds, options: try shape.options())
        #expect(summary.failureCount == 0, "\(summary.failures.first.map { "seed \($0.seed): \($0.outcome)" } ?? "")")
        #expect(summary.passed >= summary.seeds / 2, "\(summary.unknown.first?.outcome.description ?? "")")
        #expect(summary.coverage.crashes > 0 && summary.answered > 0)
    }

    @Test(
        "each planted fault is detected", .slow,
        arguments: [
            ("counted-tokens", Shape.overlong), ("lease-from-request", .overlong), ("anyone-releases", .overlong),
            ("waits-outlive-sessions", .overlong), ("last-first", .overlong), ("no-fence", .overlong),
        ])
    func mutation(name: String, shape: Shape) throws {
        let summary = try SimulationCampaign.run(
            RaftLockSystem.self, seeds: 1...60, options: try shape.options(mutation: name), stopsAtFailure: true)
        #expect(summary.failureCount > 0, "\(name) survived \(summary.seeds) seeds")
    }

    @Test("measured costs equal the declared costs", .slow)
    func costs() throws {
        let rows = try CostAudit.run(RaftLockSystem.self, nodes: [1, 3, 5])
        #expect(rows.count == 3 * LockService.kinds.count)
        for row in rows { #expect(row.isEqual, "\(row)") }
    }
}
