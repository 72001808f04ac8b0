import Foundation
import Harness
import ProtocolKit
import Records
import Simulation
import Systems
import Testing
import Tier

@testable import CoordbenchCommand

/// Simulates every system of the catalogue far from the machines that its defaults were written for. A new system is
/// tested without a change here.
@Suite("Long links, slow disks and restarts without a log", .slow, .takingTurns, .serialized, .timeLimit(.minutes(60)))
struct SlowSurroundingsTests {
    private static let systems = SystemCatalogue.all.entries.compactMap(\.cluster).map(\.descriptor.name)
    private static let seeds = UInt64(ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"] ?? "") ?? 1
    private static let surroundings =
        RegionMatrix.named.filter { $0 != .lan }.map { ["--region-matrix", $0.name] }
        + [["--delay", "constant 500ms"], ["--with", "sync 200ms..400ms"]]

    private static func simulate(_ arguments: [String], seeds: UInt64 = 1) async throws -> SimulationCampaign.Summary {
        try await onThread {
            let variant = try Variant(parsing: arguments[0])
            let entry = try SystemCatalogue.all.cluster(named: variant.system)
            let setting = try SimulateRequest(try SimulateFlags.parse(arguments), variant, entry).setting
            return try SimulationCampaign.run(setting.system, seeds: 1...seeds, options: setting.options)
        }
    }

    @Test(
        "no system is violated on long links or a slow disk, and at most 2 % have no verdict",
        arguments: Tier.sample(2, of: systems))
    func slow(system: String) async throws {
        for flags in Self.surroundings {
            let summary = try await Self.simulate([system] + flags, seeds: Self.seeds)
            let explanation = (summary.failures + summary.unknown).prefix(3).map { "seed \($0.seed): \($0.outcome)" }
            #expect(summary.failureCount == 0 && summary.unknownCount <= summary.seeds / 50, "\(flags) \(explanation)")
        }
    }

    @Test(
        "a restart breaks a promise only outside the fault model, and the verdict says so",
        arguments: Tier.sample(2, of: systems))
    func restarted(system: String) async throws {
        let entry = try SystemCatalogue.all.cluster(named: system)
        let node = min(1, entry.descriptor.defaultNodes - 1)
        for durability in Durability.allCases {
            let summary = try await Self.simulate([
                system, "--durability", durability.rawValue, "--fault", "@100ms kill \(node); @300ms restart \(node)",
            ])
            // Only a node that has forgotten its state, or that must stay down, may keep the system from showing anything.
            let hasLog = durability != .memory && entry.system.usesDisk
            let unexplained = summary.unknown.filter { !"\($0.outcome)".contains("stays down") }
            #expect(unexplained.isEmpty || !hasLog, "\(durability): \(unexplained.map(\.outcome))")
            for run in summary.unknown {
                // A participant that has forgotten its accounts can't finish a compensation.
                let isParked = durability == .memory && "\(run.outcome)".contains("compensated: ")
                #expect(isParked || "\(run.outcome)".contains("outside the system's fault model"), "\(run.outcome)")
            }
            for failure in summary.failures {
                #expect("\(failure.outcome)".contains("outside the system's fault model"), "\(durability)")
                #expect(durability == .memory || failure.breach?.contains("stays down") == true, "\(failure.outcome)")
            }
        }
    }

    @Test(
        "a run that makes no progress under the user's short timeout has no verdict, and names the option",
        arguments: Tier.sample(
            2,
            of: [
                (["raft[election-ms=20]"], "election-ms=20 is too short"),
                (["raft[round-trip-ms=0]", "--delay", "constant 500ms"], "round-trip-ms=0 is too short"),
                (["unreplicated", "--with", "timeout 50ms"], "'timeout 50ms' is too short"),
            ]))
    func tooShort(arguments: [String], reason: String) async throws {
        let summary = try await Self.simulate(
            arguments + ["--region-matrix", "five-regions", "--fault", "none", "--operations", "10"])
        let outcome = try #require((summary.failures + summary.unknown).first).outcome
        #expect(!outcome.isViolated && "\(outcome)".contains(reason), "\(outcome)")
    }

    @Test("every system serves a trial at a round trip of 1 s with a slow disk", arguments: Tier.sample(2, of: systems))
    func served(system: String) async throws {
        let disk = try SystemCatalogue.all.cluster(named: system).system.usesDisk ? "--sync-latency 200ms" : ""
        let run = try await RealRun(
            "\(system) --runtime simulator --rtt 1s \(disk) --clients 1 --in-flight 1 --key-count 16 --duration 100s --warm-up 0"
        )
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(!record.verdict.isViolated && record.arrivals.completed > 0, "\(run.result.testDescription)")
        #expect(record.arrivals.completed == record.arrivals.offered, "\(run.result.testDescription)")
    }

    @Test("a trial's nodes on sockets get the pace")
    func onSockets() async throws {
        // With the timeout of one machine, the store gives up on every write after a second.
        let run = try await RealRun(
            "sharded-store --rtt 600ms --mix put --clients 2 --key-count 4 --duration 2s --warm-up 0")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.plan.paceMilliseconds == 600 && record.plan.timeoutNanoseconds == .seconds(100))
        #expect(record.arrivals.completed > 0 && record.arrivals.completed == record.arrivals.offered)
    }

