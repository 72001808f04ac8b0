import Measurement
import Records
import Testing

@testable import Reporting

@Suite("The claims of each family")
struct TopicTests {
    @Test("a percentile among unserved operations is stated as a lower bound")
    func lowerBound() {
        var unserved = LatencyHistogram()
        unserved.record(949_000_000, count: 10_000)
        let record = TrialRecord.made("redis").with { $0.operations[0].unserved = unserved }
        #expect(
            [record].sentences == [
                "With redis (50 % served), the throughput was 10.0 k/s; the 99th percentile of latency was at least 949 ms."
            ])
    }

    @Test("a percentile that the table calls n/a isn't stated")
    func tooFewSamples() {
        #expect(
            [TrialRecord.made("raft", rate: 100)].sentences == [
                "With raft, the throughput was 100 /s; there were too few samples for the 99th percentile of latency."
            ])
    }

    @Test("open loops state their latencies without a winner")
    func openLoop() {
        let trials = ["raft", "zab"].map { TrialRecord.made($0) { $0.arrival = .poisson(perSecond: 10_000) } }
        #expect(trials.sentences == ["The 99th percentile of latency was 100 µs with both."])
    }

    @Test("a thread lock kept the order of arrival only if it was checked and no repetition had an overtake")
    func order() {
        func lock(_ name: String, overtakes: Double, isChecked: Bool = true) -> TrialRecord {
            .made(
                name, family: .locks, subject: .threads, mix: "acquire",
                proving: isChecked ? ["first-come-first-served"] : ["mutual-exclusion"],
                extras: ["overtakes": overtakes])
        }
        let trials =
            [0, 1, 0, 23, 0].map { lock("spin-then-park", overtakes: $0) }
            + [lock("mcs", overtakes: 0), lock("tas", overtakes: 0, isChecked: false)]
        #expect(trials.sentences.last == "mcs served the audited requests in the order of arrival.")
        let page = Report.summary(of: trials.results, in: TextStyle(width: 300))
        #expect(page.contains("16 threads are more than the 2 processors"))
    }

    private static func lock(_ name: String, proving: [String], _ extras: [String: Double]) -> TrialRecord {
        .made(name, family: .locks, mix: "acquire", proving: proving, extras: extras)
    }

    @Test("fencing is credited only to locks that have it")
    func fencing() {
        let fenced = Self.lock(
            "raft-lock", proving: ["mutual-exclusion", "fencing"],
            ["lock_overlaps": 7, "stale_writes_refused": 5, "stale_writes_accepted": 0])
        let unfenced = Self.lock("redlock", proving: ["mutual-exclusion"], ["lock_overlaps": 9])
        #expect(
            [fenced, unfenced].sentences.suffix(3) == [
                "The number of grants while a user whose lease or connection had ended was still at work was 7 with "
                    + "raft-lock and 9 with redlock.",
                "With raft-lock, the number of late writes that fencing tokens stopped was 5.",
                "redlock gave no fencing tokens, so nothing stops the writes of such a user.",
            ])
        let leaky = fenced.with { $0.setExtra("stale_writes_accepted", 2) }
        #expect([leaky].sentences.last == "With raft-lock, the number of late writes that were accepted was 2.")
        #expect(![leaky].sentences.joined().contains("stopped"))
    }

    @Test("the overlaps of a violated lock aren't blamed on leases")
    func realOverlaps() {
        let broken = Self.lock("redlock", proving: ["mutual-exclusion"], ["lock_overlaps": 9]).violated
        #expect(![broken].sentences.joined().contains(" lease"))
    }

    @Test("a ranking of placements states the condition that it applied")
    func placement() {
        func function(_ name: String, _ lookup: Double, fullest: Double = 1.02, _ facts: [String]) -> TrialRecord {
            var extras = [
                "lookup_ns": lookup, "balance_max_over_mean": fullest, "balance_max_over_mean_by_chance": 1.02,
            ]
            for fact in facts { extras[fact] = 1 }
            return TrialRecord.made(
                name, rate: 1e6 / lookup, family: .placement, subject: .function, mix: "lookup", extras: extras
            ) { $0.clients = 1 }.inTurns()
        }
        let consistent = ["moves_least", "removes_any_node"]
        let trials = [
            function("modulo", 4, []), function("ring", 10, fullest: 1.27, consistent + ["takes_weights"]),
            function("memento", 20, consistent), function("rendezvous", 400, consistent),
        ]
        let sentences = trials.sentences
        #expect(sentences[0].hasPrefix("modulo was fastest at 4 ns a lookup: 2.5 times as fast as ring"))
        #expect(
            sentences[1].hasPrefix(
                "Of the systems that fill no node more than 10 % above random placement, move only the keys that must move "
                    + "and let any node leave, memento was fastest at 20 ns"))
        #expect(sentences[2].hasSuffix("only ring was measured: the mean time of a lookup was 10 ns."))
        let table = Topic.capabilities(of: Contest.all(of: trials)[0])
        #expect(table.rows[0].prefix(5).map(\.text) == ["modulo", "the last only", "no", "grows", "no"])
        #expect(table.rows[1].prefix(5).map(\.text) == ["ring", "yes", "yes", "grows", "yes"])
    }

    @Test("half-done and parked transfers are reported for the systems that had them")
    func sagas() {
        let saga = TrialRecord.made(
            "saga", family: .commit, mix: "transfer", extras: ["dirty_audits_share": 0.5, "half_done_ns": 1_200_000]
        ).with { $0.events = [NamedCount(name: "transactionParked", count: 7)] }
        let sentences = [.made("2pc", family: .commit, mix: "transfer"), saga].sentences
        #expect(
            sentences.dropFirst() == [
                "With saga, the share of audits that saw a half-done transfer was 50 %; the mean time for which a transfer "
                    + "was half done was 1.20 ms.",
                "The median latency of a transfer between two participants was 100 µs with both.",
                "With saga, the number of transactions that need manual intervention (PARKED lists them) was 7.",
            ])
    }
}
