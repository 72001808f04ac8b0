import ProtocolKit
import Records
import Testing
import Verification

@testable import Reporting

extension [TrialRecord] {
    var boards: [Board] {
        var marks = DoubtMarks()
        return Question.all(of: self).shown.map { $0.board(&marks) }
    }

    var glance: String { Report.glance(at: results, in: TextStyle(width: 200, isWrapped: false)) }
}

@Suite("The summary of a run")
struct SummaryTests {
    private static func row(_ name: String, _ rate: Double, _ factors: [Double] = [0.995, 1.005]) -> TrialRecord {
        TrialRecord.made(name, rate: rate).inTurns(factors)
    }

    @Test("a lock's verdict names the two holders that its promise allows", arguments: [0.0, 45])
    func overlaps(count: Double) {
        let record = TrialRecord.made("lock", family: .locks, mix: "acquire", extras: ["lock_overlaps": count])
        #expect([record].glance.contains("two holders after a lease") == (count > 0))
    }

    @Test(
        "a comparison leaves coordbench's own hold out of outages, and ranks no latency that has it",
        arguments: [UInt64(1), 400])
    func hold(milliseconds: UInt64) throws {
        let records = try [("always", 500), ("everysec", 100)].map { (name: String, outage: UInt64) in
            try TrialRecord.made(name).struck("power-off 0", as: "power-off 0", role: nil, outage: outage * 1_000_000)
                .with {
                    $0.faults[0].reachedAfterNanoseconds = (300 + (name == "always" ? milliseconds : 1)) * 1_000_000
                    $0.availability[0].outages = [
                        OutageRecord(300_000_000..<(300 + outage) * 1_000_000, hasFailures: true)
                    ]
                }
        }
        let board = try #require(records.boards.first)
        let holds = "before the loss: 400 ms with always, 1.00 ms with everysec."
        let expected = milliseconds == 400 ? ["99.0 ms", "100 ms"] : ["100 ms", "500 ms"]
        #expect(board.rows.map(\.cells[0]) == expected, "\(board.conclusion)")
        let details = try #require(Claim.fault(Contest(rows: ResultRow.all(of: records))).sentence)
        #expect(details.contains("from the loss until full service was 99.0 ms"), "\(details)")
        #expect(details.contains("includes coordbench's hold") && !details.contains("share"), "\(details)")
        let asked = records.map { $0.with { $0.plan.givenAnswer = "latency_p99_ns" } }
        let ofLatency = try #require(asked.boards.first)
        #expect(ofLatency.columns.first?.contains("p99") == true)
        #expect(ofLatency.conclusion.hasSuffix(holds) == (milliseconds == 400))
        #expect(ofLatency.rows.allSatisfy { $0.share == nil } == (milliseconds == 400))
    }

    @Test("the first screen says when other work may have disturbed a trial", arguments: [false, true])
    func uncheckedNoise(isBusy: Bool) throws {
        var record = try TrialRecord.made("raft")
        if isBusy { record.validity.note(.noiseUnchecked, "tasks waited for a processor") }
        #expect([record].glance.contains("The processors were busy") == isBusy)
    }

    @Test("a pass of several trials names promises that differ", arguments: ["linearizable", "eventual"])
    func differentPromises(second: String) {
        let records = zip(["first", "second"], ["linearizable", second]).map { name, promise in
            TrialRecord.made(name).with { $0.promise = promise }
        }
        #expect(records.glance.contains("which differ: linearizable against eventual") == (second == "eventual"))
    }

    @Test("a trial that has lost writes hasn't earned eventual consistency", arguments: [false, true])
    func earnedAfterLoss(isViolated: Bool) throws {
        let crash = try TimedFault(parsing: "1s kill 0")
        var record = TrialRecord.made("raft") { $0.faults = [crash] }
        record.consistency = ConsistencyEvidence(
            levels: [.init(model: .eventual, verdict: .correct)], staleness: .init())
        if isViolated { record = record.judged(.violated(Counterexample(summary: "a write is lost"))) }
        #expect(FaultSection.earned(record).hasPrefix(isViolated ? "no invented values" : "eventual"))
    }

