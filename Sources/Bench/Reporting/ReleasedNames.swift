import Analysis
import Measurement
import ProtocolKit
import Records
import UserText

// The names under which revision 9730b2a released its reports.

/// A run's report as Markdown.
@available(*, deprecated, message: "use Report.render(_:format:)")
public enum MarkdownReport {
    /// The report.
    public static func text(of results: LoadedResults) -> String {
        MarkdownRenderer().text(RunDocument.document(of: results))
    }
}

/// Trials for a terminal.
@available(*, deprecated, message: "use Report.summary(of:in:)")
public enum TerminalTable {
    /// The answers and tables, in at most `width` columns.
    public static func text(of records: [TrialRecord], width: Int = 120, isColoured: Bool = false) -> String {
        guard let first = records.first else { return "" }
        var run = RunRecord(
            programVersion: first.programVersion, commandLine: [], plannedTrials: records.count, host: first.host,
            floor: first.floor, started: first.started)
        run.ended = first.started
        return Report.summary(
            of: LoadedResults(path: "", run: run, records: records), in: TextStyle(width: width, isColoured: isColoured)
        )
    }
}

/// A comparison for a terminal.
@available(*, deprecated, message: "use ComparisonReport.text(of:in:)")
public enum ComparisonTable {
    /// The answer and a table for each cell.
    public static func text(of result: ComparisonOutcome) -> String {
        ComparisonReport.text(of: result, in: TextStyle())
    }
}

/// A gate's report for a terminal.
@available(*, deprecated, message: "use GateReport.text(_:in:)")
public enum GateText {
    /// The report.
    public static func text(of report: GateReport) -> String { TextRenderer(style: TextStyle()).text(report.document) }
}

/// A gate's report as Markdown.
@available(*, deprecated, message: "use GateReport.text(_:in:)")
public enum GateMarkdown {
    /// The report.
    public static func text(of report: GateReport) -> String { MarkdownRenderer().text(report.document) }
}

/// A series as a line of characters.
@available(*, deprecated, message: "reports draw their own series")
public enum Sparkline {
    /// The values from 0 to the largest in eight levels, with neighbours averaged to fit `width`.
    public static func text(_ values: [Double], width: Int = 60) -> String {
        guard let largest = values.max(), largest > 0, width > 0 else { return "" }
        let (levels, count) = (Array("_.-=+*#@"), min(width, values.count))
        return String(
            (0..<count).map { column in
                let part = values[column * values.count / count..<(column + 1) * values.count / count]
                let level = part.reduce(0, +) / Double(part.count) / largest * Double(levels.count)
                return levels[min(levels.count - 1, max(0, Int(level)))]
            })
    }

    /// The successes in each interval of a timeline.
    public static func throughput(of timeline: Timeline, width: Int = 60) -> String {
        text(timeline.completedPerInterval.map { Double($0) }, width: width)
    }
}

extension Report {
    /// Renders the results in a folder.
    @available(*, deprecated, message: "use ResultsFolder.load(from:) and Report.render(_:format:)")
    public static func render(folder: String, format: ReportFormat) throws(RecordError) -> String {
        try render(try ResultsFolder.load(from: folder), format: format)
    }
}

extension ReproduceCommand {
    /// A command line, quoted for a shell.
    public static func text(of commandLine: [String]) -> String { ShellText.text(of: commandLine) }
}

extension HumanUnits {
    /// A duration as flags take it, without rounding: `5s`, `1500ms`, `17ns`.
    public static func exactDuration(_ nanoseconds: UInt64) -> String { DurationText.write(nanoseconds) }
}
