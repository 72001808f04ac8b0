import Foundation
import ProtocolKit
import Simulation
import Testing
import Tier

@testable import Locks

/// The number of seeds per case, which `COORDBENCH_SEEDS` overrides.
private let seedCount = ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"].flatMap(UInt64.init) ?? 12

@Suite("Message-passing locks, simulated")
struct MessageLockSimulationTests {
    /// A system and its cluster size.
    struct Subject: Sendable, CustomTestStringConvertible {
        let system: SimulatedSystem
        let nodes: Int
        var testDescription: String { "\(system.descriptor.name) on \(nodes) nodes" }

        init<System: MessageLockSystem>(_ system: System.Type, nodes: Int) {
            self.system = SimulatedSystem(system)
            self.nodes = nodes
        }

        func options(mutation: String? = nil) -> SimulationOptions {
            var options = SimulationOptions.chaos(for: system)
            options.mutation = mutation
            options.nodes = nodes
            options.clients = nodes
            options.usersPerClient = 2
            options.operations = 40 * nodes
            options.workload.keyCount = 2
            options.workload.holdNanoseconds = .milliseconds(1)
            options.thinkNanoseconds = .milliseconds(3)
            return options
        }
    }

    static let subjects = [
        Subject(LamportSystem.self, nodes: 3), Subject(RicartAgrawalaSystem.self, nodes: 3),
        Subject(MaekawaSystem.self, nodes: 4), Subject(TokenRingSystem.self, nodes: 3),
        Subject(SuzukiKasamiSystem.self, nodes: 3), Subject(RaymondSystem.self, nodes: 5),
    ]

    @Test("mutual exclusion holds, and every waiting user eventually enters", .slow, arguments: subjects)
    func holds(subject: Subject) throws {
        let summary = try SimulationCampaign.run(
            subject.system, seeds: 1...seedCount, options: subject.options(), workers: 2)
        #expect(summary.failureCount == 0, "\(summary.failures.first.map { "seed \($0.seed): \($0.outcome)" } ?? "")")
        #expect(summary.passed >= summary.seeds * 3 / 4, "\(summary.unknown.first?.outcome.description ?? "")")
        #expect(summary.coverage[.lockGranted] > 0 && summary.coverage.partitions > 0)
        #expect(summary.coverage.crashes == 0, "no node may crash")
    }

    /// Every planted fault of every system.
    static let faults = subjects.flatMap { subject in subject.system.descriptor.mutations.map { (subject, $0.name) } }

    @Test("every planted fault is detected", .slow, arguments: faults)
    func mutation(subject: Subject, name: String) throws {
        let summary = try SimulationCampaign.run(
            subject.system, seeds: 1...100, options: subject.options(mutation: name), workers: 2, stopsAtFailure: true)
        #expect(summary.failureCount > 0, "\(name) survived \(summary.seeds) seeds")
    }

    @Test("an entry costs exactly what the paper says", .slow, arguments: subjects)
    func costs(subject: Subject) throws {
        let squares = subject.system.descriptor.name == "maekawa"
        let rows = try CostAudit.run(subject.system, nodes: squares ? [4, 9, 16] : [2, 3, 5, 7])
        #expect(rows.count == (squares ? 6 : 8))
        for row in rows { #expect(row.isEqual, "\(row)") }
    }
}
