import Analysis
import ArgumentParser
import Foundation
import Harness
import InputFiles
import Records
import Reporting

/// `coordbench history`
struct HistoryCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "Shows a metric over runs, and where it changed.",
        discussion: """
            Sorts the runs by time and uses the median of each cell's repetitions. Change points are found with \
            E-divisive and a permutation test at significance level --alpha. A damaged folder is reported, the others \
            are still shown, and the exit code is 65.

              coordbench history results/runs/*
              coordbench history results/runs/* --metric put.latency_p99 --svg history.svg
            """)

    @Argument(help: "The folders of runs or gates.", completion: .directory)
    var folders: [String]

    @Option(help: "The metric, as in gate files: throughput, latency_p99, put.latency_p50.")
    var metric = "throughput"

    @Option(help: "The significance level for change points, per cell.")
    var alpha = 0.01

    @Option(help: "The output format: human, json, markdown, html or svg.")
    var format = HistoryFormat.human

    @Option(help: "Also write the chart to this file.", completion: .file(extensions: ["svg"]))
    var svg: String?

    func run() throws {
        guard alpha >= 0.001, alpha <= 0.2 else {
            throw ScenarioError("alpha can't be \(alpha); from 0.001 to 0.2", at: .commandLine("--alpha"))
        }
        let (operation, metric) = try wanted()
        var seen: [String: String] = [:]
        for folder in folders {
            let place = URL(fileURLWithPath: folder).resolvingSymlinksInPath().standardizedFileURL.path
            if let other = seen.updateValue(folder, forKey: place) {
                throw ScenarioError(
                    "\(folder) is the same folder as \(other): one run would count as several; leave it out",
                    at: .commandLine("the folders"))
            }
        }
        var runs: [ResultsHistory.Run] = []
        var problems: [RecordError] = []
        for folder in folders {
            if !AtomicFile.exists("\(folder)/run.json"), AtomicFile.exists("\(folder)/comparison.json") {
                Terminal.note("\(folder) is left out: it contains a comparison")
                continue
            }
            do throws(RecordError) {
                guard let loaded = try GateFolder.resultsOfGateOrRun(in: folder) else {
                    Terminal.note("\(folder) is left out: it contains a gate without trials")
                    continue
                }
                if loaded.records.contains(where: { $0.plan.pairing != nil }) {
                    Terminal.note("\(folder) is left out: it contains a comparison")
                    continue
                }
                problems += loaded.damage
                runs.append(ResultsHistory.Run(loaded, metric: metric, operation: operation))
            } catch {
                problems.append(error)
            }
        }
        let history = ResultsHistory(runs: runs, metric: metric, operation: operation, alpha: alpha)
        try Terminal.write(
            try HistoryReport.text(of: history, format: format, in: Terminal.style), isStyled: format == .human)
        if let svg { try AtomicFile.write(try HistoryReport.text(of: history, format: .svg), to: svg) }
        try Terminal.report(problems, isDamage: !problems.isEmpty)
        if history.series.isEmpty { throw EndedWith(status: .inconclusive) }
    }

    /// Parses `--metric` into an operation kind and a metric.
    private func wanted() throws(ScenarioError) -> (String?, Metric) {
        let (operation, bare) = Metric.parts(of: metric)
        let numbers = Metric.all.filter { $0.unit != .text && $0.nature != .setting }
        guard let found = numbers.first(where: { $0.name == Metric.named(bare)?.name }) else {
            let names = numbers.flatMap { [$0.name] + $0.aliases }
            throw ScenarioError(
                "no figure '\(bare)'\(NearestName.question(for: bare, among: names)) Documentation/reference/metrics.md lists them",
                at: .commandLine("--metric"))
        }
        return (operation, found)
    }
}

extension HistoryFormat: ExpressibleByArgument {}
