import Measurement
import Records
import Testing
import Tier
import Workload

@testable import Reporting

@Suite("Rankings")
struct RankingTests {
    private static let fast = TrialRecord.made("raft", rate: 12_000).inTurns([0.99, 1.01])
    private static let slow = TrialRecord.made("zab", rate: 10_000).inTurns()

    @Test("a lead that repeats in every block wins, with the blocks' interval")
    func winner() {
        #expect(
            [Self.slow, Self.fast].sentences == [
                "raft was fastest at 12.0 k/s: 20 % faster than zab; 99 % interval 18 % to 22 %."
            ])
    }

    @Test("a lead that varies from block to block doesn't win")
    func noisy() {
        #expect(
            [Self.slow, Self.fast.inTurns([0.7, 1.3])].sentences == [
                "No winner is shown among raft at 12.0 k/s and zab at 10.0 k/s (the first one's lead: 99 % interval "
                    + "−24 % to +72 %)."
            ])
    }

    @Test("a steady lead within the margin doesn't win")
    func margin() {
        #expect([Self.slow, .made("raft", rate: 10_100).inTurns()].sentences[0].hasPrefix("No winner is shown"))
    }

    @Test("trials that didn't share their blocks have figures and no winner", arguments: [nil, 7])
    func notInTurns(firstTrial: Int?) {
        let other = firstTrial.map { Self.slow.inTurns(firstTrial: $0) } ?? Self.slow.with { $0.blocks = nil }
        #expect(
            [Self.fast, other].sentences == [
                "The throughput was 10.0 k/s with zab and 12.0 k/s with raft. No winner is named: they weren't "
                    + "measured in turns."
            ])
    }

    @Test("the winner must lead every other row, not only the second")
    func third() {
        let erratic = TrialRecord.made("abd", rate: 9_000).inTurns([0.5, 1.5])
        #expect(
            [Self.fast, Self.slow, erratic].sentences[0].hasPrefix("No winner is shown among raft at 12.0 k/s, zab"))
    }

    @Test("a violated or invalid row is named and not ranked")
    func excluded() {
        let wrong = TrialRecord.made("abd", rate: 90_000).inTurns().violated
        let failing = TrialRecord.made("paxos", rate: 80_000).inTurns().with { $0.validity.refuse(.errors, "many") }
        let sentence = [Self.fast, Self.slow, wrong, failing].sentences[0]
        #expect(
            sentence.hasPrefix("raft was fastest")
                && sentence.hasSuffix("Not ranked: abd (violated) and paxos (errors)."))
        #expect([Self.fast, failing].sentences[0].contains("No winner is named"))
    }

    @Test("differences in nodes, syncs and promises are named")
    func unlike() {
        let single = Self.fast.with { ($0.plan.variant, $0.plan.nodes, $0.promise) = ("single", 1, "eventual") }
        let synced = Self.slow.with { ($0.plan.durability, $0.promise) = (.synced, "linearizable") }
        #expect(
            [single, synced].sentences[0].hasPrefix(
                "single (1 node, in memory, eventual) was fastest at 12.0 k/s: 20 % faster than zab (3 nodes, synced to "
                    + "disk, linearizable)"))
    }

    @Test("replicated systems are ranked without the single server too")
    func replicated() {
        let sentences = [Self.fast, Self.slow, .made("single", rate: 36_000, nodes: 1).inTurns()].sentences
        #expect(sentences[0].hasPrefix("Of the systems that replicate, raft (3 nodes) was fastest"))
        #expect(sentences[1].hasPrefix("single (1 node) was fastest at 36.0 k/s: 3.0 times as fast as raft (3 nodes)"))
    }

    @Test("systems that ran different operations aren't ranked")
    func differentLoads() {
        let reader = TrialRecord.made("zab", mix: "get").inTurns()
        #expect([Self.fast, reader].sentences[0].hasSuffix("their loads differ; give all the same --mix."))
    }

    @Test("clusters of several sizes are rows of their own, not repetitions")
    func sizes() {
        let trials = [(1, 30_000.0), (3, 20_000), (5, 10_000)].map { nodes, rate in
            TrialRecord.made("raft-lock", rate: rate, family: .locks, nodes: nodes, mix: "acquire")
        }
        #expect(
            trials.sentences == [
                "The throughput was 10.0 k/s with raft-lock (5 nodes), 20.0 k/s with raft-lock (3 nodes) and 30.0 k/s with "
                    + "raft-lock (1 node)."
            ])
    }

    @Test("equal systems with start-to-start noise get a winner in at most 1 % of runs", .slow, arguments: [2, 3, 9])
    func falseWinners(systems: Int) {
        var random = SeededGenerator(seed: UInt64(systems))
        let winners = (0..<200).count { _ in
            let rows = (0..<systems).map { number in
                let rates = (0..<8).map { _ in 10_000 * (0.7 + 0.3 * (random.unitInterval() + random.unitInterval())) }
                var record = TrialRecord.made("s\(number)", rate: rates.reduce(0, +) / 8)
                record.blocks = BlockRecord(firstTrial: 1, throughputs: rates)
                return ResultRow(repetitions: [.whole(record)])
            }
            return Ranking(rows).winner != nil
        }
        #expect(winners <= 2)
    }

    @Test("a chart has the winner's colour on the ranking's winner alone, and marks every row that isn't valid")
    func charts() throws {
        func tracks(_ records: [TrialRecord]) throws -> [RowChart.Track] {
            let chart = try #require(ResultCharts(ResultTable(ResultRow.all(of: records))).charts.first)
            guard case .rows(let rows) = chart.drawing else { return [] }
            return rows.tracks
        }
        let functions = [("ring", 50.0), ("jump", 10)].map { name, lookup in
            TrialRecord.made(
                name, rate: 1e6 / lookup, family: .placement, subject: .function, mix: "lookup",
                extras: ["lookup_ns": lookup, "balance_max_over_mean": lookup]
            ).inTurns()
        }
        let winners = try tracks(functions).flatMap { $0.marks.joined() }.filter(\.isWinner)
        #expect(winners.map(\.text) == ["10 ns"])
        let noisy = [Self.fast, Self.slow].map {
            $0.with { $0.blocks = nil }.with { $0.validity.refuse(.noisyHost, "") }
        }
        let marks = try tracks(noisy).flatMap { $0.marks.joined() }
        #expect(
            marks.count == 4
                && marks.allSatisfy { !$0.isWinner && $0.tone == .doubt && $0.text.hasSuffix("noisy host") })
        let short = try tracks([.made("raft", rate: 100), .made("zab", rate: 200)])
        #expect(short[1].marks.joined().allSatisfy { $0.text.hasSuffix("– n/a") && $0.high == nil })
    }
}
