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

    /// What is wrong with the base; nil if nothing is, or if the change is known to be wrong too.
    var flawOfBaseAlone: String? {
        guard change.allSatisfy(\.verdict.isCorrect), Self.errors(of: change) == nil,
            !outcome.cells.contains(where: \.hasRegressed)
        else { return nil }
        if base.contains(where: \.verdict.isViolated) { return "the base broke its promise" }
        if let errors = Self.errors(of: base) { return "the base is broken, since \(errors)" }
        let lost = base.count { $0.validity.has(.serverLost) }
        return 2 * lost > base.count ? "the base's server ended under load" : nil
    }

    /// Says how a side's servers fail operations under one of the loads; nil if they don't.
    static func errors(of side: [TrialRecord]) -> String? {
        side.orderedGroups { $0.plan.pairing?.cell }.map { ErrorAccount($0.members) }.first(where: \.isFailing)?.words
    }
}

/// The base of a check that excuses it is missing, or doesn't build or start.
package struct BrokenBase: Error {
    let reason: String

    package init(_ reason: String) { self.reason = reason }
}
