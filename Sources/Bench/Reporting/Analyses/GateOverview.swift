import Analysis
import Records
import Statistics

/// The small table at the top of a gate's report, worst first.
enum GateOverview {
    private struct Row: Hashable {
        let outcome: GateOutcome
        var isWarning = false
        let check: String
        let result: String

        var rank: Int { isWarning ? 1 : 2 * (GateOutcome.allCases.firstIndex(of: outcome) ?? 0) }
    }

    private static let mostRows = 8
    private static let mostRowsOfCheck = 3

    static func blocks(of report: GateReport) -> [Block] {
        let all = report.checks.flatMap(rows).uniqued().sorted { $0.rank > $1.rank }
        var table = Table(["outcome", "check", "result"], [])
        table.rows = all.prefix(mostRows).map { row in
            [
                row.isWarning ? Table.Cell(text: "warning", tone: .doubt) : row.outcome.cell,
                Table.Cell(text: row.check), Table.Cell(text: row.result),
            ]
        }
        guard all.count > mostRows else { return [.table(table)] }
        let rest = all[mostRows].rank == 0 ? "Everything else has passed." : "There is more below."
        return [.table(table), .paragraph(rest)]
    }

    private static func rows(of check: CheckReport) -> [Row] {
        let warning = check.brokenBase.map {
            [
                Row(
                    outcome: .passed, isWarning: true, check: check.name,
                    result: String($0.prefix { !$0.isNewline }).replacing("; its last output:", with: ""))
            ]
        }
        var shown = check.findings.filter { $0.outcome == check.outcome }
        // A problem of the whole comparison is why its metrics are undecided.
        if shown.contains(where: { $0.shift == nil }) { shown.removeAll { $0.shift != nil } }
        if shown.isEmpty { return [Row(outcome: check.outcome, check: check.name, result: "nothing was judged")] }
        if check.outcome == .passed, let warning { return warning }
        if check.outcome == .passed, shown.count > mostRowsOfCheck, check.kind != .paired {
            return [Row(outcome: .passed, check: check.name, result: "all \(shown.count) conditions hold")]
        }
        let hasSubjects =
            check.kind == .exact || Set(check.findings.filter { $0.value != nil }.map(\.subject)).count > 1
        return (warning ?? [])
            + shown.sorted { $0.worsening > $1.worsening }.prefix(mostRowsOfCheck).map { finding in
                Row(
                    outcome: finding.outcome, isWarning: check.excuses(finding.outcome), check: check.name,
                    result: (hasSubjects ? "\(finding.subject): " : "") + words(of: finding, in: check))
            }
    }

    private static func words(of finding: GateFinding, in check: CheckReport) -> String {
        if let shift = finding.shift, let estimate = shift.shift, let bounds = shift.interval {
            let range = "\(ShiftWords.signed(bounds.lower)) to \(ShiftWords.signed(bounds.upper))"
            let claim = shift.verdict == .noChangeShown ? shift.finding : "\(shift.finding) (\(range))"
            return "\(shift.title) \(ShiftWords.signed(estimate)): \(claim)"
        }
        if finding.outcome == .violated, check.kind == .stored, let story = check.violation { return story.name }
        guard check.kind == .stored, finding.outcome != .inconclusive,
            let metric = (try? Threshold(parsing: finding.condition, for: .require))?.metric,
            let value = finding.value.flatMap(Double.init)
        else { return finding.reason }
        let least = finding.isLowerBound == true ? "at least " : ""
        return "\(finding.condition): it is \(least)\(HumanUnits.text(value, of: metric))"
    }
}

extension GateFinding {
    fileprivate var worsening: Double { shift.flatMap { $0.shift.map($0.worsening) } ?? 0 }
}
