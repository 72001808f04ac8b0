import ProtocolKit
import Verification

extension TrialRecord {
    /// Whether it is the first point of a lock's sweep, and trials with more users have proved that lock correct.
    ///
    /// One user never contends, so its verdict is `unknown`. It is measured only as the base of the curve.
    package func isUncontendedBase(among run: [TrialRecord]) -> Bool {
        guard plan.family == .locks, plan.clients * plan.inFlight == 1, plan.faults.isEmpty, plan.isJudged else {
            return false
        }
        guard verdict.isUnknown, validity.gapsInEvidence.isEmpty, operations.allSatisfy({ $0.errorCount == 0 }) else {
            return false
        }
        let contended = run.filter { other in
            other.plan.clients * other.plan.inFlight > 1 && other.plan.variant == plan.variant
                && other.plan.group == plan.group
                && other.plan.difference(from: plan, ignoring: [.clients, .inFlight, .threads, .seed]) == nil
        }
        return !contended.isEmpty && contended.allSatisfy(\.verdict.isCorrect)
    }
}

extension [TrialRecord] {
    /// The trials whose unknown verdict keeps a run from passing.
    package var unproved: [TrialRecord] { filter { $0.verdict.isUnknown && !$0.isUncontendedBase(among: self) } }
}
