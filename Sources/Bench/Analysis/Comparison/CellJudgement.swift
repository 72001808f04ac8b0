import Records
import Statistics

/// A cell's values, grouped by side and metric for judging.
struct SortedCell {
    var title: String
    let metrics: [ComparedMetric]
    /// The values of A's trials for each metric, in block order if the comparison is paired.
    let a: [[Double?]]
    let b: [[Double?]]
    /// The control's values; empty in an unpaired comparison.
    let control: [[Double?]]
    let soundness: TrialSoundness
    /// The longest wait for a lock on each side, in nanoseconds.
    var longestWaits: [Double] = []
    /// The metrics that every run with the same seeds repeats exactly.
    var exact: [ComparedMetric] = []
    /// See ``MetricShift/spread``.
    var spreads: [ComparedMetric: Double] = [:]
    /// B's failed operations in words, if it has more than A.
    var errors: String?
    var mayHaveMoreErrors = false
    /// An error that only B's servers have given.
    var newError: String?
}

extension SortedCell {
    /// Collects the requested metrics, or else the default metrics that both sides measured.
    init(
        title: String, a: [TrialRecord], b: [TrialRecord], control: [TrialRecord] = [], soundness: TrialSoundness,
        _ options: ComparisonOptions
    ) {
        let rows = (a: a.map(MetricRow.rows), b: b.map(MetricRow.rows), control: control.map(MetricRow.rows))
        var metrics = options.metrics
        if metrics.isEmpty, let plan = (a + b).first?.plan {
            // External servers report fewer metrics than ours.
            metrics = ComparedMetric.usual(for: plan).filter { metric in
                [rows.a, rows.b].allSatisfy { $0.contains { metric.value(in: $0) != nil } }
            }
        }
        func values(_ trials: [[MetricRow]]) -> [[Double?]] {
            metrics.map { metric in trials.map { metric.value(in: $0) } }
        }
        self.init(
            title: title, metrics: metrics, a: values(rows.a), b: values(rows.b), control: values(rows.control),
            soundness: soundness)
        longestWaits = [a, b].compactMap { $0.compactMap { $0.extra("longest_wait_ns") }.max() }
    }

    /// The number of trials on the smaller side.
    var samples: Int { min(a.first?.count ?? 0, b.first?.count ?? 0) }
}

extension [SortedCell] {
    /// Names B's new errors, unless they have decided their cell.
    var notesOnErrors: [String] {
        filter { $0.errors == nil }.compactMap(\.newError).uniqued().map { "only B had this error: \($0)" }
    }
}

/// Judges the metrics of all cells as one family.
struct FamilyJudgement {
    let options: ComparisonOptions
    let isPaired: Bool
    let cells: [SortedCell]

    var judge: ShiftJudge { ShiftJudge(options: options, count: max(1, cells.reduce(0) { $0 + $1.metrics.count })) }

    /// Whether further blocks would be in vain.
    ///
    /// A metric that seems worse than its margin goes on, even if it could pass, since it may yet be shown to be so.
    var isDecided: Bool {
        let all = judged()
        if all.contains(where: \.hasRegressed) { return true }
        if cells.contains(where: \.mayHaveMoreErrors) { return false }
        return zip(cells, all).allSatisfy { cell, comparison in
            cell.soundness.isHopeless
                || comparison.shifts.allSatisfy { shift in
                    guard shift.interval != nil else { return true }
                    if shift.verdict == .noChangeShown { return !shift.seemsWorse }
                    return shift.verdict.isDifference
                }
        }
    }

    func judged() -> [CellComparison] {
        var shifts = cells.map { cell in
            cell.metrics.indices.map { place in
                let (metric, a, b) = (cell.metrics[place], cell.a[place], cell.b[place])
                if cell.exact.contains(metric) { return judge.exact(metric, a: a, b: b) }
                return isPaired ? judge.paired(metric, a: a, b: b) : judge.unpaired(metric, a: a, b: b)
            }
        }
        var controls = cells.map { cell in
            isPaired
                ? cell.metrics.indices.map {
                    judge.paired(cell.metrics[$0], a: cell.a[$0], b: cell.control[$0])
                } : []
        }
        Self.adjust(&shifts)
        Self.adjust(&controls)
        let differing = controls.flatMap { $0 }.map(\.shift).first { $0.verdict.isDifference }
        return cells.indices.map { index in
            conclude(cells[index], shifts[index].map(\.shift), controls[index].map(\.shift), differing: differing)
        }
    }

    /// Adjusts p-values for the whole family.
    private static func adjust(_ judged: inout [[ShiftJudge.Judged]]) {
        let adjusted = holmAdjusted(judged.flatMap { $0.compactMap(\.pValue) })
        var next = 0
        for cell in judged.indices {
            for place in judged[cell].indices where judged[cell][place].pValue != nil {
                judged[cell][place].shift.pValue = adjusted[next]
                next += 1
            }
        }
    }

