import Measurement
import Records
import Testing

@testable import Reporting

@Suite("Latency, fairness and costs in a summary")
struct MeasureTests {
    private static func operation(_ kind: String, _ modes: KeyValuePairs<UInt64, UInt64>) -> OperationRecord {
        var latency = LatencyHistogram()
        for (nanoseconds, count) in modes { latency.record(nanoseconds, count: count) }
        return OperationRecord(kind: kind, completed: latency.totalCount, latency: latency)
    }

    private static func median(of record: TrialRecord) -> Double? { Metric.named("p50")?.number(in: .whole(record)) }

    @Test("a histogram shows two modes in their shares, and the starved client is named")
    func modes() throws {
        let record = TrialRecord.made("raft").with {
            $0.operations = [Self.operation("put", [110_000: 8_000, 22_000_000: 2_000])]
            $0.setCompletedPerClient([3_250, 3_250, 250, 3_250])
        }
        let histogram = try #require(TrialLatency(row: ResultRow.all(of: [record])[0]).histogram(mostBuckets: 12))
        let filled = histogram.rows.filter { $0.share != 0 }.map { [$0.label] + $0.cells }
        #expect(filled == [["100 µs – 200 µs", "80 %", "8,000"], ["20 ms – 50 ms", "20 %", "2,000"]])
        #expect([record].glance.contains("c2 got 10 % of an even share"))
    }

    @Test("a percentile that a fault's outage decides is shown without an interval", arguments: [100, 10_000])
    func percentileInOutage(count: UInt64) throws {
        var record = TrialRecord.made("raft")
        record.operations = [Self.operation("put", [1_000_000: count / 10 * 9, 2_000_000_000: count / 10])]
        record.operations[0].effectiveSamples = [EffectiveSample(quantile: 0.99, size: 10)]
        record.plan.arrival = .constant(perSecond: 1_000)
        let text = { Figure.p99.cell(of: ResultRow.all(of: [record])[0]).text }
        #expect(text() == "n/a")
        record.plan.faults = [try TimedFault(parsing: "1s kill 0")]
        #expect((text() == "n/a") == (count == 100))
        let other = record.with { $0.plan.variant = "zab" }
        #expect([record, other].glance.contains("p99") == (count > 100))
    }

    @Test("the bars add up to all operations, with outliers and those that weren't served", arguments: [4, 8, 12])
    func sum(mostBuckets: Int) throws {
        let record = TrialRecord.made("raft").with {
            $0.operations = [Self.operation("put", [0: 1, 900: 50_000, 1_000_000: 50_000, 9_000_000_000: 2])]
            $0.operations[0].unserved = Self.operation("", [5: 7]).latency
        }
        let histogram = try #require(
            TrialLatency(row: ResultRow.all(of: [record])[0]).histogram(mostBuckets: mostBuckets))
        #expect(histogram.rows.compactMap { Int($0.cells[1].filter(\.isNumber)) }.reduce(0, +) == 100_010)
    }

    @Test("the headline latency leaves out releases and aborts, and the counts keep them")
    func headline() {
        let lock = TrialRecord.made("lock-server", family: .locks, mix: "acquire").with {
            $0.operations = [Self.operation("acquire", [80_000_000: 100]), Self.operation("release", [300: 101])]
        }
        #expect(Self.median(of: lock) == 80_000_000 && MetricRow.whole(lock).operation.completed == 201)
        let bank = TrialRecord.made("2pc", family: .commit, mix: "transfer").with {
            $0.operations = [Self.operation("transfer", [300: 900, 5_000_000: 100])]
            $0.operations[0].declined = Self.operation("", [300: 900]).latency
        }
        #expect(Self.median(of: bank) == 5_000_000 && MetricRow.whole(bank).operation.servedShare == 1)
        #expect([bank].glance.contains(/aborted +300 ns/))
    }

    @Test("a kind that always aborts gets no latency from the operations of an outage")
    func abortedKind() {
        let bank = TrialRecord.made("2pc", family: .commit, mix: "transfer=9,overdraft=1").with {
            $0.operations = [Self.operation("transfer", [300: 900]), Self.operation("overdraft", [300: 100])]
            $0.operations[1].declined = $0.operations[1].latency
            $0.operations[1].unserved = Self.operation("", [1_000_000_000: 5]).latency
        }
        let names = TrialLatency(row: ResultRow.all(of: [bank])[0]).table.rows.map { $0[0].text }
        #expect(names == ["transfer", "aborted"])
    }

    @Test("the spectrum of a lookup keeps its nanoseconds")
    func spectrum() {
        let record = TrialRecord.made("ring").with { $0.operations = [Self.operation("lookup", [7: 100])] }
        #expect(HistogramExport.files(of: record)[1].text.contains("0.000007 "))
    }

    @Test("locks show their fairness and longest wait at any width", arguments: [30, 80])
    func locks(width: Int) {
        let records = [("redis-lock", [9_000, 1_000] as [UInt64]), ("lock-server", [500, 500])].map { name, counts in
            TrialRecord.made(name, family: .locks, mix: "acquire").with { $0.setCompletedPerClient(counts) }
        }
        let text = Report.glance(at: records.results, in: TextStyle(width: width))
        #expect(text.contains("fairness") && text.contains("0.610") && text.contains("longest wait"), "\(text)")
        #expect(records.glance.contains("lock-server was fairest, and redis-lock least fair"))
    }

    @Test("the cost that differs most stands beside a ranking")
    func cost() {
        let records = [("paxos", 120_000 as UInt64, 1_500 as UInt64), ("raft", 30_000, 1_000)].map {
            name, messages, syncs in
            TrialRecord.made(name).with { $0.counters = TrafficCounters(messages: messages, syncs: syncs) }
        }
        #expect(records.boards[0].remarks == ["For an operation, paxos sent 12 messages between nodes, and raft 3."])
    }

    @Test("an answer that was printed early isn't printed again")
    func early() throws {
        let records = ["a", "b", "c"].flatMap { group in
            ["raft", "zab"].map { name in
                TrialRecord.made(name) {
                    $0.group = group
                    $0.givenQuestion = "Why \(group)?"
                }
            }
        }
        var early = try #require(EarlyAnswers(of: records.map(\.plan)))
        let printed = records.prefix(3).map { early.add($0, in: TextStyle())?.prefix(6) }
        #expect(printed == [nil, "Why a?", nil])
        let rest = Report.glance(at: records.results, in: TextStyle(), after: early)
        #expect(!rest.contains("Why a?") && rest.contains("Why b?"))
    }
}
