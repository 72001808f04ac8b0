import Verification
import Statistics
import Records

/// Measures a trial with one window again if the machine disturbed it, or its servers were still warming up.
///
/// A window that shows a failure, an outage or a slowing system is always kept.
struct Remeasuring {
    /// Whether a window meets the bounds that the user has set.
    var meetsBounds: (TrialRecord) -> Bool = { _ in true }
    /// Whether the last trial stayed disturbed, so that another attempt would most likely be in vain.
    private var isHopeless = false

    private static let mostRepeats = 2
    private static let longestWindowNanoseconds: UInt64 = 30_000_000_000

    /// Nil if the trial was stopped before it had measured anything.
    mutating func record(of planned: PlannedTrial, observe: (PlannedTrial) throws -> Observations?) rethrows
        -> TrialRecord?
    {
        var plan = planned
        var record: TrialRecord?
        var notes: [String] = []
        for _ in 0...Self.mostRepeats {
            guard var seen = try observe(plan) else { break }
            seen.measured.plan.warmUpNanoseconds = planned.warmUpNanoseconds
            seen.notes += notes
            let own = Assessment.record(of: seen)
            record = own
            guard Self.mayDiscard(own), meetsBounds(own), !seen.showsFailure(after: nil) else { break }
            if own.validity.has(.noisyHost) {
                if isHopeless { break }
                notes.append(
                    "the machine disturbed a window of \(plan.variant)\(own.tailWords), so it was measured again")
            } else {
                guard own.wasWarmingUp, planned.warmUpNanoseconds == TrialDefaults.warmUpNanoseconds else { break }
                plan.warmUpNanoseconds += plan.windowNanoseconds
                let length = Quantity.describe(nanoseconds: plan.warmUpNanoseconds)
                notes.append(
                    "\(plan.variant) was still getting faster\(own.tailWords), so it was measured again after a warm-up of \(length)"
                )
            }
        }
        isHopeless = record?.validity.has(.noisyHost) == true
        return record
    }

    private static func mayDiscard(_ record: TrialRecord) -> Bool {
        let plan = record.plan
        // Running servers get no more load than the user has asked for.
        guard plan.canRest, plan.search == nil, !plan.runsInSimulator, !plan.subject.sharesServers,
            plan.windowNanoseconds <= longestWindowNanoseconds
        else { return false }
        let passing: [Validity.Reason] = [.noisyHost, .generatorLimited] + (record.wasWarmingUp ? [.notSteady] : [])
        return record.verdict.isCorrect && record.validity.refusals.allSatisfy(passing.contains)
    }
}

extension TrialRecord {
    fileprivate var tailWords: String {
        headline.latency.value(atPercentile: 99).map { " (p99 \(Quantity.describe(nanoseconds: $0)))" } ?? ""
    }

    /// Whether a closed loop's throughput rose.
    fileprivate var wasWarmingUp: Bool { plan.isClosedLoop && steadiness?.change ?? 0 > 0 }
}