    private func conclude(
        _ cell: SortedCell, _ shifts: [MetricShift], _ control: [MetricShift], differing: MetricShift?
    ) -> CellComparison {
        var comparison = CellComparison(
            title: cell.title, samples: cell.samples, shifts: [], control: [],
            problems: cell.soundness.problems, doubts: cell.soundness.doubts, sentence: "")
        comparison.shifts = shifts.indices.map { index in
            var shift = shifts[index]
            shift.spread = cell.spreads[cell.metrics[index]]
            shift.resolution = options.resolution(of: cell.metrics[index].metric)
            if shift.verdict == .noChangeShown, shift.isUnresolved { shift.verdict = .inconclusive }
            shift.reason = ShiftWords.sentence(shift)
            if index < control.count, control[index].verdict == .inconclusive, shift.verdict != .inconclusive {
                shift.verdict = .inconclusive
                shift.reason += "; but the control is inconclusive: \(control[index].reason)"
            } else if let differing {
                shift.verdict = .inconclusive
                shift.reason += "; but A's control differs from A in \(differing.title)"
            } else if !cell.soundness.problems.isEmpty,
                cell.soundness.isHopeless || !cell.exact.contains(cell.metrics[index])
            {
                shift.verdict = .inconclusive
            }
            return shift
        }
        comparison.control = control.map { shift in
            var shift = shift
            shift.reason = ShiftWords.sentence(shift, b: "the control")
            return shift
        }
        if cell.longestWaits.count == 2 { comparison.longestWaitsNanoseconds = cell.longestWaits }
        comparison.errors = cell.errors
        if cell.soundness.isViolated { comparison.isViolated = true }
        comparison.sentence = CellWords.sentence(comparison, isPaired: isPaired)
        return comparison
    }
}

/// The findings on a cell, in a sentence or two.
enum CellWords {
    static func sentence(_ cell: CellComparison, isPaired: Bool) -> String {
        let samples = (isPaired ? "pair" : "trial") + (cell.samples == 1 ? "" : "s") + (isPaired ? "" : " a side")
        let over = "over \(cell.samples) \(samples)"
        if let errors = cell.errors { return "B is worse, since \(errors)" }
        if !cell.problems.isEmpty { return "no conclusion: \(cell.problems.joined(separator: "; "))" }
        guard !cell.shifts.isEmpty else { return "no conclusion: no metric was measured" }
        if let differing = cell.control.first(where: \.verdict.isDifference) {
            return "no conclusion: A differs from itself \(over): \(differing.reason)"
        }
        var sentences = cell.shifts.filter { $0.verdict != .noChangeShown }.map(\.reason).uniqued()
        sentences += cell.shifts.filter { $0.verdict == .noChangeShown }.map { "\($0.title): \($0.finding)" }
        let isMeasured = cell.shifts.contains { $0.interval != nil }
        return sentences.joined(separator: "; ") + (isMeasured ? ", \(over)" : "")
            + cell.doubts.map { "; \($0)" }.joined()
    }
}

extension ComparisonOutcome {
    /// - Parameter violations: one for each side that has any.
    init(
        a: String, b: String, isPaired: Bool, options: ComparisonOptions, cells: [CellComparison], notes: [String],
        violations: [String]
    ) {
        let verdict = Self.verdict(of: cells, isViolated: !violations.isEmpty)
        self.init(
            a: a, b: b, isPaired: isPaired, margin: options.margin, level: options.level, cells: cells, notes: notes,
            verdict: verdict, sentence: Self.sentence(verdict, cells, violations, margin: options.margin))
    }

    private static func verdict(of cells: [CellComparison], isViolated: Bool) -> ComparisonVerdict {
        if isViolated { return .violated }
        let shifts = cells.flatMap(\.shifts)
        if cells.contains(where: { $0.control.contains(where: \.verdict.isDifference) }) { return .inconclusive }
        if cells.contains(where: \.hasRegressed) { return .regressed }
        let isDoubtful = cells.contains {
            !$0.problems.isEmpty || !$0.doubts.isEmpty || $0.shifts.isEmpty
                || ($0.shifts + $0.control).contains { $0.verdict == .inconclusive }
        }
        if isDoubtful || cells.isEmpty { return .inconclusive }
        if shifts.contains(where: { $0.verdict == .changed }) { return .changed }
        return shifts.contains { $0.verdict == .improved } ? .improved : .noChangeShown
    }

    private static func sentence(
        _ verdict: ComparisonVerdict, _ cells: [CellComparison], _ violations: [String], margin: Double
    ) -> String {
        let shifts = cells.flatMap(\.shifts)
        func count(_ wanted: ChangeVerdict) -> String {
            "\(shifts.count { $0.verdict == wanted }) of \(shifts.count) \(shifts.count == 1 ? "metric" : "metrics")"
        }
        let isShared = shifts.allSatisfy { $0.margin ?? margin == margin }
        let beyond = "by more than \(isShared ? ShiftWords.percent(margin) : "the margin")"
        let worst = shifts.compactMap(\.worstCase).max() ?? 0
        let rest = worst > 0 ? "worse by more than \(ShiftWords.percent(worst))" : "worse"
        switch verdict {
        case .violated: return "violated: " + violations.joined(separator: "; ")
        case .inconclusive: return "inconclusive: \(count(.inconclusive)) undecided; this is not a pass"
        case .regressed where cells.contains { $0.errors != nil }: return "regressed: more operations fail in B"
        case .regressed: return "regressed: \(count(.regressed)) worse in B \(beyond)"
        case .changed: return "changed: \(count(.changed)) different in B \(beyond), none \(rest)"
        case .improved: return "improved: \(count(.improved)) better in B \(beyond), none \(rest)"
        case .noChangeShown: return "no change shown: no metric is \(rest)"
        }
    }
}
