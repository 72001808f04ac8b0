import Foundation
import Isolation
import Testing
import Tier

@Suite("The checker of isolation against an exhaustive search")
struct BruteForceTests {
    private static let seeds = UInt64(ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"] ?? "") ?? 4_000

    @Test("every verdict agrees, and only histories without dependencies have none", .slow, arguments: [true, false])
    func agrees(hasLists: Bool) throws {
        var verdicts: Set<String> = []
        for seed in 1...Self.seeds {
            let small = SmallHistory(seed: seed, hasLists: hasLists)
            let findings = try IsolationFindings(of: small.history, searching: IsolationLevel.allCases) { _, _ in false
            }
            for level in IsolationLevel.allCases {
                let verdict = findings.verdict(at: level)
                verdicts.insert("\(level) \(verdict.word)")
                try #require(verdict.isViolated != small.meets(level), "seed \(seed), \(level): \(verdict)\n\(small)")
                try #require(verdict.reason?.hasPrefix("no committed transaction read") != false, "seed \(seed)")
            }
        }
        #expect(verdicts.count == 3 * IsolationLevel.allCases.count)
    }

    @Test("every verdict at a level with an order agrees", .slow, arguments: [true, false])
    func ordered(hasLists: Bool) throws {
        let levels = NamedLevel.all.filter { $0.base != nil && $0.equivalent == nil }
        var stricter: Set<String> = []
        for seed in 1...Self.seeds / 2 {
            let small = SmallHistory(seed: seed, hasLists: hasLists)
            let history = small.history
            let findings = try IsolationFindings(of: history, searching: []) { _, _ in false }
            for level in levels {
                let base = try #require(level.base)
                let verdict = try LevelCheck(history, findings) { _, _ in false }.verdict(at: level)
                try #require(
                    verdict.isViolated != small.meets(base, keeping: level.order),
                    "seed \(seed), \(level.name): \(verdict)\n\(small)")
                try #require(verdict.reason?.hasPrefix("no committed transaction read") != false, "seed \(seed)")
                if verdict.isViolated, !findings.verdict(at: base).isViolated { stricter.insert(level.name) }
            }
        }
        #expect(stricter.count >= 3)
    }
}
