import Analysis
import ArgumentParser
import Gates
import Harness
import InputFiles
import Records
import Reporting

/// `coordbench baseline`
struct BaselineCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "baseline",
        abstract: "Manages the baseline that later results are compared with.",
        discussion: """
            A baseline is a small text file with one figure per line, meant to be committed and reviewed as a diff. It \
            holds the medians of a run, with their spread and host, and exact figures from the simulator.

              coordbench baseline update results/latest
              coordbench baseline update --gate Benchmarks/Gates/protocols.yaml
              coordbench baseline show
            """,
        subcommands: [Update.self, Show.self])

    /// `coordbench baseline update`
    struct Update: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "update",
            abstract: "Stores a run's figures, or a gate's exact figures, in the baseline.",
            discussion: """
                New figures replace those of the same cell or system. Other figures are kept, unless they were \
                measured on a different machine. The changes are printed. Incorrect or invalid trials are skipped, and \
                the exit code is then 5.

                  coordbench baseline update results/latest
                  coordbench baseline update results/latest --metric latency_p999
                  coordbench baseline update --gate Benchmarks/Gates/protocols.yaml
                """)

        @Argument(help: "The results folder of a run.", completion: .directory)
        var folder: String?

        @Option(
            help: "A gate file. The exact figures that it compares with the baseline are simulated and stored.",
            completion: .file(extensions: ["yaml"]))
        var gate: [String] = []

        @Option(help: "An additional metric to store for every cell.")
        var metric: [String] = []

        @Option(help: "The baseline's folder.", completion: .directory)
        var baseline = Baseline.usualFolder

        @Flag(help: "Print what would change and write nothing.")
        var dryRun = false

        func validate() throws {
            guard folder == nil, gate.isEmpty else { return }
            throw ValidationError(
                "Name the folder of a run, such as results/latest, or a gate file with --gate, or both.")
        }

        func run() throws {
            let metrics = try (Baseline.usualMetrics + metric).map { name throws(ScenarioError) in
                guard let metric = Metric.all.first(where: { $0.name == Metric.named(name)?.name }),
                    metric.unit != .text, metric.nature != .setting
                else {
                    let names = Metric.all.filter { $0.nature != .setting }.flatMap { [$0.name] + $0.aliases }
                    throw ScenarioError(
                        "no figure '\(name)'\(NearestName.question(for: name, among: names)) Documentation/reference/metrics.md "
                            + "lists them", at: .commandLine("--metric"))
                }
                return metric
            }
            let exact = try gate.map { file in try GateFile.read(file, catalogue: .offered) }.flatMap(\.checks)
            if folder == nil, !exact.contains(where: { Self.keepsFigures($0) }) {
                throw ScenarioError(
                    "no exact check in \(gate.joined(separator: ", ")) compares with 'baseline': nothing to store",
                    at: .commandLine("--gate"))
            }
            let old = try before()
            var new = old
            var leftOut: [String] = []
            for case .exact(let check) in exact.map(\.subject) where !check.baselineMetrics.isEmpty {
                new.take(
                    try ExactFigures.simulate(
                        check, catalogue: .offered, allocatedBytes: JemallocCounter.allocatedBytes),
                    metrics: check.baselineMetrics)
            }
            if let folder {
                let results = try ResultsFolder.load(from: folder)
                leftOut = new.take(try results.complete(), host: results.run.host, metrics: metrics)
            }
            let changes = BaselineChange.between(old, new)
            try Terminal.write(BaselineText.text(of: changes))
            if let processor = old.host?.processorModel, old.host != new.host {
                let gone = changes.count { $0.now == nil && !$0.key.isExact }
                if gone > 0 {
                    Terminal.note("\(gone) figures were removed: they came from another machine (\(processor))")
                }
            }
            for line in leftOut { Terminal.note(line) }
            if !dryRun, new != old {
                try new.write(folder: baseline)
                Terminal.note("wrote \(baseline)/\(Baseline.fileName)")
            }
            if !leftOut.isEmpty { throw EndedWith(status: .inconclusive) }
        }

        /// Whether the check compares exact figures with the baseline.
        private static func keepsFigures(_ check: PlannedCheck) -> Bool {
            guard case .exact(let exact) = check.subject else { return false }
            return !exact.baselineMetrics.isEmpty
        }

        /// Loads the existing baseline, or returns an empty one if it is missing.
        private func before() throws -> Baseline {
            do {
                return try Baseline.load(folder: baseline)
            } catch BaselineError.missing {
                return Baseline()
            }
        }
    }

    /// `coordbench baseline show`
    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Prints the baseline: the machine, and a line for each figure.",
            discussion: "  coordbench baseline show")

        @Option(help: "The baseline's folder.", completion: .directory)
        var baseline = Baseline.usualFolder

        func run() throws {
            try Terminal.write(BaselineText.text(of: try Baseline.load(folder: baseline)))
        }
    }
}
