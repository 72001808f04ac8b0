import ProtocolKit
import Verification

/// The findings about a lock service's history, which is judged piece by piece.
///
/// A property is `correct` only if no piece broke it and the history has evidence that could have refuted it.
struct LockFindings: Sendable {
    var exclusion = Verdict.correct
    var fencing = Verdict.correct
    var order = Verdict.correct
    var holds = 0
    /// The certain holds that have a length.
    var lastingHolds = 0
    /// The evidence for exclusion: requests that met a held lock, so that a wrong grant would have shown.
    var collisions = 0
    /// The evidence for fencing, with the stale writes: tokens that had to exceed an earlier one.
    var comparedTokens = 0
    /// The evidence for the order: releases at which several clients were waiting.
    var choices = 0
    var repeatedArrivals = 0
    var overtakes = 0
    /// Releases that the server answered with an error.
    var refusedReleases = 0
    /// Releases that the server confirmed, and those that it answered with "not the holder" within the lease.
    var confirmedReleases = 0
    var deniedReleases = 0
    /// Whether a hold overlapped another, and it isn't known whether its connection had ended.
    var hasDoubtfulOverlap = false
    var writes = 0
    var staleRefused = 0
    var staleAccepted = 0

    /// Whether something could not be judged yet, and may be judged later.
    var isUndecided: Bool { exclusion.isUnknown || fencing.isUnknown || order.isUnknown }

    /// The properties that were promised.
    func properties(locks: Int, _ promise: LockPromise) -> [JudgedProperty] {
        let doubt = "two holds overlapped, and a release without an answer leaves open whether its connection had ended"
        var exclusion = hasDoubtfulOverlap ? exclusion.combined(with: .unknown(reason: doubt)) : exclusion
        let denials = "the server denied \(deniedReleases) releases within their leases"
        if deniedReleases > 0, confirmedReleases == 0 {
            exclusion = exclusion.combined(with: .unknown(reason: "\(denials), and confirmed none"))
        }
        var properties = [
            JudgedProperty(
                property: "mutual-exclusion", verdict: verdict(exclusion, collisions, exclusionLack),
                basis: "\(holds) holds of \(locks) locks; \(collisions) requests met a lock that another user "
                    + "surely held" + (deniedReleases > 0 ? "; \(denials)" : ""))
        ]
        if promise.isFenced {
            let stale = staleRefused + staleAccepted
            let resource =
                stale == 0
                ? "no write was stale, so the guarded resource wasn't tested"
                : "\(writes) writes, \(stale) of them stale: \(staleRefused) refused, \(staleAccepted) accepted"
            let lack = "no lock was surely granted twice, so no tokens were compared; use a lower --key-count"
            properties.append(
                JudgedProperty(
                    property: "fencing", verdict: verdict(fencing, comparedTokens + stale, lack),
                    basis: "\(comparedTokens) tokens compared with an earlier one; \(resource)"))
        }
        if promise.order != .any {
            let lack =
                repeatedArrivals > 0
                ? "the service gave \(repeatedArrivals) grants the arrival number of the one before"
                : "two clients never waited for the same lock; use more --clients, or --key-count 1"
            properties.append(
                JudgedProperty(
                    property: "first-come-first-served",
                    verdict: verdict(order, repeatedArrivals > 0 ? 0 : choices, lack),
                    basis: "\(holds) grants, \(choices) of them while several clients waited; \(overtakes) overtakes "
                        + "by the service's arrival numbers"))
        }
        return properties
    }

    private var exclusionLack: String {
        lastingHolds == 0
            ? "no hold had a length, and empty holds never overlap; use --hold 100us or more"
            : "no contention: no lock was granted to a user that had asked while another surely held it; more "
                + "--clients, --key-count 1, a longer --hold or a longer --duration make that likelier"
    }

    private func verdict(_ found: Verdict, _ evidence: Int, _ lack: String) -> Verdict {
        guard found.isCorrect, evidence == 0 else { return found }
        if refusedReleases > confirmedReleases {
            return .unknown(
                reason: "the server refused \(refusedReleases) releases, so the locks didn't change hands; check that "
                    + "the user may run the release command")
        }
        return .unknown(reason: holds == 0 ? "no lock was granted and released within its lease" : lack)
    }
}
