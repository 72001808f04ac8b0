import Foundation
import ProtocolKit
import Systems
import Testing
import Tier
import Workload

@testable import Harness
@testable import Simulation

/// The number of seeds per system; `COORDBENCH_SEEDS` asks for more than the fixed few.
private let seedCount = ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"].flatMap(UInt64.init) ?? 6

@Suite("A restart of all nodes", .takingTurns)
struct RestartTests {
    struct Subject: Sendable, CustomTestStringConvertible {
        var variant: String
        var nodes: Int?
        var testDescription: String { variant + (nodes.map { " on \($0) nodes" } ?? "") }
    }

    /// Every system of this build whose commands are known here, and variants that keep other state.
    static let subjects: [Subject] = {
        struct Names: SystemRegistry {
            var all: [String] = []
            mutating func add<System: ClusterSystem>(_ system: System.Type) {
                if System.takesServiceCommands, System.usesDisk { all.append(System.descriptor.name) }
            }
        }
        var names = Names()
        ClusterFamilies.register(in: &names)
        // A client that reads at any node of Zab may see an earlier state there, unless it asks for a synchronised
        // read.
        let options = ["zab": "[reads=sync]", "pbft": "[signatures=hash]", "hotstuff": "[signatures=hash]"]
        return names.all.map { Subject(variant: $0 + (options[$0] ?? "")) } + [
            Subject(variant: "dynamo", nodes: 5),
            Subject(variant: "dynamo[conflicts=version-vectors]"),
            Subject(variant: "dynamo[conflicts=version-vectors]", nodes: 5),
        ]
    }()

    @Test("all state survives a simulated restart", .slow, arguments: Tier.sample(11, of: subjects))
    func keepsState(subject: Subject) throws {
        var runs = RestartRuns(subject: subject, variant: try Variant(parsing: subject.variant))
        ClusterFamilies.register(in: &runs)
        #expect(runs.count == seedCount)
        #expect(runs.findings.isEmpty, "\(runs.findings.prefix(3).joined(separator: "\n"))")
    }
}

private struct RestartRuns: SystemRegistry {
    let subject: RestartTests.Subject
    let variant: Variant
    var count = UInt64(0)
    var findings: [String] = []

    mutating func add<System: ClusterSystem>(_ system: System.Type) {
        guard System.descriptor.name == variant.system else { return }
        for seed in 1...seedCount {
            count += 1
            do {
                findings += try run(system, seed: seed).prefix(3).map { "seed \(seed): \($0)" }
            } catch {
                findings.append("seed \(seed): \(error)")
            }
        }
    }

    private func run<System: ClusterSystem>(_ system: System.Type, seed: UInt64) throws -> [String] {
        var options = SimulationOptions(for: RawSystem<System>.self, seed: seed)
        options.variant = variant.options
        options.nodes = subject.nodes ?? options.nodes
        options.clients = 2
        options.operations = 150
        options.durability = seed % 3 == 0 ? .buffered : .synced
        options.variesBySeed = true
        options.healsQuorums = false
        options.livenessOperations = 0
        options.livenessLimitNanoseconds = .seconds(300)
        options.clocks.skewNanoseconds = .milliseconds(100)
        // Unlimited links, so that no connection breaks because of its backlog.
        options.network.capacityBytesPerSecond = 1 << 40
        options.network.queueBytes = 1 << 40
        let drawn = options.drawn(for: RawSystem<System>.self)
        let raw = SystemUnderTest(try RawSystem<System>(options: drawn.variant, mutation: nil), options: drawn)
        let engine = raw.engine()
        engine.run(restartingWith: SeededGenerator(seed: seed).split(1)) {
            if case .restart? = raw.users[0].operation?.action { true } else { false }
        }
        if let violation = engine.violation { return ["\(violation.name): \(violation.message)"] }
        guard engine.liveness == .held, engine.halts.isEmpty else { return ["\(engine.liveness) \(engine.halts)"] }
        let differences = RandomCommands(for: system, seed: drawn.seededWorkload.seed).differences(raw.judge.readings)
        return raw.judge.doubtful == 0 ? differences : ["\(raw.judge.doubtful) commands weren't answered"]
    }
}

extension Engine {
    /// Runs to the end, and restarts all nodes whenever the first user waits for that.
    fileprivate func run(restartingWith generator: SeededGenerator, when isRestartWanted: () -> Bool) {
        var random = generator
        var restartedAt: Int?
        while phase != .finished, violation == nil, steps < options.stepLimit, let event = queue.pop() {
            now = event.time
            handle(event)
            guard phase == .epilogue, restartedAt != scriptPosition, isRestartWanted() else { continue }
            restartedAt = scriptPosition
            let losses: [CrashLoss] = [.randomPart, .everything, .torn]
            for index in members.indices { kill(index, losing: losses[random.below(3)]) }
            for index in members.indices {
                hosts[index].isStarting = true
                // Wall clocks are set meanwhile, each by up to an hour.
                hosts[index].clock.wallError += 1_000_000_000 * (Int64(random.below(7_200)) - 3_600)
                queue.push(.start, at: now + 1 + random.below(UInt64.milliseconds(30)), target: index, payload: 0)
            }
        }
        finish()
    }
}