    @Test("a trial that fails under a short timeout names it")
    func shortInTrial() async throws {
        let run = try await RealRun(
            "'sharded-store[timeout-ms=500]' --runtime simulator --rtt 600ms --mix put --clients 2 --key-count 4")
        #expect(run.result.errors.contains("timeout-ms=500 is too short"), "\(run.result.testDescription)")
        #expect(run.records.first?.verdict.isUnknown == true)
    }

    @Test(
        "a trial names the timeout that its user has set too short, also with faults",
        arguments: Tier.sample(
            2,
            of: [
                ("raft --rtt 600ms --timeout 1s --duration 10s --fault '3s kill follower'", "--timeout 1s"),
                ("'raft[election-ms=100]' --rtt 400ms --duration 20s --fault '5s kill leader'", "election-ms=100"),
                ("'mvcc[round-trip-ms=0]' --rtt 600ms --duration 20s", "round-trip-ms=0"),
                ("raft-lock --rtt 600ms --lease 1s", "--lease 1s"),
                ("3pc --rtt 100ms --timeout 150ms --duration 10s --rate 5", "--timeout 150ms"),
            ]))
    func namedInTrial(line: String, choice: String) async throws {
        let run = try await RealRun("\(line) --runtime simulator --seed 1")
        let warnings = try #require(run.records.first, "\(run.result.testDescription)").warnings
        #expect(warnings.contains { $0.hasPrefix("\(choice) is too short") }, "\(warnings)")
        #expect(!warnings.contains { $0.contains("fault model") }, "\(warnings)")
    }

    @Test("a node without a log that the user has left dead isn't started for the final reads")
    func leftDead() async throws {
        let run = try await RealRun("unreplicated --runtime simulator --rate 100 --duration 2s --fault '1s kill 0'")
        #expect(run.records.first?.verdict.isViolated == false, "\(run.result.testDescription)")
    }

    @Test("the verdict on a shard that restarts without a log names the shard and the durability")
    func withoutLog() async throws {
        let line = "mvcc --runtime simulator --rate 100 --duration 4s --fault '1s kill 1; 2s restart 1' --seed 7000001"
        let run = try await RealRun(line)
        #expect(run.records.first?.breach?.hasPrefix("node 1 restarted without a log") == true)
        #expect(!run.result.output.contains("broke its promise"), "\(run.result.testDescription)")
        #expect(try await RealRun(line + " --durability synced").records.first?.verdict == .correct)
    }

    @Test("a standstill after too many losses in turn names them, and not a timeout that has no part in it")
    func lossesInTurn() async throws {
        let summary = try await Self.simulate(
            [
                "multi-paxos[election-ms=20]", "--durability", "memory", "--with", "think 100ms", "--fault",
                "@100ms kill 0; @1s restart 0; @3s kill 1; @4s restart 1",
            ], seeds: 4)
        let outcome = "\(try #require((summary.failures + summary.unknown).first).outcome)"
        #expect(outcome.hasPrefix("unknown") && outcome.contains("nodes 0, 1 came back empty"), "\(outcome)")
    }

    @Test("replacements in turn are within the fault model")
    func rolling() async throws {
        let faults = "1s wipe 0; 1200ms restart 0; 3s wipe 1; 3200ms restart 1"
        let run = try await RealRun(
            "raft --runtime simulator --rate 200 --key-count 8 --durability synced --fault '\(faults)'")
        #expect(run.records.first?.warnings.contains { $0.contains("fault model") } == false)
    }

    @Test("a coin with two payees after a deep reorganisation names that reorganisation")
    func reorganised() async throws {
        let summary = try await Self.simulate(["proof-of-work[attack=double-spend,attacker=40,depth=1]"], seeds: 3)
        #expect(try #require(summary.failures.first).breach?.hasPrefix("a reorganisation undid") == true)
    }

    @Test("shrinking keeps to cluster sizes that the system's options allow")
    func shrunkSize() async throws {
        let shrunk = try await onThread { () -> ShrunkFailure? in
            let system = try SystemCatalogue.all.cluster(named: "sharded-store").simulated
            var options = SimulationOptions(for: system)
            // No operation can end this soon, on any number of nodes.
            (options.operations, options.operationTimeoutNanoseconds) = (1, 1_000)
            options.livenessLimitNanoseconds = .milliseconds(20)
            let failure = try Simulation(system, options: options).run()
            return try FailureShrinker.shrink(system, options: options, failure: failure)
        }
        #expect(try #require(shrunk).options.nodes == 5)
    }

    @Test("a restarted leader of Paxos Commit forgets no transaction that its log lacks and others still decide")
    func lostByLeader() async throws {
        let outcome = try await onThread {
            let system = try SystemCatalogue.all.cluster(named: "paxos-commit").simulated
            var options = SimulationOptions.usual(for: system)
            options.spread(over: .fiveRegions)
            options.seed = 46
            return try Simulation(system, options: options).run().outcome
        }
        #expect(outcome == .passed)
    }

    @Test("a window of a few operations for each user gives no valid throughput", arguments: [5, 40])
    func fewWaves(seconds: Int) async throws {
        let run = try await RealRun(
            "raft --runtime simulator --seed 1 --rtt 1s --duration \(seconds)s --warm-up \(seconds / 4)s")
        #expect(
            run.records.first?.validity.has(.notSteady) == (seconds == 5), "\(run.result.testDescription)")
    }
}
