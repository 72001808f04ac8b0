import Analysis
import Measurement
import Records
import Statistics

/// What else changed with a regression: the distribution of latency, and the servers' costs.
enum RegressionDetails {
    private static let percentiles = [("p10", 10.0), ("p25", 25), ("p50", 50), ("p75", 75), ("p90", 90), ("p99", 99)]
    private static let costs = [
        "server_cpu_us_per_op", "syncs_per_op", "bytes_per_op", "disk_bytes_per_op", "server_peak_memory_bytes",
    ]

    /// The details of the first load under which a paired check has found a regression.
    static func blocks(of check: CheckReport) -> [Block] {
        let compared = check.findings.filter { $0.shift != nil }.orderedGroups { $0.subject }
        guard let place = compared.firstIndex(where: { $0.members.contains { $0.outcome == .failed } }) else {
            return []
        }
        let cells = check.trials.filter { $0.plan.pairing?.isWarmUp == false }.orderedGroups { $0.plan.pairing?.cell }
        // Loads with one title can't be told apart.
        guard cells.count == compared.count else { return [] }
        return distributions(of: cells[place].members, title: compared[place].key) + costs(of: cells[place].members)
    }

    private static func distributions(of trials: [TrialRecord], title: String) -> [Block] {
        let rows = [PairedPlace.Arm.a, .b].map { arm in
            var all = LatencyHistogram()
            for trial in trials where trial.plan.pairing?.arm == arm { all.add(trial.headline.latency) }
            let values = percentiles.map { all.value(atPercentile: $0.1).map { HumanUnits.duration(Double($0)) } }
            return [arm == .a ? "base" : "change"] + values.map { $0 ?? "n/a" }
        }
        return [.table(Table(caption: title, ["latency"] + percentiles.map { "#" + $0.0 }, rows))]
    }

    private static func costs(of trials: [TrialRecord]) -> [Block] {
        var options = ComparisonOptions()
        options.metrics = costs.compactMap(Metric.named).map { ComparedMetric($0) }
        options.level = 0.05
        options.allowsDebugBuild = true
        let all = Comparison.paired(trials, options: options).cells.flatMap(\.shifts)
        let rows = all.filter { $0.a ?? 0 > 0 || $0.b ?? 0 > 0 }.map { shift in
            let hasMoved = [.regressed, .improved].contains(shift.verdict) || shift.a == 0 || shift.b == 0
            return [
                shift.title, ShiftPieces.value(shift.a, shift), ShiftPieces.value(shift.b, shift),
                hasMoved ? shift.shift.map(ShiftWords.signed) ?? "yes" : "–",
            ]
        }
        return rows.isEmpty ? [] : [.table(Table(["servers' cost", "#base", "#change", "#moved"], rows))]
    }
}
