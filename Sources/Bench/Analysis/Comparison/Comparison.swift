import Statistics
import Records

/// Comparisons of A with B as pure functions of trial records.
///
///     let result = Comparison.paired(records, options: ComparisonOptions())
///     print(result.verdict, result.sentence)
///
/// Shifts are judged by confidence bounds that hold simultaneously for all metrics and cells. B has `regressed` if the
/// whole interval lies beyond the margin on the worse side. Each bound has an error probability of at most level /
/// (metrics × cells) (Bonferroni). The probability of any false `regressed` is therefore at most the level, and
/// likewise for `improved`.
public enum Comparison {
    /// Compares the arms of a paired design within their blocks.
    ///
    /// Uses the Hodges–Lehmann estimate of the paired log differences, with bounds from Wilcoxon's signed-rank test.
    /// The control is tested against A in the same way. If it differs by more than the margin, the result is
    /// inconclusive.
    ///
    /// Only A is the reference. The mean of A and the control would be less noisy, but skewed noise then gives skewed
    /// differences and the test exceeds its level: with exponential noise at a level of 1 %, false alarms are 3 % for
    /// 30 pairs and 4 % for 60.
    ///
    /// Unpaired records and warm-up trials are only checked for correctness.
    public static func paired(_ records: [TrialRecord], options: ComparisonOptions = .init()) -> ComparisonOutcome {
        var outcome = PairedAnalysis(records, options).result
        outcome.invalidTrials = InvalidTrials(records.filter { ($0.plan.pairing?.block ?? 0) > 0 }).words
        return outcome
    }

    /// Whether a sequential comparison may end after the block that its records end with.
    package static func isDecided(_ records: [TrialRecord], options: ComparisonOptions) -> Bool {
        guard let block = records.last?.plan.pairing?.block else { return false }
        let latest = records.filter { $0.plan.pairing?.block == block }
        if latest.contains(where: \.verdict.isViolated) { return true }
        guard PairedAnalysis(latest, options).family.judge.looks.isLook(block) else { return false }
        return PairedAnalysis(records, options).family.isDecided
    }

    /// Compares two runs, matching cells with equal settings.
    ///
    /// Uses the Mann–Whitney test and its shift estimate, which need repetitions. This is less sensitive than pairing,
    /// and drift of the machine between the runs can look like a change. Unmatched cells are skipped. If each run has a
    /// single variant, the two are compared even if they differ.
    ///
    /// - Throws: ``ComparisonError`` if there is nothing in common, or hosts differ.
    public static func unpaired(
        _ a: LoadedResults, _ b: LoadedResults, options: ComparisonOptions = .init()
    ) throws(ComparisonError) -> ComparisonOutcome {
        try UnpairedAnalysis(a, b, options).result
    }
}
