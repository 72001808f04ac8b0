/// The documentation of records and columns, printed from the registry so that it can't differ from it.
package enum MetricDocumentation {
    /// `Documentation/reference/metrics.md`.
    package static var markdown: String {
        var lines = [
            "# Metrics and records", "",
            "## Columns of results.csv", "",
            "One row for each trial and kind of operation, then one with all kinds together (`operation` is `all`)."
                + " An empty cell was not measured or does not apply; it is never 0. Costs, fairness and counters "
                + "apply to the whole trial: they appear in the `all` row, and in a kind's own row if it is the "
                + "only kind.",
            "",
            "The latencies of the `all` row are those of the work that the throughput counts: a lock's grants without "
                + "its releases, and commits without aborts. A kind's own row has all of its answers.", "",
            "*Counted* figures are identical on every machine in the simulator, and can be gated exactly there;"
                + " *measured* ones differ from run to run.", "",
            "| column | unit | better | nature | what it is |", "|---|---|---|---|---|",
        ]
        for metric in Metric.all {
            let better =
                switch metric.direction {
                case .higher: "higher"
                case .lower: "lower"
                case .neither: "–"
                }
            lines.append(
                "| `\(metric.name)` | \(metric.unit.rawValue) | \(better) | \(metric.nature.rawValue) |"
                    + " \(metric.summary) |")
        }
        return (lines + simulated + thresholds + record).joined(separator: "\n") + "\n"
    }

    private static var simulated: [String] {
        [
            "", "## Figures of the simulator", "",
            "For [exact gates](gate-file.md), beside the counted columns `messages_per_op`, `syncs_per_op`,"
                + " `message_bytes_per_op`, `client_bytes_per_op`, `bytes_per_op`, and `verdict`.", "",
            "| name | unit | what it is |", "|---|---|---|",
        ] + Metric.simulated.map { "| `\($0.name)` | \($0.unit.rawValue) | \($0.summary) |" }
    }

    private static var thresholds: [String] {
        let aliased = Metric.all.filter { !$0.aliases.isEmpty }
            .map { "`\($0.name)` (\($0.aliases.map { "`\($0)`" }.joined(separator: ", ")))" }
        let units = Metric.Unit.allCases.filter { !$0.scales.isEmpty }
            .map { unit in
                let names = unit.scales.map { $0.name.isEmpty ? "none" : "`\($0.name)`" }
                return "| \(unit.rawValue) | \(names.joined(separator: ", ")) |"
            }
        return [
            "", "## Thresholds", "",
            "`--fail-if 'p99 > 5ms'` takes the name of a figure, one of `<` `<=` `>` `>=` `==` `!=`, and a value;"
                + " `put.p99` applies to one kind of operation. A figure that was not measured fails. Short names: "
                + aliased.joined(separator: ", ") + ".", "",
            "Gate files also take `baseline`, `baseline * 1.10`, `baseline + 5ms` and, for what a paper states, `audit`.",
            "",
            "| unit of the metric | units of the value |", "|---|---|",
        ] + units
    }

    private static var record: [String] {
        [
            "", "## Trial records (`\(TrialRecord.currentSchema)`)", "",
            "A results folder holds `run.json` (`\(RunRecord.currentSchema)`) and a file under `trials/` for each trial,"
                + " written atomically as soon as the trial ends. Fields that were not measured are left out."
                + " Histograms are HdrHistogram V2 in base64, as that project's tools read it.", "",
            "| field | what it is |", "|---|---|",
        ] + recordFields.map { "| `\($0.field)` | \($0.summary) |" }
    }

    /// The top-level fields of a trial record, in alphabetical order as the files have them.
    package static let recordFields: [(field: String, summary: String)] = [
        (
            "arrivals",
            "The outcomes of all operations offered in the window. If they don't add up, the trial is marked."
        ),
        ("availability", "Between faults, on each side of a partition: tried, answered, refused, the longest outages."),
        ("blocks", "If the trial was measured in turns with others: its throughput in each block, for rankings."),
        (
            "breach",
            "If a promise was broken outside the system's fault model: the fault or setting that went beyond it."
        ),
        ("completedPerClient", "Useful operations of each client, by its number."),
        ("consistency", "Under faults: the models that the history satisfies, and how stale its reads were."),
        ("costs", "The paper's cost of one operation of each kind: delays, messages, syncs."),
        ("counters", "Messages, bytes, log writes and syncs over the window, all nodes together."),
        (
            "disruptions",
            "Outages that no fault caused, changes of a running cluster's leader, and operations in doubt."
        ),
        ("events", "The protocol's own events and how often they occurred."),
        (
            "evidence",
            "If the trial showed a defect: the leaders, the nodes' lines around it, and the names of the kept files."
        ),
        ("extras", "Figures that only some families have."),
        ("fairness", "Indices of how evenly `completedPerClient` is spread."),
        ("faults", "The planned faults: when each happened and which role it hit, or why it didn't happen."),
        ("floor", "The machine floor measured in the same run."),
        ("furtherAttempts", "With `retry`: the retries and hedges of the offered operations."),
        ("generator", "Wake lateness (the generator's fault) and back-pressure wait (the system's)."),
        ("generatorCost", "The resources that the load generator used."),
        ("host", "The machine and build."),
        ("hostActivity", "The activity of the whole machine over the window: idle, stolen, under pressure."),
        ("hostSpeeds", "The machine's speed at a fixed piece of work, in each tenth of each block."),
        ("incidents", "Servers that exited, restarted or stalled without a planned fault."),
        ("isInterrupted", "Whether the trial was interrupted."),
        (
            "laterFaults",
            "The faults after the window: further losses of power, or repeats on fresh nodes or of a drill."
        ),
        ("messages", "The messages of Maelstrom nodes around a violation."),
        (
            "operations",
            "For each kind: completed, errors by kind, sample sizes, and histograms of latency, of service time and of the"
                + " lower bounds of operations that were never served."
        ),
        ("plan", "The requested settings: variant, load, durability, seed."),
        ("programVersion", "The version of coordbench."),
        ("promise", "The system's promise to its clients, on which the verdicts are based."),
        ("ranks", "Under MPI, each rank's host, part, processor time, late start and clock uncertainty."),
        ("schema", "`\(TrialRecord.currentSchema)`."),
        ("server", "The resources that all servers together used."),
        ("serverErrors", "The first error of each kind that each server answered with, and how often it came."),
        ("serverSettings", "The settings of an outside program's servers that bear on the figures."),
        ("started", "When it began, ISO 8601 in UTC."),
        ("steadiness", "Whether throughput was stable, with the test's numbers."),
        ("subjectVersion", "The version that an external server reports."),
        (
            "timeline",
            "Useful operations, errors and latencies by interval from the window's start. The latencies leave out follow-ups, such as releases."
        ),
        ("validity", "Whether the figures may be relied upon, and why not."),
        ("verdicts", "Each judged property: verdict, basis, and the counter-example of a violation."),
        ("warnings", "Anything else that a reader should know."),
        ("windowNanoseconds", "The actual length of the measured window."),
    ]
}