    @Test("service isn't called back if it fails for longer afterwards", arguments: [UInt64(50), 250])
    func relapse(milliseconds: UInt64) throws {
        let records = try ["always", "everysec"].map { name in
            try TrialRecord.made(name).struck("power-off 0", as: "power-off 0", role: nil, outage: .milliseconds(350))
                .with {
                    $0.faults[0].reachedAfterNanoseconds = .milliseconds(550)
                    $0.availability[0].outages = [300..<650, 700..<700 + milliseconds].map { (span: Range<UInt64>) in
                        OutageRecord(
                            .milliseconds(span.lowerBound) ..< .milliseconds(span.upperBound), hasFailures: true)
                    }
                }
        }
        let board = try #require(records.boards.first)
        let expected = milliseconds == 50 ? ["back after", "with our hold"] : ["no service for"]
        #expect(Array(board.columns.prefix(board.essentialColumns)) == expected)
        #expect([records[0]].glance.contains("full service returned") == (milliseconds == 50))
    }

    @Test("a comparison tells the outage of some operations from that of all")
    func partialOutages() throws {
        let records = try [("quick", 100, 650), ("slow", 300, 500)].map { (name: String, all: UInt64, some: UInt64) in
            try TrialRecord.made(name).struck("kill 0", as: "kill 0", role: nil, outage: .milliseconds(all)).with {
                let start = UInt64.milliseconds(300)
                $0.availability[0].outages = [OutageRecord(start..<start + .milliseconds(all), hasFailures: true)]
                let partial = OutageRecord(start..<start + .milliseconds(some), hasFailures: true)
                $0.disruptions = DisruptionRecord(outages: [], partialOutages: [partial], leaders: [], inDoubt: 0)
            }
        }
        let board = try #require(records.boards.first)
        #expect(board.columns.prefix(board.essentialColumns) == ["some unserved for", "none served for"])
        #expect(board.conclusion.hasPrefix("The outage of some operations was 1.3 times as long with quick"))
        #expect(board.remarks.first?.hasPrefix("The outage of all operations was 3") == true, "\(board.remarks)")
    }

    @Test("an outage that began after a fault's end isn't put down to the fault", arguments: [UInt64(300), 850])
    func outageAfterEnding(from: UInt64) throws {
        let record = try TrialRecord.made("raft").struck("kill 0", as: "kill 0", role: nil, outage: 0).with {
            var ending = $0.availability[0]
            ending.since = "restart 0"
            (ending.fromNanoseconds, ending.toNanoseconds) = (.milliseconds(800), .seconds(1))
            $0.availability.append(ending)
            let outage = OutageRecord(.milliseconds(from) ..< .milliseconds(from + 100), hasFailures: true)
            $0.availability[0].outages = from < 800 ? [outage] : []
            $0.availability[1].outages = from < 800 ? [] : [outage]
        }
        #expect([record].glance.contains("began only after 'restart 0'") == (from > 800), "\([record].glance)")
    }

    @Test("negative times in a violation's story are explained", arguments: [UInt64(1), 3])
    func negativeTimes(start: UInt64) throws {
        let event = Counterexample.Event(
            actor: "client 0", label: "put k", startNanoseconds: .seconds(start), endNanoseconds: .seconds(4))
        var example = Counterexample(summary: "lost", events: [event])
        example.windowStartNanoseconds = .seconds(2)
        let glance = [TrialRecord.made("raft").judged(.violated(example))].glance
        #expect(glance.contains("Negative times are before the window") == (start == 1), "\(glance)")
    }

