import Analysis
import Foundation
import Measurement
import Records
import Testing
import Tier

@testable import Reporting

/// Tests the information that a run's report must show.
@Suite("A run's report")
struct ReadingTests {
    private static func results(_ records: [TrialRecord], problems: [RecordError] = []) -> LoadedResults {
        var run = Fixtures.run
        run.plannedTrials = records.count
        return LoadedResults(path: "example", run: run, records: records, problems: problems)
    }

    /// The same system and clients, differing in what `change` does.
    private static func pair(_ change: (inout TrialRecord) -> Void) -> [TrialRecord] {
        var other = Fixtures.raft
        other.plan.number = 2
        change(&other)
        return [Fixtures.raft, other]
    }

    private static func lines(_ records: [TrialRecord], width: Int = 80) -> [Substring] {
        let text = Report.summary(of: results(records), in: TextStyle(width: width))
        return text.split(separator: "\n").filter { $0.hasPrefix("raft[") }
    }

    @Test("the report tells rows apart by every setting that differs, on a terminal of 80 columns", .slow)
    func settings() throws {
        let synced = Self.lines(Self.pair { $0.plan.durability = .memory })
        #expect(synced.count == 2 && synced[0].contains("synced") && synced[1].contains("memory"), "\(synced)")
        let sizes = Self.lines(Self.pair { $0.plan.workload.valueSize = .fixed(4_096) })
        #expect(sizes[0].contains(" 256 ") && sizes[1].contains(" 4096 "), "\(sizes)")
        let keys = Self.lines(Self.pair { $0.plan.workload.keyCount = 77_777 })
        #expect(keys[1].contains("77,777"), "\(keys)")
        #expect((synced + sizes + keys).allSatisfy { $0.contains("/s") }, "throughput stays")
    }

    @Test("the report lists shared settings above the table")
    func caption() throws {
        let text = Report.summary(
            of: Self.results(Self.pair { $0.plan.durability = .memory }), in: TextStyle(width: 300))
        #expect(text.contains("3 nodes, 16 clients, 16 operations at a time each, closed loop, 50 % get, 50 % put"))
    }

    @Test("the report merges repetitions into one row with their median and range", .slow)
    func repetitions() throws {
        let records = (1...3).map { repetition in
            var record = Fixtures.raft
            (record.plan.number, record.plan.repetition) = (repetition, repetition)
            record.operations[1].completedInWindow = UInt64(repetition) * 10_000
            return record
        }
        #expect(Self.lines(records).count == 1)
        let text = try Report.render(Self.results(records), format: .markdown)
        // 20,000 reads and 10,000 to 30,000 writes in 5 s.
        #expect(text.contains("| 8.00 k/s (6.00 k/s – 10.0 k/s) |"), "\(text)")
    }

    @Test("the report shows the whole window, with an outage at its end")
    func outage() throws {
        var record = Fixtures.raft
        record.timeline = Fixtures.latencies(center: 60_000, perInterval: 100, intervals: 30, seed: 9).timeline
        let steps = TrialTimeline.steps(of: record, most: 100)
        #expect(steps.count == 50)
        #expect(TrialTimeline.emptySpans(in: steps, of: record) == [3...5])
        let chart = try #require(TrialTimeline.chart(of: record, title: "raft"))
        let text = TextRenderer(style: TextStyle(width: 80)).text(Document(title: "", blocks: [.chart(chart)]))
        #expect(text.contains("no service for at least 2.00 s"), "\(text)")
        let course = try #require(text.split(separator: "\n").first { $0.hasPrefix("served a second") })
        #expect(course.contains("▁▁▁▁▁▁▁▁"), "\(course)")
        let wide = TextRenderer(style: TextStyle(width: 200)).text(Document(title: "", blocks: [.chart(chart)]))
        #expect(wide.contains(String(repeating: "▁", count: 20)), "a wide terminal leaves no holes: \(wide)")
    }

    @Test("a table names the kind of operation whose outage it shows", arguments: [nil, "put"])
    func outageOfKind(kind: String?) throws {
        let second: UInt64 = 1_000_000_000
        let records = try ["raft", "zab"].map { name in
            var record = Fixtures.raft
            record.plan.variant = name
            record.plan.faults = [try TimedFault(parsing: "1s kill 0")]
            record.faults = [FaultRecord(fault: "kill 0", afterNanoseconds: second)]
            var period = AvailabilityRecord(
                side: "all", since: "kill 0", fromNanoseconds: second, toNanoseconds: 5 * second, clients: 1, kinds: [],
                longestSilenceNanoseconds: second, servedShare: 0.5)
            period.outages = [OutageRecord(second..<3 * second)]
            period.outages?[0].kind = kind
            record.availability = [period]
            return record
        }
        let text = try Report.render(Self.results(records), format: .markdown)
        #expect(text.contains("2.00 s") && text.contains("2.00 s (put)") == (kind != nil), "\(text)")
    }

