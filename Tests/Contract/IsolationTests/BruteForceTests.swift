import Foundation
import Isolation
import Testing

@Suite("The checker of isolation against an exhaustive search")
struct BruteForceTests {
    private static let seeds = UInt64(ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"] ?? "") ?? 4_000

    @Test("every verdict agrees, and only histories without dependencies have none", arguments: [true, false])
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
}