    @Test(
        "a sentence says who is ahead of whom, and no more than the blocks show",
        arguments: [
            ([row("raft", 12_000), row("zab", 10_000)], "raft was fastest, 20 % faster than zab."),
            ([row("raft", 10_100), row("zab", 10_000)], "raft and zab are too close to call."),
            ([row("raft", 15_000, [0.5, 1.5]), row("zab", 10_000)], "raft and zab varied too much to be ranked."),
            (
                [row("abd", 30_000), row("raft", 10_100), row("zab", 10_000)],
                "abd was fastest, 3.0 times as fast as raft. raft and zab are too close to call."
            ),
            (
                [row("raft", 10_100), row("zab", 10_000), row("abd", 5_000)],
                "raft and zab are too close to call. Both were faster than abd."
            ),
            (
                [row("raft", 12_000), row("zab", 11_000, [0.3, 1.7]), row("abd", 8_000)],
                "raft and zab are too close to call. raft was 50 % faster than abd."
            ),
            ([row("raft", 12_000), .made("zab")], "No winner is named: they weren't measured in turns."),
            (
                [row("raft", 90_000).violated, row("zab", 10_000)],
                "A promise was broken with raft (linearizable), but not with zab."
            ),
        ])
    func conclusion(records: [TrialRecord], expected: String) {
        #expect(records.boards.map(\.conclusion) == [expected])
        #expect(records.boards[0].rows.contains(where: \.isWinner) == expected.contains("was fastest"))
    }

    @Test("a lead over a system that its adapters have held back says so")
    func busyAdapters() {
        let slow = Self.row("mine", 10_000).with { $0.warnings = [$0.warningOfBusyAdapters] }
        #expect([Self.row("zab", 20_000), slow].boards[0].conclusion.hasSuffix("mine was held back by its adapters."))
    }

