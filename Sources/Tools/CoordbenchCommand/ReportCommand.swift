import Records
import ArgumentParser
import Harness
import Reporting

/// `coordbench report`
struct ReportCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "report",
        abstract: "Regenerates the report of a results folder from its records.",
        discussion: """
            Prints to standard output; with --write it also rewrites report.html, report.md, results.csv, results.json \
            and the other exports in the folder. If the run was stopped early, the missing part is reported on standard \
            error. A folder that is damaged, or whose run never ended, is shown as far as it can be read, and the exit \
            code is 65.

              coordbench report results/latest
              coordbench report results/latest --details
              coordbench report results/latest --format csv > rows.csv
            """)

    @Argument(help: "The results folder of a run.", completion: .directory)
    var folder: String

    @Option(help: "The output format: markdown, html, csv or json.")
    var format = ReportFormat.markdown

    @Flag(help: "Print the summary as text, as the run did.")
    var summary = false

    @Flag(help: "Print the summary and all findings and tables as text.")
    var details = false

    @Flag(help: "Also rewrite the reports in the folder.")
    var write = false

    @OptionGroup var answer: AnswerFlag

    func run() throws {
        var results = try ResultsFolder.load(from: folder)
        for place in results.records.indices { try answer.apply(to: &results.records[place].plan) }
        if summary || details {
            guard format == .markdown else {
                throw ValidationError("--summary and --details print text; leave --format out.")
            }
            try Terminal.write(summaryOf: results, in: folder, withDetails: details)
        } else {
            try Terminal.write(results, format: format)
        }
        if write { Terminal.note("wrote \(try Report.write(results, to: folder))") }
        try Terminal.report(results.problems, isDamage: !results.damage.isEmpty)
    }
}

extension ReportFormat: ExpressibleByArgument {}
