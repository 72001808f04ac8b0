import Isolation
import Testing
import Tier
import Verification
import Workload

@Suite("Counter-examples and exports of transactions keep their violation")
struct ShownTransactionsTests {
    private static func check(_ history: TransactionHistory) throws -> IsolationFindings {
        try IsolationFindings(of: history, searching: IsolationLevel.allCases) { _, _ in false }
    }

    @Test(
        "the shown transactions are a violation, whichever of the others have committed", .slow,
        arguments: [true, false])
    func shown(hasLists: Bool) throws {
        var violations = 0
        for seed in 1...1_000 as ClosedRange<UInt64> {
            let small = SmallHistory(seed: seed, hasLists: hasLists)
            let findings = try Self.check(small.history)
            for level in IsolationLevel.allCases {
                guard let example = findings.verdict(at: level).counterexample else { continue }
                var shown = small
                for place in shown.transactions.indices
                where !example.events.contains(where: { $0.actor.hasPrefix("T\(place + 1) ") }) {
                    shown.transactions[place].outcome = .unknown
                }
                let isMet = shown.meets(level)
                try #require(!isMet, "seed \(seed), \(level): \(example.text)")
                try #require(example.events.count { $0.isOffender == true } == 1, "seed \(seed): \(example.text)")
                violations += 1
            }
        }
        #expect(violations > 500)
    }

    @Test("an exported history has the same verdict at each level", arguments: [true, false])
    func exported(hasLists: Bool) throws {
        for seed in 1...300 as ClosedRange<UInt64> {
            let history = SmallHistory(seed: seed, hasLists: hasLists).history
            let exported = try history.jepsenHistory(at: .serializable)
            var text = ""
            exported.write { text += String(decoding: $0, as: UTF8.self) }
            let model = try #require(TransactionReader.Model(rawValue: exported.checkFlags[1]))
            let (before, after) = (try Self.check(history), try findings(text, model))
            for level in IsolationLevel.allCases {
                try #require(before.verdict(at: level).word == after.verdict(at: level).word, "seed \(seed): \(text)")
            }
        }
    }

    @Test("the shown reads of a bank are a violation")
    func bank() throws {
        func verdict(_ reads: [(process: Int, balances: String)]) throws -> Verdict {
            let text = reads.map { "\($0) :invoke :read nil\n\($0) :ok :read \($1)\n" }.joined()
            return try BankCheck(
                total: nil, allowsNegative: false, limit: 99, ignoresTimes: false, source: chunks(of: text)
            )
            .verdict(at: IsolationLevel.serializable)
        }
        for seed in 1...50 as ClosedRange<UInt64> {
            var random = SeededGenerator(seed: seed)
            var reads = (0..<5).map { (process: $0, balances: "{0 \($0), 1 \(9 - $0)}") }
            reads[random.below(5)].balances = ["{0 1, 1 1}", "{0 -1, 1 10}", "{0 nil, 1 9}"][random.below(3)]
            let events = try #require(try verdict(reads).counterexample).events
            let shown = reads.filter { read in events.contains { $0.actor == "process \(read.process)" } }
            #expect(try verdict(shown).isViolated && events.count { $0.isOffender == true } == 1, "seed \(seed)")
        }
    }
}