    @Test("a winner that promises less says so")
    func weakerWinner() {
        let (fast, slow) = (Self.row("zab", 20_000).with { $0.promise = "sequential" }, Self.row("raft", 10_000))
        #expect(
            [fast, slow.with { $0.promise = "linearizable" }].boards[0].conclusion.hasSuffix(
                "; it promises sequential."))
    }

    @Test(
        "a label has only what differs",
        arguments: [
            (["2pc[vote-timeout=200]", "3pc[vote-timeout=200]"], ["2pc", "3pc"]),
            (["raft[batch=1]", "raft[batch=64]"], ["batch=1", "batch=64"]),
            (["raft", "raft[batch=1]"], ["raft", "batch=1"]),
            (
                ["mvcc[level=serializable]", "mvcc[level=read-committed]", "2pl"],
                ["mvcc serializable", "mvcc read-committed", "2pl"]
            ),
        ])
    func labels(names: [String], expected: [String]) {
        let rows = ResultRow.all(of: names.map { .made($0) })
        #expect(rows.map { RowLabels(rows)[$0] } == expected)
    }

    @Test("a doubt is one sign on its rows, and is explained once")
    func doubts() {
        let noisy = ["raft", "zab"].map { Self.row($0, 10_000).with { $0.validity.refuse(.noisyHost, "busy") } }
        let records = noisy + [Self.row("abd", 5_000).judged(.unknown(reason: "no read"))]
        #expect(records.boards[0].rows.map(\.mark) == ["*", "*", "unproved"])
        #expect(records.glance.ranges(of: "Noisy host").count == 1)
        #expect(records.glance.hasPrefix("! 1 of 3 trials can't be proved correct"))
    }

    @Test("errors that a fault explains are a result, and other errors a doubt")
    func errors() throws {
        let failing = TrialRecord.made("raft").with { $0.validity.refuse(.errors, "the system never recovered") }
        let struck = try failing.struck("kill leader", as: "kill 0", role: "leader", outage: 400_000_000)
        #expect([failing].glance.contains("Errors: operations failed"))
        #expect(![struck].glance.contains("Errors:") && [struck].glance.contains("without service was 400 ms"))
        #expect(!(try Report.render([struck].results, format: .markdown)).contains("relied upon"))
        #expect(!struck.validity.isValid, "columns and exit codes follow this")
        #expect([struck.with { $0.validity.refuse(.generatorLimited, "late") }].glance.contains("Generator-limited"))
    }

    @Test("service that returns after the window isn't called missing")
    func lateService() throws {
        let late = TrialRecord.made("raft").with {
            $0.validity.refuse(.errors, "service came back only after the window")
        }
        let struck = try late.struck("kill leader", as: "kill 0", role: "leader", outage: 400_000_000)
        #expect([struck].glance.contains("had full service again only after the window"))
    }

    @Test("a saga's wrong sums are explained")
    func wrongSums() {
        let saga = TrialRecord.made("saga", family: .commit, mix: "transfer").with {
            $0.setExtra("dirty_audits_share", 0.8)
        }
        #expect([saga].glance.contains("80 % of the audits saw a half-done transfer"))
        #expect(![saga.violated].glance.contains("allows that"))
    }

    @Test("nothing is concluded from a fault that didn't happen")
    func missedFault() throws {
        let records = try ["raft", "zab"].map { name in
            try TrialRecord.made(name).struck("kill leader", as: "kill 0", role: nil, outage: 1).with {
                $0.faults[0].failure = "missed"
            }
        }
        #expect(
            records.boards[0].conclusion
                == "'kill leader' didn't happen as planned, so nothing is said about its effect.")
    }

    @Test("gaps as short as an operation aren't compared as outages")
    func noOutage() throws {
        let records = try [("raft", 400_000), ("zab", 900_000)].map { name, gap in
            try TrialRecord.made(name).struck("kill follower", as: "kill 1", role: "follower", outage: UInt64(gap))
        }
        #expect(records.boards[0].conclusion == "Service went on: no gap was longer than 900 µs.")
        let unended = records.map { $0.with { $0.validity.refuse(.errors, "no put succeeded after the fault") } }
        #expect(unended.boards[0].conclusion.contains("went on") == false)
    }

    @Test("an outage that outlasts the window isn't called one of only some operations")
    func outageBeyondWindow() throws {
        var record = try TrialRecord.made("mine", subject: .external).struck(
            "kill 0", as: "kill 0", role: nil, outage: 300_000_000)
        record.availability[0].outages = [OutageRecord(700_000_000..<1_000_000_000, end: .window, hasFailures: true)]
        let whole = OutageRecord(700_000_000..<4_000_000_000, hasFailures: true)
        record.disruptions = DisruptionRecord(outages: [], partialOutages: [whole], leaders: [], inDoubt: 0)
        let text = try #require(RunSummary([record].results).single).findings.map(\.text).joined(separator: " ")
        #expect(text.contains("The window ended 300 ms into that outage.") && !text.contains("some operations"))
    }

    @Test("the details say too that an outage hit only some operations", arguments: [true, false])
    func partialOutageInDetails(isPartial: Bool) throws {
        var record = try TrialRecord.made("mine", subject: .external).struck(
            "kill 0", as: "kill 0", role: nil, outage: 1_000_000)
        let partial = isPartial ? [OutageRecord(500_000_000..<900_000_000, hasFailures: true)] : []
        record.disruptions = DisruptionRecord(outages: [], partialOutages: partial, leaders: [], inDoubt: 0)
        let contest = Contest(rows: [try #require(RunSummary([record].results).single).row])
        #expect(Claim.fault(contest).sentence?.contains("only some operations") == isPartial)
    }

    @Test("an outage from before the fault is called that", arguments: [(0, true), (900, false)] as [(UInt64, Bool)])
    func olderOutage(milliseconds: UInt64, isOlder: Bool) throws {
        var record = try TrialRecord.made("mine", subject: .external).struck(
            "kill 0", as: "kill 0", role: nil, outage: 1_000_000)
        record.windowNanoseconds = .seconds(5)
        record.faults = [FaultRecord(fault: "kill 0", afterNanoseconds: .seconds(1))]
        let partial = OutageRecord(.milliseconds(milliseconds) ..< .seconds(3), hasFailures: true)
        record.disruptions = DisruptionRecord(outages: [], partialOutages: [partial], leaders: [], inDoubt: 0)
        let findings = try #require(RunSummary([record].results).single).findings
        #expect(findings.contains { $0.text.contains("before any fault") } == isOlder)
    }

    @Test("rings that are compared by their moved keys are compared by their balance too")
    func balanceOfRings() {
        let records = [("few", 0.077, 1.6), ("many", 0.095, 1.1)].map { name, moved, fullest in
            TrialRecord.made(
                name, family: .placement, subject: .function, mix: "lookup",
                extras: ["keys_moved_fraction": moved, "balance_max_over_mean": fullest]
            ) { $0.givenAnswer = "keys_moved_fraction" }
        }
        #expect(records.boards[0].remarks.contains { $0.contains("times as high with few") })
    }

    @Test("a scenario's question is the title, and its answer the first figure")
    func question() {
        let records = ["raft", "zab"].map { name in
            TrialRecord.made(name) { ($0.givenQuestion, $0.givenAnswer) = ("Who waits?", "latency_p50_ns") }
        }
        #expect(records.boards[0].title == "Who waits?" && records.boards[0].columns[0] == "p50")
        #expect(TrialSetting.ownAnswers.allSatisfy { Figure.answering($0, among: []) != nil })
    }

    @Test("a missed write is called lost only if a node died before the read", arguments: [(900, true), (250, false)])
    func lostWrite(readMilliseconds: UInt64, isLost: Bool) throws {
        let (start, read) = (UInt64.seconds(50), UInt64.seconds(50) + .milliseconds(readMilliseconds))
        var example = Counterexample(
            summary: "formal",
            events: [
                .init(
                    actor: "client 1", label: "put k1 #123456", startNanoseconds: start, endNanoseconds: start + 1_000),
                .init(
                    actor: "client 2", label: "get k1 → #654321", startNanoseconds: read, endNanoseconds: read + 1_000,
                    isOffender: true),
            ])
        example.symptom = .missedWrite
        var record = try TrialRecord.made("raft").struck("kill leader", as: "kill 0", role: "leader", outage: 1).judged(
            .violated(example))
        record.placeViolations(windowStart: start)
        let text = [record].glance
        #expect(text.contains(isLost ? "✗ VIOLATED: an acknowledged write was lost" : "✗ VIOLATED: a read missed"))
        #expect(text.contains(/300\.000 ms +fault +kill 0 \(the leader\)/) == isLost)
        #expect(text.contains("get k1 → value B  ← wrong") && text.contains("coordbench run raft"))
    }

    @Test(
        "a wrong answer that came after a fault says so, although its request came before",
        arguments: [250, 900] as [UInt64])
    func lateAnswer(milliseconds: UInt64) throws {
        let start = UInt64.seconds(50)
        let read = Counterexample.Event(
            actor: "client 2", label: "get k1", startNanoseconds: start,
            endNanoseconds: start + .milliseconds(milliseconds), isOffender: true)
        var record = try TrialRecord.made("raft").struck("kill leader", as: "kill 0", role: "leader", outage: 1).judged(
            .violated(Counterexample(summary: "formal", events: [read])))
        record.placeViolations(windowStart: start)
        #expect([record].glance.contains("← wrong, answered at") == (milliseconds == 900))
    }

    @Test("a lesson's text is refused if its run shows something else")
    func lesson() throws {
        let results = [Self.row("raft", 12_000), Self.row("zab", 10_000)].results
        #expect(
            try Report.lesson(results, text: "Because.", shows: ["raft was fastest"]).text(next: nil, in: TextStyle())
                .contains("Because."))
        #expect(throws: LessonReport.Mismatch.self) { try Report.lesson(results, text: "", shows: ["zab was fastest"]) }
    }

    @Test("a narrow table keeps its answer, and drops a column of zeros first")
    func narrowTable() {
        let titles = ["conflict", "wounded by an older one", "deadlock"]
        let table = Table(
            columns: [Table.Column(title: "system")]
                + titles.map { Table.Column(title: $0, isNumber: true, priority: 1) },
            rows: [["postgresql-txn[level=read-committed]", "0", "0", "0.25"].map { Table.Cell(text: $0) }])
        let text = TextRenderer(style: TextStyle(width: 40)).text(Document(title: "", blocks: [.table(table)]))
        #expect(text.contains("deadlock") && text.contains("0.25") && !text.contains("conflict"))
    }
}
