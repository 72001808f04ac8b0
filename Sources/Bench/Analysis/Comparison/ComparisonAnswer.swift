import Records
import Statistics

extension ComparisonOutcome {
    /// A sentence for each combination of settings, with the sides under their own names.
    package var answers: [String] {
        cells.map {
            (cells.count > 1 ? "\($0.title): " : "") + ([answer(in: $0)] + tradeOffs(in: $0)).joined(separator: " ")
        }
    }

    /// The differences that the faster side may have paid with.
    private func tradeOffs(in cell: CellComparison) -> [String] {
        cell.shifts.dropFirst().filter(\.verdict.isDifference).compactMap { shift in
            guard Self.tradeOffs.contains(shift.metric), let estimate = shift.shift else { return nil }
            return "With \(b), the \(shift.title) is \(ShiftWords.difference(estimate))."
        }
    }

    private static let tradeOffs = ["fairness_jain", "balance_max_over_mean", "keys_moved_fraction"]

    private func answer(in cell: CellComparison) -> String {
        if let errors = cell.errors { return "\(b) is worse than \(a), since \(errors)." }
        guard let shift = cell.shifts.first, let estimate = shift.shift, let bounds = shift.interval,
            shift.verdict != .inconclusive
        else {
            return
                "No conclusion about \(a) and \(b): \(cell.problems.first ?? cell.shifts.first?.reason ?? "no metric")."
        }
        let name = shift.title
        let difference =
            "The \(name) of \(b) is \(ShiftWords.difference(estimate)) than that of \(a) (\(ShiftWords.bounds(bounds)))"
        guard shift.verdict != .noChangeShown else {
            if bounds.lower > 0 || bounds.upper < 0 {
                return "\(difference), which isn't shown to exceed the margin of \(ShiftWords.percent(margin))."
            }
            return "No difference in \(name) between \(a) and \(b) was shown: \(shift.finding)."
        }
        guard estimate > 1 || estimate < -0.5 else { return "\(difference)." }
        // Large differences are easier to read as ratios.
        let (more, less) = estimate > 0 ? (b, a) : (a, b)
        let factors: [Double] = [estimate, bounds.lower, bounds.upper].map { 1 + $0 }
        let ratios = estimate > 0 ? factors : factors.map { 1 / $0 }
        let range = ratios.dropFirst().sorted().map(Self.multiple).joined(separator: " to ")
        return "The \(name) of \(more) is \(Self.multiple(ratios[0])) times that of \(less) (\(range))."
    }

    private static func multiple(_ ratio: Double) -> String {
        guard ratio < 1e6 else { return "over a million" }
        return ratio < 9.95 ? "\((ratio * 10).rounded() / 10)" : "\(Int(ratio.rounded()))"
    }
}
