import Foundation
import Locks
import ProtocolKit
import Simulation
import Testing
import Tier

@testable import LockServices
@testable import Redlock

/// A load that exercises particular rules.
enum RedlockShape: CaseIterable {
    /// Holds well within their leases.
    case ordinary
    /// Every hold outlasts its lease, and messages may come late.
    case overlong
    /// Clients split the servers among themselves, under leases that outlast the run. Nothing fails.
    case splitting

    func options<System: RedisLocks>(for system: System.Type, mutation: String? = nil) -> SimulationOptions {
        var options = SimulationOptions.chaos(for: system)
        options.mutation = mutation
        options.operations = 60
        options.workload.keyCount = 2
        options.thinkNanoseconds = .milliseconds(5)
        switch self {
        case .ordinary:
            options.workload.holdNanoseconds = .milliseconds(3)
            options.workload.leaseNanoseconds = .milliseconds(200)
        case .overlong:
            options.workload.keyCount = 1
            options.workload.holdNanoseconds = .milliseconds(90)
            options.workload.leaseNanoseconds = .milliseconds(60)
            options.network.delay = .uniform(.microseconds(100)...(.milliseconds(15)))
            options.variesBySeed = false
            options.variant = VariantOptions([("restart", "log"), ("longest-lease", "1000")])
        case .splitting:
            options.workload.keyCount = 1
            options.workload.holdNanoseconds = .milliseconds(1)
            options.workload.leaseNanoseconds = .seconds(20)
            options.operations = 40
            options.livenessLimitNanoseconds = .seconds(5)
            options.variesBySeed = false
            options.faults = .none
        }
        return options
    }
}

@Suite("Redis's locks, simulated")
struct RedlockSimulationTests {
    /// The seeds for each load. `COORDBENCH_SEEDS` overrides their number.
    static let seeds = 1...(ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"].flatMap(UInt64.init) ?? 5)

    private func keeps<System: RedisLocks>(_ system: System.Type, _ shape: RedlockShape) throws {
        let summary = try SimulationCampaign.run(
            system, seeds: Self.seeds, options: shape.options(for: system), workers: 2)
        #expect(summary.failureCount == 0, "\(summary.failures.first.map { "seed \($0.seed): \($0.outcome)" } ?? "")")
        #expect(summary.passed >= summary.seeds * 3 / 4, "\(summary.unknown.first?.outcome.description ?? "")")
        #expect(summary.coverage[.lockGranted] > 0)
        if shape != .splitting { #expect(summary.coverage.crashes > 0 && summary.coverage.clientsPaused > 0) }
    }

    @Test("Redlock keeps its promise under faults", .slow, arguments: RedlockShape.allCases)
    func redlock(shape: RedlockShape) throws { try keeps(RedlockSystem.self, shape) }

    @Test("the lock on one server keeps its promise under faults", .slow, arguments: RedlockShape.allCases)
    func redisLock(shape: RedlockShape) throws { try keeps(RedisLockSystem.self, shape) }

    private func notices<System: RedisLocks>(_ system: System.Type, _ mutation: String, _ shape: RedlockShape) throws {
        let summary = try SimulationCampaign.run(
            system, seeds: 1...40, options: shape.options(for: system, mutation: mutation), workers: 2,
            stopsAtFailure: true)
        #expect(summary.failureCount > 0, "\(mutation) survived \(summary.seeds) seeds")
    }

    @Test(
        "each fault planted in Redlock is detected", .slow,
        arguments: [
            ("delete-unchecked", RedlockShape.overlong), ("full-validity", .overlong), ("half-quorum", .ordinary),
            ("no-release", .splitting),
        ])
    func plantedInRedlock(mutation: String, shape: RedlockShape) throws {
        try notices(RedlockSystem.self, mutation, shape)
    }

    @Test("each fault planted in the single-server lock is detected", arguments: ["delete-unchecked", "full-validity"])
    func plantedInRedisLock(mutation: String) throws { try notices(RedisLockSystem.self, mutation, .overlong) }

    @Test("every planted fault has a test")
    func allPlanted() {
        #expect(RedlockSystem.descriptor.mutations.count == 4)
        #expect(RedisLockSystem.descriptor.mutations.count == 2)
    }

    @Test("measured costs equal the declared costs", .slow, arguments: ["delay", "log"])
    func costs(restart: String) throws {
        let variant = VariantOptions([("restart", restart)])
        var rows = try CostAudit.run(RedlockSystem.self, variant: variant, nodes: [3, 5, 7])
        rows += try CostAudit.run(RedisLockSystem.self, variant: variant, nodes: [1])
        #expect(rows.count == 8)
        for row in rows { #expect(row.isEqual, "\(row)") }
    }
}

/// The failures of "How to do distributed locking" (Kleppmann 2016). Client 0 reaches servers 0 to 2 and holds the lock
/// there. Client 1 reaches servers 3 and 4, then server 2 too.
@Suite("Redlock's known failures")
struct RedlockFailureTests {
    private static let clockJump = "clock jump 2 6s"
    private static let restart = "kill 2; @501ms restart 2"

    private func verdict(_ fault: String, _ restart: String, seed: UInt64) throws -> SimulationResult {
        var options = SimulationOptions(for: RedlockSystem.self, seed: seed)
        options.variant = VariantOptions([("restart", restart), ("longest-lease", "5000")])
        options.clients = 2
        options.usersPerClient = 1
        options.operations = 4
        options.thinkNanoseconds = .milliseconds(1)
        options.operationTimeoutNanoseconds = .seconds(10)
        options.workload.keyCount = 1
        options.workload.leaseNanoseconds = .seconds(5)
        options.workload.holdNanoseconds = .seconds(2)
        options.faults = .script(
            try FaultScript.read(
                "@0s partition 3,4,c1|rest; @500ms \(fault); @502ms partition 2,3,4,c1|rest; @1500ms heal"))
        return try Simulation(RedlockSystem.self, options: options).run()
    }

    @Test("a clock that jumps on one server, or a server that forgets, gives the lock to two clients")
    func breaks() throws {
        for (fault, restart) in [(Self.clockJump, "delay"), (Self.restart, "forget")] {
            let result = try verdict(fault, restart, seed: 1)
            #expect(result.brokenProperty == "mutual-exclusion", "\(fault), \(restart): \(result.outcome)")
        }
    }

    @Test("a delayed restart or a synced log preserves mutual exclusion", arguments: ["delay", "log"])
    func keeps(restart: String) throws {
        let result = try verdict(Self.restart, restart, seed: 1)
        #expect(result.outcome == .passed)
        #expect(result.coverage.restarts == 1)
    }
}
