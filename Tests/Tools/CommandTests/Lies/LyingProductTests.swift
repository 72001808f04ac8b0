import Foundation
import Harness
import ProtocolKit
import Records
import Systems
import Testing
import Tier
import Verification

/// Runs the default load of each real system against servers that lie. A new system fails until
/// ``LyingProduct/lies`` has a lie for each property that it promises.
@Suite(
    "Real systems whose servers lie", .needs("redis-server", "etcd"), .slow, .takingTurns, .serialized,
    .timeLimit(.minutes(60)))
struct LyingProductTests {
    /// A lie is told once in this many occasions. With a multiple of 10, all would meet the same of the 10 watchers.
    private static let interval = ProcessInfo.processInfo.environment["COORDBENCH_EVERY_SYSTEM"] == "1" ? 1_001 : 13

    static let systems = SystemCatalogue.all.entries.filter { $0.cluster == nil && $0.subject == .cluster }
        .map(\.descriptor.name)

    @Test("honest servers are correct, and each lie is a violation", arguments: systems)
    func lies(system: String) async throws {
        let honest = try await run(system, "honest").value
        try #require(!honest.isEmpty && honest.allSatisfy(\.verdict.isCorrect), "\(honest)")
        let lies = LyingProduct.lies[system] ?? []
        #expect(Set(honest.map(\.property)).subtracting(lies.flatMap(\.breaks)) == [], "no lie breaks these")
        var tested: Set<String> = []
        // Without `--all`, one lie for each property.
        for lie in lies where Tier.isAll || !lie.breaks.isSubset(of: tested) {
            tested.formUnion(lie.breaks)
            // A lost write keeps the search for a sequential order busy for as long as the timeout.
            let searches = honest.contains { $0.property == "sequential" }
            let (verdicts, told) = try await run(system, lie.name, flags: searches ? [(.timeout, ["1s"])] : [])
            let broken = verdicts.filter(\.verdict.isViolated).map(\.property)
            #expect(told > 0 && lie.breaks.isSubset(of: broken), "\(lie.name), told \(told) times: \(verdicts)")
        }
    }

    @Test(
        "a wrong grant that comes after a default hold would have ended is caught in the warm-up",
        arguments: Tier.sample(1, of: [[], ["1000"]]))
    func lateGrant(rate: [String]) async throws {
        let (verdicts, told) = try await run("consul-lock", "late-double-grant", flags: [(.rate, rate)], warmUp: "1s")
        #expect(told > 0 && verdicts.contains(where: \.verdict.isViolated), "told \(told) times: \(verdicts)")
    }

    @Test("a lease that ends after 100 ms is caught in the warm-up", arguments: Tier.sample(1, of: [[], ["1000"]]))
    func shortLease(rate: [String]) async throws {
        let (verdicts, told) = try await run("redis-server-lock", "short-lease", flags: [(.rate, rate)], warmUp: "1s")
        #expect(told > 0 && verdicts.contains(where: \.verdict.isViolated), "told \(told) times: \(verdicts)")
    }

    @Test("resets, late answers and errors after a write are no violation", arguments: Tier.sample(5, of: systems))
    func troubles(system: String) async throws {
        let (verdicts, told) = try await run(system, "troubled", flags: [(.timeout, ["200ms"])])
        #expect(told >= 3 && !verdicts.isEmpty && !verdicts.contains(where: \.verdict.isViolated), "\(verdicts)")
    }

    @Test(
        "etcd's watches go on after events that outlast the timeout, a compaction, and a proxy's own IDs",
        arguments: ["late-event", "compaction", "proxy"])
    func watches(conduct: String) async throws {
        let (verdicts, told) = try await run("etcd-watch", conduct, flags: [(.timeout, ["1s"])])
        #expect(told > 0 && verdicts.map(\.verdict) == [.correct, .correct], "\(verdicts)")
    }

    @Test("etcd's lock changes hands through a proxy that has its own IDs for watches")
    func lockThroughProxy() async throws {
        let (verdicts, told) = try await run("etcd-lock", "proxy")
        #expect(told > 0 && verdicts.map(\.verdict) == [.correct, .correct, .correct], "\(verdicts)")
    }

    /// Runs the trial of `coordbench run SYSTEM --connect ...`. It has a number of operations in place of a duration,
    /// so a busy machine gives the same evidence.
    private func run(
        _ system: String, _ conduct: String, flags: [(field: TrialSetting, values: [String])] = [],
        warmUp: String = "0"
    ) async throws -> (value: [JudgedProperty], told: Int) {
        let servers = try SystemCatalogue.all.entry(named: system).descriptor.nodeRange.lowerBound
        // A store needs more lies, because only some reads of its 1,000 keys follow a write.
        let operations = Self.interval * (system.contains("-") ? 50 : 120)
        let length: [(field: TrialSetting, values: [String])] = [
            (.requests, ["\(operations)"]), (.duration, ["120s"]), (.warmUp, [warmUp]),
        ]
        // Without an option, one server of Redis gets the client that `LyingServerTests` covers.
        let variant = system == "redis" ? "redis[mode=single]" : system
        return try await onThread {
            try LyingProduct.with(system, servers: servers, conduct: conduct, oneIn: Self.interval) { addresses in
                try ConnectedTrial(variant, at: addresses, flags: flags + length).verdicts()
            }
        }
    }
}
