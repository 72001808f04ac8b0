import Foundation
import Harness
import ProtocolKit
import Records
import Systems
import Testing
import Verification
import Workload

/// Runs the default load of the catalogue's systems against servers that lie. A new system is tested without a change
/// here, and fails until ``Lie/all`` has a lie for each property that it promises.
@Suite("Servers that lie", .serialized, .timeLimit(.minutes(60)))
struct LyingServerTests {
    /// The number of lies after which a run that is still `correct` fails the test. A single lie may do no harm: a lock
    /// that is granted without a check may be free.
    private static let mostUnnoticed = 40
    private static let short = ["--duration", "300ms", "--warm-up", "0"]

    /// One system for each kind of client and promise, since the judge sees nothing else of a system. With
    /// `COORDBENCH_EVERY_SYSTEM=1`, all of them.
    static let systems: [String] = {
        let isEvery = ProcessInfo.processInfo.environment["COORDBENCH_EVERY_SYSTEM"] == "1"
        var seen: Set<[String]> = []
        return SystemCatalogue.all.entries.compactMap(\.cluster).filter { entry in
            let promise = try? entry.promise(VariantOptions()).name
            let commands = entry.takesServiceCommands ? entry.clientName : entry.descriptor.name
            return seen.insert([entry.service.name, promise ?? "", commands]).inserted || isEvery
        }.map(\.descriptor.name)
    }()

    @Test(
        "an honest server is correct, and each lie is a violation, told always or 1 time in 1,000", arguments: systems)
    func lies(system: String) async throws {
        let entry = try SystemCatalogue.all.cluster(named: system)
        let count = try #require(
            entry.descriptor.nodeRange.first { (try? entry.checkNodes(VariantOptions(), $0)) != nil })
        let arguments = [system, "--nodes", "\(count)", "--durability", "memory", "--isolation", "shared"]
        try await ServedCluster.withNodes(arguments) { nodes, _ in
            let subject = Subject(system: system, nodes: nodes.map(\.address))
            var (verdicts, traffic) = try await subject.run(nil, flags: Self.short)
            // A busy machine may do nothing in a short run.
            if verdicts.contains(where: \.verdict.isUnknown) { (verdicts, traffic) = try await subject.run(nil) }
            try #require(!verdicts.isEmpty && verdicts.allSatisfy(\.verdict.isCorrect), "\(verdicts)")

            let promised = Set(verdicts.map(\.property))
            let kinds = try OperationMix(parsing: entry.service.defaultMix).kinds
            let lies = Lie.all.filter {
                kinds.contains($0.kind) && $0.commands.isSubset(of: traffic.commands)
                    && !$0.breaks.isDisjoint(with: promised)
            }
            let untested = promised.subtracting(lies.filter(\.flags.isEmpty).flatMap(\.breaks))
            #expect(untested.isEmpty, "no lie in Lie.all breaks these properties of \(system)")
            for lie in lies {
                for interval in lie.flags.isEmpty ? [1, 1_000] : [1] {
                    try await expectCaught(lie, oneIn: interval, by: subject, promised: promised)
                }
            }
        }
    }

    /// Tries a short run first, and then runs of the default length until enough lies were told.
    private func expectCaught(_ lie: Lie, oneIn interval: Int, by subject: Subject, promised: Set<String>) async throws
    {
        var told = 0
        var lengths = [Self.short, ["--duration", "1s", "--warm-up", "0"]] + Array(repeating: [], count: 10)
        if ProcessInfo.processInfo.environment["COORDBENCH_EVERY_SYSTEM"] == "1" { lengths.removeFirst(2) }
        for (run, length) in lengths.enumerated() where told < Self.mostUnnoticed {
            let (verdicts, traffic) = try await subject.run(lie, oneIn: interval, flags: lie.flags + length)
            told += traffic.lies
            let broken = Set(verdicts.filter(\.verdict.isViolated).map(\.property))
            guard lie.breaks.intersection(promised).isSubset(of: broken) else { continue }
            #expect(traffic.lies > 0, "\(subject.system) is violated without a lie: \(verdicts)")
            print("\(subject.system) \(lie.name), 1 in \(interval): caught in run \(run + 1), after \(told) lies")
            return
        }
        Issue.record("\(subject.system) \(lie.name), 1 in \(interval): not caught after \(told) lies")
    }

    /// A system and the addresses of its honest nodes.
    private struct Subject {
        var system: String
        var nodes: [String]

        func run(
            _ lie: Lie?, oneIn interval: Int = 1, flags: [String] = []
        ) async throws -> (value: [JudgedProperty], traffic: LyingProxy.Traffic) {
            try await LyingProxy.with(lie, oneIn: interval, before: nodes) { addresses in
                try await TemporaryFolder.with { folder in
                    let result = try await Command.run(
                        ["run", system, "--connect", addresses.joined(separator: ","), "--allow-debug"] + flags,
                        in: folder)
                    let results = try? ResultsFolder.load(from: folder.appendingPathComponent("results/latest").path)
                    let verdicts = try #require(results?.records.first, "\(result.testDescription)").verdicts
                    #expect((result.status == 4) == verdicts.contains(where: \.verdict.isViolated))
                    return verdicts
                }
            }
        }
    }
}
