import Records
import Testing
import Tier

@Suite("Ledgers, through the command line", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct LedgerTests {
    private func figure(_ name: String, _ record: TrialRecord) -> Double {
        Metric.named(name)?.number(in: .whole(record)) ?? .nan
    }

    @Test(
        "with f twins the simulator finds no fork, and with f + 1 it finds one",
        arguments: Tier.sample(1, of: ["pbft", "hotstuff"]))
    func twins(system: String) async throws {
        let safe = try await Command.run(["simulate", "\(system)[twins=1]", "--nodes", "5", "--seeds", "1..4"])
        #expect(safe.status == 0, "\(safe.testDescription)")
        let forked = try await Command.run(["simulate", "\(system)[twins=2]", "--nodes", "6", "--no-shrink"])
        #expect(forked.status == 4 && forked.output.contains("the chain has forked"), "\(forked.testDescription)")
    }

    @Test(
        "a silent leader and then a dead one are replaced", arguments: ["pbft", "hotstuff"],
        Tier.sample(1, of: ["simulator", "sockets"]))
    func leaders(system: String, runtime: String) async throws {
        let run = try await RealRun.showing(
            "\(system)[silent=1,election-ms=200] --runtime \(runtime) --seed 1 --clients 2 --think 50ms --key-count 10 "
                + "--warm-up 0s --fault '1s kill leader'", seconds: 5)
        // The keys are loaded before the window, which the silent replica 0 can't have led. The killed one stays down.
        let (fault, after) = (run.records[0].faults[0], run.records[0].availability.last?.kinds ?? [])
        #expect(fault.failure == nil && fault.role == "leader" && fault.fault != "kill 0", "\(fault)")
        #expect(after.map(\.answered).reduce(0, +) > 2, "\(run.result.testDescription)")
    }

    @Test("the attacks achieve what the formulas say, and the report says that payments weren't final")
    func attacks() async throws {
        let run = try await RealRun(
            "proof-of-work[attack=double-spend,depth=2] proof-of-work[attack=selfish,attacker=35,gamma=50] "
                + "--runtime simulator --nodes 2 --clients 1 --in-flight 1 --duration 200s")
        try #require(run.records.count == 2, "\(run.result.testDescription)")
        let (spender, selfish) = (run.records[0], run.records[1])
        let interval = figure("double_spend_low_share", spender)...figure("double_spend_high_share", spender)
        #expect(interval.contains(0.432) && figure("double_spends_tried", spender) > 200)
        #expect(abs(figure("selfish_revenue_share", selfish) - figure("selfish_revenue_formula_share", selfish)) < 0.03)
        let words = run.result.output.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        let (tried, won, _) = spender.doubleSpends
        let line =
            "is correct (users-coins-spent-once); payments were promised to be probably final after 2 blocks (57 % "
            + "against this attacker), and \(won) of \(tried) double spends succeeded."
        #expect(words.contains(line) && words.contains("but not all payments were final"), "\(words)")
    }

    @Test(
        "impossible settings are refused before the run",
        arguments: [
            ("run pbft --nodes 3", "it takes 4 to 64"), ("run 'hotstuff[twins=1]'", "at least 5 nodes"),
            ("run 'proof-of-work[attacker=40]'", "no effect without attack"),
            ("run 'proof-of-work[attack=selfish]' --nodes 1", "at least 2 nodes"),
        ])
    func refused(line: String, words: String) async throws {
        try await Command.script("coordbench \(line)", files: [:]).expect(status: 64, error: words)
    }
}