    @Test("an outage is shown in full if it takes most of the window and outlasts the restart")
    func longOutage() throws {
        let second: UInt64 = 1_000_000_000
        var record = Fixtures.raft
        record.timeline = Fixtures.latencies(center: 60_000, perInterval: 100, intervals: 10, seed: 9).timeline
        record.plan.faults = try ["1s kill 0", "2s restart 0"].map { try TimedFault(parsing: $0) }
        record.faults = [FaultRecord(fault: "kill 0", afterNanoseconds: second)]
        record.availability = [
            AvailabilityRecord(
                side: "all", since: "kill 0", fromNanoseconds: second, toNanoseconds: 2 * second, clients: 1, kinds: [],
                longestSilenceNanoseconds: second, servedShare: 0)
        ]
        let text = Report.summary(of: Self.results([record]), in: TextStyle(width: 200))
        #expect(text.contains("time without service was at least 4.00 s"), "\(text)")
        #expect(text.contains("no service for at least 4.00 s"), "\(text)")
    }

    @Test("a partial outage after a second fault isn't laid on the first alone", arguments: [UInt64(1), 3])
    func laterPartialOutage(start: UInt64) throws {
        let second: UInt64 = 1_000_000_000
        var record = Fixtures.raft
        record.plan.faults = try ["1s pause 0", "3s pause 1"].map { try TimedFault(parsing: $0) }
        record.faults = record.plan.faults.map { FaultRecord(fault: $0.text, afterNanoseconds: $0.afterNanoseconds) }
        let outage = OutageRecord(start * second..<(start + 1) * second, hasFailures: true)
        record.disruptions = DisruptionRecord(outages: [], partialOutages: [outage], leaders: [], inDoubt: 0)
        #expect(FirstFault.sequel(in: ResultRow.all(of: [record])).isEmpty == (start == 1))
    }

    @Test("a wait for lost requests is named if it is far longer than their outage", arguments: [UInt64(1), 5])
    func lostRequests(seconds: UInt64) throws {
        let second: UInt64 = 1_000_000_000
        var record = Fixtures.raft
        record.plan.faults = [try TimedFault(parsing: "1s kill 0")]
        record.faults = [FaultRecord(fault: "kill 0", afterNanoseconds: second)]
        var period = AvailabilityRecord(
            side: "all", since: "kill 0", fromNanoseconds: second, toNanoseconds: 5 * second, clients: 1, kinds: [],
            longestSilenceNanoseconds: second, servedShare: 0.5)
        period.outages = [OutageRecord(second..<2 * second, hasFailures: true)]
        record.availability = [period]
        var wait = OutageRecord(second..<(1 + seconds) * second, hasFailures: false)
        wait.end = .idle
        record.disruptions = DisruptionRecord(outages: [], partialOutages: [wait], leaders: [], inDoubt: 0)
        let text = SingleRun(row: ResultRow.all(of: [record])[0]).findings.map(\.text).joined()
        #expect(text.contains("got no answer, and their users waited") == (seconds == 5), "\(text)")
    }

    @Test("the sides of a later partition aren't named for the first fault")
    func laterPartition() throws {
        var record = Fixtures.partitioned
        record.faults[0].fault = "kill 0"
        let fault = try #require(FirstFault(record))
        #expect(fault.minorityOutage == nil && fault.outage?.nanoseconds == 12_000_000)
    }

