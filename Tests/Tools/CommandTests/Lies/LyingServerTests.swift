import Foundation
import Harness
import LoadGeneration
import ProtocolKit
import Records
import Synchronization
import Systems
import Testing
import Tier
import Verification
import Workload

/// Runs the default load of the catalogue's systems against servers that lie. A new system is tested without a change
/// here, and fails until ``Lie/all`` has a lie for each property that it promises.
@Suite("Servers that lie", .slow, .takingTurns, .serialized, .timeLimit(.minutes(60)))
struct LyingServerTests {
    private typealias Flags = [(field: TrialSetting, values: [String])]

    /// A run of a number of operations, which gives the same evidence on a busy machine.
    private static let counted: Flags = [
        (.requests, ["300"]), (.duration, ["120s"]), (.warmUp, ["0"]), (.inFlight, ["2"]),
    ]
    /// The number of lies after which a run that is still `correct` fails the test. A single lie may do no harm: a lock
    /// that is granted without a check may be free.
    private static let mostUnnoticed = 40
    private static let isThorough = ProcessInfo.processInfo.environment["COORDBENCH_EVERY_SYSTEM"] == "1"
    /// The lies that were told 1 time in 1,000. That takes long, so `--all` does it with one system, unless `isThorough`.
    private static let toldRarely = Mutex(Set<String>())

    /// One system for each kind of client and promise, since the judge sees nothing else of a system. With
    /// `--all`, all of them.
    static let systems: [String] = {
        var seen: Set<[String]> = []
        return SystemCatalogue.all.entries.compactMap(\.cluster).filter { entry in
            let promise = try? entry.make().anyPromise.name
            // These clients believe no single server; see `byzantine`.
            guard entry.system.clientName != "LedgerClient" else { return false }
            let commands = entry.system.takesServiceCommands ? entry.system.clientName : entry.descriptor.name
            return seen.insert([entry.service.name, promise ?? "", commands]).inserted || isThorough || Tier.isAll
        }.map(\.descriptor.name)
    }()

    @Test(
        "an honest server is correct, and each lie is a violation, told always or 1 time in 1,000", arguments: systems)
    func lies(system: String) async throws {
        let entry = try SystemCatalogue.all.cluster(named: system)
        let count = try #require(
            entry.descriptor.nodeRange.first { (try? entry.make().fits(nodes: $0)) == true })
        let arguments = [system, "--nodes", "\(count)", "--durability", "memory", "--isolation", "shared"]
        // A bank's accounts have numbers, so no key prefix keeps a run apart from the earlier ones.
        guard entry.descriptor.family != .commit else { return try await check(entry, Subject(system, arguments)) }
        try await ServedCluster.withNodes(arguments) { nodes, _ in
            try await check(entry, Subject(system, arguments, nodes: nodes.map(\.address)))
        }
    }

    @Test("the clients of a Byzantine ledger believe no f replicas that lie, and more of them are a violation")
    func byzantine() async throws {
        let arguments = ["pbft", "--durability", "memory", "--isolation", "shared"]
        try await ServedCluster.withNodes(arguments) { nodes, _ in
            let subject = Subject("pbft", arguments, nodes: nodes.map(\.address))
            try await expectCaught(.forgedRead(by: 2), oneIn: 1, by: subject, promised: ["linearizable"])
            let (verdicts, traffic) = try await subject.run(.forgedRead(by: 1), for: Self.counted)
            #expect(traffic.lies > 0 && verdicts.allSatisfy(\.verdict.isCorrect), "\(verdicts)")
        }
    }

    private func check(_ entry: ClusterEntry, _ subject: Subject) async throws {
        let (verdicts, traffic) = try await subject.run(nil, for: Self.isThorough ? [] : Self.counted)
        try #require(!verdicts.isEmpty && verdicts.allSatisfy(\.verdict.isCorrect), "\(verdicts)")

        let promised = Set(verdicts.map(\.property))
        let kinds = try OperationMix(parsing: entry.service.defaultMix).kinds
        let lies = Lie.all.filter {
            kinds.contains($0.kind) && $0.commands.isSubset(of: traffic.commands)
                && !$0.breaks.isDisjoint(with: promised)
        }
        let untested = promised.subtracting(lies.filter(\.flags.isEmpty).flatMap(\.breaks))
        #expect(untested.isEmpty, "no lie in Lie.all breaks these properties of \(subject.system)")
        for lie in lies {
            let isNew = Self.toldRarely.withLock { $0.insert(lie.name).inserted }
            for interval in lie.flags.isEmpty && ((isNew && Tier.isAll) || Self.isThorough) ? [1, 1_000] : [1] {
                try await expectCaught(lie, oneIn: interval, by: subject, promised: promised)
            }
        }
    }

    /// Tries short runs first, and then runs of the default length until enough lies were told.
    private func expectCaught(_ lie: Lie, oneIn interval: Int, by subject: Subject, promised: Set<String>) async throws
    {
        var told = 0
        let short: [String?] =
            Self.isThorough ? [] : interval == 1 ? ["50ms", "300ms", "1s"] : ["300ms", "500ms", "1s"]
        for (run, duration) in (short + Array(repeating: nil, count: 10)).enumerated() {
            // A short run may end before a lie has had its effect.
            guard told < Self.mostUnnoticed || run <= short.count else { break }
            let length: Flags = duration.map { [(.duration, [$0]), (.warmUp, ["0"])] } ?? []
            let (verdicts, traffic) = try await subject.run(lie, oneIn: interval, for: length)
            told += traffic.lies
            let broken = Set(verdicts.filter(\.verdict.isViolated).map(\.property))
            guard lie.breaks.intersection(promised).isSubset(of: broken) else { continue }
            #expect(traffic.lies > 0, "\(subject.system) is violated without a lie: \(verdicts)")
            print("\(subject.system) \(lie.name), 1 in \(interval): caught in run \(run + 1), after \(told) lies")
            return
        }
        Issue.record("\(subject.system) \(lie.name), 1 in \(interval): not caught after \(told) lies")
    }

    /// A system and its honest nodes.
    private struct Subject {
        var system: String
        /// The arguments of `coordbench serve`.
        var arguments: [String]
        /// The nodes of all runs; nil if each run gets new ones.
        var nodes: [String]?

        init(_ system: String, _ arguments: [String], nodes: [String]? = nil) {
            (self.system, self.arguments, self.nodes) = (system, arguments, nodes)
        }

        /// Runs the trial of `coordbench run SYSTEM --connect ...`, with the default duration if `length` is empty.
        func run(
            _ lie: Lie?, oneIn interval: Int = 1, for length: Flags
        ) async throws -> (value: [JudgedProperty], traffic: LyingProxy.Traffic) {
            guard let nodes else {
                var outcome: (value: [JudgedProperty], traffic: LyingProxy.Traffic)?
                try await ServedCluster.withNodes(arguments) { nodes, _ in
                    let served = Subject(system, arguments, nodes: nodes.map(\.address))
                    outcome = try await served.run(lie, oneIn: interval, for: length)
                }
                return try #require(outcome)
            }
            return try await LyingProxy.with(lie, oneIn: interval, before: nodes) { addresses in
                try await onThread {
                    try ConnectedTrial(system, at: addresses, flags: (lie?.flags ?? []) + length).verdicts()
                }
            }
        }
    }
}
