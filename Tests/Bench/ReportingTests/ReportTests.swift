import Records
import Foundation
import Harness
import Measurement
import ProtocolKit
import Testing
import Tier
import UserText

@testable import Reporting

@Suite struct ReportTests {
    @Test("Markdown has the warnings about running servers") func warningsAboutServers() throws {
        var results = Fixtures.results
        results.records[0].plan.subject = .external
        results.records[0].plan.connect = ["127.0.0.1:7000"]
        results.records[0].warnings = ["not all money was paid back"]
        #expect(try Report.render(results, format: .markdown).contains("not all money was paid back"))
    }

    @Test("a written folder renders again to the same bytes", .slow) func again() throws {
        let temporary = try TemporaryFolder()
        let path = "\(temporary.path)/results"
        var run = Fixtures.run
        run.plannedTrials = 4
        var folder = try ResultsFolder.create(at: path, run: run, replacing: false)
        for record in Fixtures.results.records { try folder.append(record) }
        try folder.finish(at: run.started, isInterrupted: false)
        let results = try ResultsFolder.load(from: path)
        #expect(results.problems == [])
        let report = try Report.write(results, to: path)
        #expect(report == "\(path)/report.html")
        for (format, file) in [
            (ReportFormat.markdown, "report.md"), (.html, "report.html"), (.csv, "results.csv"),
            (.json, "results.json"),
        ] {
            let written = String(decoding: try AtomicFile.read("\(path)/\(file)"), as: UTF8.self)
            #expect(try Report.render(ResultsFolder.load(from: path), format: format) == written)
        }
        #expect(
            try Report.render(ResultsFolder.load(from: path), format: .csv)
                == CSVReport.text(of: Fixtures.results.records))
        let names = try FileManager.default.contentsOfDirectory(atPath: "\(path)/histograms").sorted()
        #expect(names.count == 10)
        #expect(names.first == "001-raft-batch-64-reads-lease-n3-synced-c16x16-r1.hgrm")
        let drawings = try FileManager.default.contentsOfDirectory(atPath: "\(path)/counterexamples")
        #expect(drawings.count == 2)
        let drawing = String(
            decoding: try AtomicFile.read("\(path)/counterexamples/\(try #require(drawings.first))"), as: UTF8.self)
        #expect(drawing.hasPrefix("<svg"))
        #expect(try Report.render(ResultsFolder.load(from: path), format: .markdown).contains("(counterexamples/"))
        // Replacing the run removes its drawings.
        _ = try ResultsFolder.create(at: path, run: run, replacing: true)
        #expect(try FileManager.default.contentsOfDirectory(atPath: "\(path)/counterexamples") == [])
    }

    @Test("the JSON report has a row's columns by name and the records in full") func json() throws {
        let text = try JSONReport.text(of: Fixtures.results)
        let document = try #require(try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any])
        let rows = try #require(document["rows"] as? [[String: Any]])
        #expect(rows.count == 11)
        #expect(rows[2]["throughput_per_s"] as? Double == 7996.8)
        #expect(rows[2]["verdict"] as? String == "correct")
        #expect(rows[2]["offered_per_s"] == nil)
        let records = try #require(document["records"] as? [[String: Any]])
        let bytes = try JSONSerialization.data(withJSONObject: records[1])
        let record = try TrialRecord.decode(Array(bytes), path: "records[1]")
        #expect(try record.encoded() == Fixtures.unreplicated.encoded())
    }

    @Test("histogram logs have one line per kind, which decodes to the same counts") func histogramLog() throws {
        let files = HistogramExport.files(of: Fixtures.raft)
        let lines = files[0].text.split(separator: "\n").filter { $0.hasPrefix("Tag=") }
        #expect(lines.map { $0.prefix { $0 != "," } } == ["Tag=get", "Tag=put", "Tag=put.service"])
        let encoded = try #require(lines[1].split(separator: ",").last)
        let histogram = try LatencyHistogram(base64: String(encoded))
        #expect(histogram.recordedValues == Fixtures.raft.operations[1].latency.recordedValues)
        #expect(files[1].text.contains("Total count    =        40000]"))
    }

    @Test("a percentile among operations that were never served has ≥ before it, everywhere") func lowerBounds() throws
    {
        var record = Fixtures.raft
        var unserved = LatencyHistogram()
        unserved.record(3_000_000_000, count: 60_000)
        record.operations[1].unserved = unserved
        record.validity.refuse(.errors, "the leader was gone")
        let results = LoadedResults(path: "example", run: Fixtures.run, records: [record], problems: [])
        let terminal = Report.summary(of: results, in: TextStyle(width: 250))
        #expect(terminal.contains("≥ 3.00 s") && terminal.contains("(40 % served)"), "\(terminal)")
        #expect(terminal.contains("≥: a lower bound"), "\(terminal)")
        let report = try Report.render(results, format: .markdown)
        #expect(report.contains("| ≥ 3.00 s |"), "\(report)")
        let rows = CSVReport.text(of: [record]).split(separator: "\r\n").map { $0.split(separator: ",") }
        let whole = try #require(rows.last)
        #expect(whole.contains { UInt64($0).map { (2_990_000_000...3_000_000_000).contains($0) } == true })
        let logs = HistogramExport.files(of: record)[0].text
        #expect(logs.contains("Tag=put.unserved,"))
    }

    @Test(
        "units for people",
        arguments: [
            (HumanUnits.duration(845), "845 ns"), (HumanUnits.duration(12_345), "12.3 µs"),
            (HumanUnits.duration(1_250_000), "1.25 ms"), (HumanUnits.duration(2.5e9), "2.50 s"),
            (HumanUnits.duration(999_990), "1.00 ms"), (HumanUnits.duration(48.25), "48.2 ns"),
            (HumanUnits.rate(950), "950 /s"), (HumanUnits.rate(12_345), "12.3 k/s"),
            (HumanUnits.rate(1_254_000), "1.25 M/s"), (HumanUnits.bytes(1_536), "1.50 KiB"),
            (HumanUnits.count(1_204_331), "1,204,331"), (HumanUnits.count(-1_000), "-1,000"),
            (HumanUnits.number(0.3), "0.300"), (DurationText.write(1_500_000_000), "1500ms"),
            (DurationText.write(5_000_000_000), "5s"), (DurationText.write(17), "17ns"),
        ])
    func units(text: String, expected: String) {
        #expect(text == expected)
    }

    @Test("a trial's command is quoted for a shell") func command() {
        let text = ReproduceCommand.text(of: Fixtures.raft.plan)
        #expect(text.hasPrefix("coordbench run 'raft[batch=64,reads=lease]' --nodes 3 "))
        #expect(text.hasSuffix("--warm-up 1s --duration 5s --seed 42"))
        var plan = Fixtures.raft.plan
        plan.arrival = .closed(thinkNanoseconds: 1_500_000)
        plan.timeoutNanoseconds = 500_000_000
        plan.isJudged = false
        let other = ReproduceCommand.text(of: plan)
        #expect(
            other.contains(" --think 1500us ") && other.contains(" --timeout 500ms ") && other.contains(" --no-judge "))
        #expect(other.contains(" --mix "))
        plan.extraWrites = [.delete]
        #expect(!ReproduceCommand.text(of: plan).contains("--mix"))
        #expect(ShellText.text(of: ["a", "it's"]) == "a 'it'\\''s'")
    }

    @Test("user-supplied text can't break a table") func escaping() throws {
        var record = Fixtures.mcs
        record.plan.variant = "mcs|<b>"
        var results = Fixtures.results
        results.records = [record]
        #expect(try Report.render(results, format: .markdown).contains("| mcs\\|\\<b\\> |"))
        let page = try Report.render(results, format: .html)
        #expect(page.contains("mcs|&lt;b&gt;") && !page.contains("<b>|"))
        #expect(!page.contains("mcs|<b>"))
    }
}