    @Test("the report describes a fault's impact on clients")
    func faults() throws {
        #expect(
            [Fixtures.partitioned].sentences == [
                "After a client and node 2 were cut off from the rest, on the side with most nodes, with raft (violated, "
                    + "generator-limited), the longest time without service was 12.0 ms; on the cut-off side, the "
                    + "longest time without service was 1.00 s; the number of failed operations was 1,001. The "
                    + "verdict is violated (linearizable)."
            ])
    }

    @Test("a report says so if a bare algorithm stands beside a product")
    func unequalWork() {
        var product = Fixtures.raft
        product.subjectVersion = "3.4.23"
        var file = Fixtures.raft
        file.plan.systemFile = "mine.yaml"
        let groups = [[Fixtures.raft, product], [product], [Fixtures.raft], [file, product], [file, Fixtures.raft]]
        let said = groups.map { records in
            Doubts.sentences(for: Self.results(records)).contains { $0.topic == "Unequal work" }
        }
        #expect(said == [true, false, false, false, true])
    }

    @Test("a noisy host doesn't hide that operations failed")
    func gravestReason() {
        var record = Fixtures.raft
        record.validity.refuse(.noisyHost, "busy")
        record.validity.refuse(.errors, "all failed")
        #expect(Doubts.sentences(for: Self.results([record])).first?.text.hasSuffix("relied upon: errors.") == true)
    }

    @Test("an interrupted trial says how long it measured")
    func stoppedEarly() {
        var record = Fixtures.raft
        (record.isInterrupted, record.windowNanoseconds) = (true, 354_000_000)
        let results = Self.results([record], problems: [.cutOff(path: "example", trials: 1, planned: 1)])
        #expect(Doubts.incomplete(results).map { $0.text.hasSuffix("for only 354 ms.") } == [true])
    }

    @Test("the report begins with the violations")
    func violations() {
        let sentences = Answers(Fixtures.results).summary
        #expect(sentences.first?.tone == .bad)
        #expect(sentences.first?.text.contains("no order explains key k7") == true)
    }

    @Test("the report names the server that really answered")
    func external() {
        var record = Fixtures.raft
        record.plan.subject = .external
        record.plan.connect = ["127.0.0.1:6379"]
        record.subjectVersion = "redis 7.0.15"
        let text = Report.summary(of: Self.results([record]), in: TextStyle(width: 100))
        #expect(text.contains("redis 7.0.15") && !text.contains("raft["), "\(text)")
    }

    @Test(
        "the report mentions missing trials and damaged or newer files in every format",
        arguments: ReportFormat.allCases)
    func problems(format: ReportFormat) throws {
        let newer = RecordError.newerSchema(
            path: "trials/1.json", found: "coordbench.trial/9", newest: "coordbench.trial/1")
        for records in [[], [Fixtures.jump]] {
            let results = Self.results(records, problems: [newer, .truncated(path: "trials/2.json")])
            let text = try Report.render(results, format: format)
            if format == .csv { continue }
            #expect(text.contains("use the newer coordbench") && text.contains("is truncated"))
        }
        let text = Report.summary(of: Self.results([]), in: TextStyle(width: 40))
        #expect(text.contains("No trial was measured."))
    }

    @Test(
        "the HTML report is self-contained, and stays below a megabyte for a run the size of the default suite", .slow
    )
    func page() throws {
        let records = (1...70).map { number in
            var record = Fixtures.raft
            record.plan.number = number
            record.plan.workload.keyCount = number
            return record
        }
        let page = try Report.render(Self.results(records), format: .html)
        #expect(!page.contains("http") && !page.contains("src=\"/") && !page.contains("@import"))
        #expect(page.utf8.count < 1_000_000, "\(page.utf8.count)")
    }
}

/// Tests the terminal output of every report.
@Suite("On a terminal")
struct TerminalTests {
    private static var comparison: ComparisonOutcome { ComparisonReportTests.outcome }

    private static func texts(_ style: TextStyle) throws -> [String] {
        [
            Report.summary(of: Fixtures.results, in: style), ComparisonReport.text(of: comparison, in: style),
            try GateReportTests.report.text(.human, in: style),
        ]
    }

    @Test("no line is too long, and verdicts stay", arguments: [30, 40, 80, 120])
    func width(columns: Int) throws {
        for text in try Self.texts(TextStyle(width: columns)) {
            for line in text.split(separator: "\n") { #expect(line.count <= columns, "\(line)") }
        }
        let run = Report.summary(of: Fixtures.results, in: TextStyle(width: columns))
        #expect(run.contains("verdict") && run.contains("violated"))
    }

    @Test("without UTF-8 everything is ASCII, and nothing is lost")
    func ascii() throws {
        let texts = try Self.texts(TextStyle(width: 100, isUnicode: false))
        for text in texts { #expect(text.allSatisfy { $0.isASCII }, "\(text.filter { !$0.isASCII })") }
        // The gate has a control character, which no terminal shows.
        #expect(!texts[0].contains("?") && !texts[1].contains("?"))
    }

    @Test("colours appear only on request, and don't change the text")
    func colours() throws {
        let plain = try Self.texts(TextStyle())
        #expect(plain.allSatisfy { !$0.contains("\u{1B}") })
        let coloured = try Self.texts(TextStyle(isColoured: true))
        #expect(coloured[0].contains("\u{1B}[31mviolated\u{1B}[0m"))
        for (coloured, plain) in zip(coloured, plain) {
            var bare = coloured
            for code in ["0", "1", "31", "32", "33"] { bare = bare.replacing("\u{1B}[\(code)m", with: "") }
            #expect(bare == plain)
        }
    }

    @Test("a strip shows the dip where it is")
    func strip() {
        #expect(Strip.text([8, 8, 0, 4, 8]) == "██▁▅█")
        #expect(Strip.fullRate(of: [0, 8, 8, 8, 8, 100]) == 10 && Strip.fullRate(of: [0, 8]) == 8)
        #expect(Strip.text([]) == "")
        #expect(Strip.text([Double](repeating: 1, count: 600), width: 60).count == 60)
    }
}
