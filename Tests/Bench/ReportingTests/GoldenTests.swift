import ProtocolKit
import Systems
import Records
import Foundation
import Harness
import Reporting
import Testing

/// Compares the fixtures' reports with golden files.
@Suite struct GoldenTests {
    @Test("report.md matches its golden file") func markdown() throws {
        try Golden.expect(try Report.render(Fixtures.results, format: .markdown), "report.md")
    }

    @Test("report.html matches its golden file") func page() throws {
        try Golden.expect(try Report.render(Fixtures.results, format: .html), "report.html")
    }

    @Test("results.csv matches its golden file") func csv() throws {
        try Golden.expect(CSVReport.text(of: Fixtures.results.records), "results.csv")
    }

    @Test("the terminal summary matches its golden file", arguments: [40, 80, 120]) func terminal(width: Int) throws {
        let text = Report.summary(of: Fixtures.results, in: TextStyle(width: width))
        try Golden.expect(text, "terminal-\(width).txt")
    }

    @Test("the first screen matches its golden file", arguments: [40, 80]) func glance(width: Int) throws {
        try Golden.expect(Report.glance(at: Fixtures.results, in: TextStyle(width: width)), "summary-\(width).txt")
    }

    @Test("the reference of systems is what the catalogue prints") func systems() throws {
        try Golden.expect(reference: CatalogueListing(.all).markdown, "systems.md")
        for family in SystemDescriptor.Family.allCases {
            let page = CatalogueListing(.all).markdown(of: family)
            try Golden.expect(reference: page, "systems/\(family.rawValue).md")
        }
    }

    @Test("the rows of Documentation/results.schema.json have the columns of the registry") func schema() throws {
        let name = "../../../../Documentation/results.schema.json"
        let path = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Golden/\(name)").path
        var text = String(decoding: try AtomicFile.read(path), as: UTF8.self)
        let row = try #require(text.firstRange(of: "\n    \"Row\": {\n"))
        let start = try #require(text[row.upperBound...].firstRange(of: "      \"properties\": {\n")).upperBound
        let end = try #require(text[start...].firstRange(of: "\n      },\n")).lowerBound
        let columns = Metric.all.map { metric in
            let unit = metric.unit == .text || metric.unit == .number ? "" : " Unit: \(metric.unit.rawValue)."
            let summary = metric.summary.replacing("`", with: "").replacing("\"", with: "\\\"") + unit
            return """
                        "\(metric.name)": {
                          "type": "\(metric.unit == .text ? "string" : "number")",
                          "description": "\(summary)"
                        }
                """
        }
        text.replaceSubrange(start..<end, with: columns.joined(separator: ",\n"))
        try Golden.expect(text, name)
    }

    @Test("the reference of metrics is what the registry prints") func documentation() throws {
        try Golden.expect(reference: MetricDocumentation.markdown, "metrics.md")
    }
}

/// Reviewed reference files, which `COORDBENCH_UPDATE_GOLDEN=1` regenerates.
enum Golden {
    static func expect(reference text: String, _ name: String) throws {
        try expect("<!-- Generated from the code. -->\n" + text, "../../../../Documentation/reference/\(name)")
    }

    static func expect(_ text: String, _ name: String) throws {
        let path = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Golden/\(name)").path
        if ProcessInfo.processInfo.environment["COORDBENCH_UPDATE_GOLDEN"] == "1" {
            try AtomicFile.write(text, to: path)
        }
        let golden = String(decoding: try AtomicFile.read(path), as: UTF8.self)
        // Line by line, so that a failure names the line and not the whole file.
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        let expected = golden.split(separator: "\n", omittingEmptySubsequences: false)
        for (index, (line, wanted)) in zip(lines, expected).enumerated() where line != wanted {
            Issue.record("\(name):\(index + 1): expected \(wanted), got \(line)")
        }
        #expect(Array(text.utf8) == Array(golden.utf8))
    }
}
