import Analysis
import Records

/// The comparison of a paired check, and its trials.
package struct PairedResult {
    let outcome: ComparisonOutcome
    /// The trials of A and of the control.
    let base: [TrialRecord]
    let change: [TrialRecord]

    package init(_ outcome: ComparisonOutcome, records: [TrialRecord]) {
        self.outcome = outcome
        base = records.filter { $0.plan.pairing?.arm != .b }
        change = records.filter { $0.plan.pairing?.arm == .b }
    }

    /// Says how a side's servers fail operations under one of the loads; nil if they don't.
    static func errors(of side: [TrialRecord]) -> String? {
        side.orderedGroups { $0.plan.pairing?.cell }.map { ErrorAccount($0.members) }.first(where: \.isFailing)?.words
    }
}
