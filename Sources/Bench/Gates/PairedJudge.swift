import Records
import Analysis
import Harness

/// Judges a paired comparison: only a significant regression fails, and only a sound and precise comparison passes.
enum PairedJudge {
    /// Returns a finding per metric and cell. A cell's problems and missing metrics give inconclusive findings.
    static func findings(_ check: PairedCheck, _ result: PairedResult) -> [GateFinding] {
        let outcome = result.outcome
        var findings = outcome.cells.flatMap { self.findings(check, $0) }
        if let errors = outcome.cells.compactMap(\.errors).first ?? PairedResult.errors(of: result.change) {
            let shared = PairedResult.errors(of: result.base) == nil ? "" : "; the base fails operations too"
            findings.append(.errors(errors + shared, of: outcome.b))
        }
        func add(_ kind: GateOutcome) {
            findings.append(
                GateFinding(
                    subject: "\(outcome.a) and \(outcome.b)", condition: "the comparison can be relied upon",
                    outcome: kind, reason: outcome.sentence))
        }
        // The findings must not be better than the comparison's overall verdict.
        let worst = findings.map(\.outcome).max() ?? .passed
        if outcome.verdict == .violated {
            add(.violated)
            let side = result.change.contains(where: \.verdict.isViolated) ? outcome.b : "the base, \(outcome.a),"
            findings[findings.count - 1].reason = "\(side) broke its promise"
        }
        if outcome.verdict == .regressed, worst < .failed { add(.failed) }
        if outcome.verdict == .inconclusive, worst < .inconclusive { add(.inconclusive) }
        return findings
    }

    private static func findings(_ check: PairedCheck, _ cell: CellComparison) -> [GateFinding] {
        let obstacles = (cell.problems + cell.doubts).map {
            GateFinding(
                subject: cell.title, condition: "the comparison can be relied upon", outcome: .inconclusive, reason: $0)
        }
        return obstacles
            + check.metrics.flatMap { metric in
                let shifts = cell.shifts.filter { $0.metric == metric.name }
                let margin = check.options.margin(of: metric)
                let condition = "\(metric.name) not worse by more than \(MetricText.number(margin * 100)) %"
                guard !shifts.isEmpty else {
                    return [
                        GateFinding(
                            subject: cell.title, condition: condition, outcome: .inconclusive,
                            reason: "\(metric.name) was not compared")
                    ]
                }
                return shifts.map { shift in
                    GateFinding(
                        subject: cell.title, condition: condition, outcome: outcome(shift.verdict),
                        value: shift.b.map(MetricText.number), bound: shift.a.map(MetricText.number),
                        reason: shift.reason, shift: shift)

                }
            }
    }

    private static func outcome(_ verdict: ChangeVerdict) -> GateOutcome {
        switch verdict {
        case .regressed: .failed
        case .changed, .improved, .noChangeShown: .passed
        case .inconclusive: .inconclusive
        }
    }
}

extension GateFinding {
    static func errors(_ words: String, of subject: String) -> GateFinding {
        GateFinding(subject: subject, condition: "operations succeed", outcome: .failed, reason: words)
    }
}
