import Analysis
import Foundation
import Measurement
import Records
import Testing
import Tier

@testable import Reporting

/// Reads the standard file formats back with third-party parsers, which `Tests/run` installs.
@Suite("Other programs' readers", .needs(Witness.python))
struct WitnessTests {
    @Test("HdrHistogram's own reader finds every kind with its count and percentiles")
    func histogramLog() async throws {
        let file = try #require(HistogramExport.files(of: Fixtures.raft).first { $0.name.hasSuffix(".hlog") })
        let read = try await Witness.read(
            file.text,
            """
            import sys, json
            from hdrh.log import HistogramLogReader
            from hdrh.histogram import HdrHistogram
            reader = HistogramLogReader(sys.argv[1], HdrHistogram(1, 3600000000000, 3))
            found = {}
            while (histogram := reader.get_next_interval_histogram()) is not None:
                found[histogram.get_tag() or ""] = [histogram.get_total_count(), histogram.get_value_at_percentile(99)]
            print(json.dumps(found))
            """)
        let found = try JSONDecoder().decode([String: [UInt64]].self, from: read)
        #expect(found.keys.sorted() == ["", "get", "put", "put.service"])
        #expect(found[""]?.first == Fixtures.raft.allOperations.latency.totalCount)
        for operation in Fixtures.raft.operations {
            let expected = [operation.latency.totalCount, try #require(operation.latency.value(atPercentile: 99))]
            #expect(found[operation.kind] == expected, "\(operation.kind)")
        }
    }

    @Test("a CSV reader finds all cells, even with special characters")
    func csv() async throws {
        var record = Fixtures.jump
        record.plan.group = "a \"b\", c\r\nd"
        let read = try await Witness.read(
            CSVReport.text(of: [record]),
            """
            import sys, csv, json
            print(json.dumps(list(csv.DictReader(open(sys.argv[1], newline=""), strict=True))))
            """)
        let rows = try JSONDecoder().decode([[String: String]].self, from: read)
        #expect(rows.map { $0["operation"] } == ["lookup", "all"])
        #expect(rows.allSatisfy { $0["group"] == #"a "b", c\r\nd"# && $0.count == CSVReport.columns.count })
    }

    @Test("an XML reader finds JUnit's suites and what failed")
    func junit() async throws {
        let read = try await Witness.read(
            try GateReportTests.report.text(.junit),
            """
            import sys, json
            import xml.etree.ElementTree as tree
            suites = tree.parse(sys.argv[1]).getroot().findall("testsuite")
            print(json.dumps({s.get("name"): [len(s), len(s.findall("*/failure")), len(s.findall("*/error"))] for s in suites}))
            """)
        let suites = try JSONDecoder().decode([String: [Int]].self, from: read)
        // The second has its notes beside two cases.
        #expect(
            suites == [
                "costs": [2, 1, 0], "under \"load\" & faults": [3, 1, 1], "change": [1, 0, 0], "nothing": [1, 0, 1],
            ])
    }

    @Test("the published schema holds for every record")
    func schema() async throws {
        let schema = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent()
            .deletingLastPathComponent().appending(path: "Documentation/results.schema.json").path
        let read = try await Witness.read(
            try Report.render(Fixtures.results, format: .json),
            """
            import sys, json, jsonschema
            schema, document = json.load(open(sys.argv[2])), json.load(open(sys.argv[1]))
            jsonschema.Draft202012Validator.check_schema(schema)
            errors = jsonschema.Draft202012Validator(schema).iter_errors(document)
            print(json.dumps(["/".join(map(str, e.absolute_path)) + ": " + e.message[:300] for e in errors]))
            """, schema)
        #expect(try JSONDecoder().decode([String].self, from: read) == [])
    }
}

/// A Python with the packages that read a file.
private enum Witness {
    static let python = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent()
        .deletingLastPathComponent().appending(path: ".build/witnesses/bin/python3").path

    /// Runs a script with the file's path and further arguments, and returns its output.
    static func read(_ text: String, _ script: String, _ arguments: String...) async throws -> Data {
        let folder = try TemporaryFolder()
        let (input, output, errors) = ("\(folder.path)/input", "\(folder.path)/output", "\(folder.path)/errors")
        for file in [output, errors] { try AtomicFile.write("", to: file) }
        try AtomicFile.write(text, to: input)
        let process = Process()
        process.executableURL = URL(filePath: python)
        process.arguments = ["-c", script, input] + arguments
        process.standardOutput = try FileHandle(forWritingTo: URL(filePath: output))
        process.standardError = try FileHandle(forWritingTo: URL(filePath: errors))
        let status: Int32 = try await withCheckedThrowingContinuation { continuation in
            process.terminationHandler = { continuation.resume(returning: $0.terminationStatus) }
            do {
                try process.run()
            } catch {
                process.terminationHandler = nil
                continuation.resume(throwing: error)
            }
        }
        let complaint = String(decoding: try AtomicFile.read(errors), as: UTF8.self)
        try #require(status == 0, "\(complaint)")
        return Data(try AtomicFile.read(output))
    }
}
