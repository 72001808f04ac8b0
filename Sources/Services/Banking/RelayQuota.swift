import ProtocolKit
import Verification

/// Decides how long the ``Lures`` are relayed, and whether that has tested the aborts that the load had.
///
/// A relay shows something only if its lure aborts. So a cause of aborts is *tested* when enough lures have ended by
/// it. It is *out of reach* when lures abort far less often than the load did, as if it needs a fault or that load.
struct RelayQuota: Sendable {
    private static let dueAborts = 10
    private static let ampleAborts = 30
    /// These count the passes that were answered. A slow bank needs only the fewest.
    private static let fewestPasses = 6
    static let usualPasses = 128
    private static let mostPasses = 750
    /// The next two are at most the load's transfers. A client's retries can hide aborts, so all banks get the first.
    private static let fewestLures = 1_000
    /// Frequent aborts can hide rare ones that give the same reason.
    private static let luresAfterAborts = 4_000
    private static let mostLures = 20_000
    private static let usualTime = UInt64.seconds(10)
    private static let longestTime = UInt64.seconds(60)

    private struct Tally {
        var transfers = 0
        /// By the reason; nil stands for a failure.
        var aborts: [AbortReason?: Int] = [:]

        mutating func add(_ transfer: TransferRecord, abortedFor reason: AbortReason?) {
            guard transfer.outcome != .indeterminate, reason != .insufficientFunds else { return }
            transfers += 1
            if transfer.outcome == .aborted { aborts[reason, default: 0] += 1 }
        }
    }

    /// Whether there is no time to wait for rare aborts.
    var isHurried = false
    var hasFaults = false
    var targets = RelayTargets()
    private var load = Tally()
    private var lures = Tally()
    private var answeredWaves: Set<Int> = []
    private var latencies = (sum: UInt64(0), count: UInt64(0))
    private var slowAborts = (sum: UInt64(0), count: UInt64(0))
    private var span = (start: UInt64.max, end: UInt64.min)

    var passes: Int { answeredWaves.count }

    var meanLatency: UInt64 { latencies.sum / max(1, latencies.count) }

    /// An abort may follow a timeout.
    var latencyOfSlowAborts: UInt64 { max(meanLatency, min(.seconds(2), slowAborts.sum / max(1, slowAborts.count))) }

    var hasAborts: Bool { !load.aborts.isEmpty || !lures.aborts.isEmpty }

    private var elapsed: UInt64 { span.end - min(span.start, span.end) }

    /// Takes a transfer of the load.
    mutating func note(_ transfer: TransferRecord, abortedFor reason: AbortReason?) {
        guard transfer.amount <= BankSource.largestAmount else { return }
        load.add(transfer, abortedFor: reason)
        if transfer.outcome == .aborted, reason != .insufficientFunds { targets.note(aborted: transfer) }
    }

    mutating func record(lure: TransferRecord, abortedFor reason: AbortReason?) {
        let latency = lure.returnedNanoseconds - min(lure.returnedNanoseconds, lure.invokedNanoseconds)
        if lure.outcome == .aborted, passes > 1, latency > 2 * meanLatency {
            slowAborts.sum += latency
            slowAborts.count += 1
        }
        if lure.outcome == .committed || reason != nil {
            answeredWaves.insert(SecondTry.wave(of: lure))
            latencies.sum += latency
            latencies.count += 1
            span.start = min(span.start, lure.invokedNanoseconds)
            span.end = max(span.end, lure.returnedNanoseconds)
        }
        targets.record(lure: lure)
        // The first pass only measures the latency.
        if passes > 1 { lures.add(lure, abortedFor: reason) }
    }

    /// Whether the relays are done without which the verdict is unknown.
    var hasMinimum: Bool {
        let answeredAborts = lures.aborts.filter { $0.key != nil }.values.reduce(0, +)
        guard passes >= Self.fewestPasses else { return false }
        if answeredAborts >= Self.ampleAborts || passes >= Self.usualPasses { return true }
        return lures.transfers >= min(load.transfers, Self.fewestLures) || elapsed >= Self.usualTime
    }

    var wantsMore: Bool {
        guard hasMinimum else { return true }
        guard passes < Self.mostPasses, lures.transfers < Self.mostLures else { return false }
        guard elapsed < (isHurried ? Self.usualTime : Self.longestTime) else { return false }
        if hasAborts, lures.transfers < min(load.transfers, Self.luresAfterAborts) { return true }
        return !untestedCauses.allSatisfy(isOutOfReach) || !targets.unreached.isEmpty
    }

    private var untestedCauses: [AbortReason?] {
        load.aborts.keys.filter { lures.aborts[$0, default: 0] < Self.dueAborts || isOutOfReach($0) }
    }

    private func isOutOfReach(_ cause: AbortReason?) -> Bool {
        let expected = lures.transfers * load.aborts[cause, default: 0] / load.transfers
        return expected >= Self.ampleAborts && expected > 4 * lures.aborts[cause, default: 0]
    }

    /// Says what the relays haven't tested; nil if nothing is left.
    ///
    /// In an atomic bank, the ``BalanceCeilings`` cover those out of reach.
    func shortfall(under promise: TransactionPromise) -> String? {
        let causes = untestedCauses.filter { promise.atomicity == .compensated || !isOutOfReach($0) }
        guard causes.isEmpty else { return "the check after the load met too few aborts \(counts(of: causes))" }
        return hasMinimum ? nil : "the check after the load found too few neighbouring accounts to use"
    }

    /// Says why a saga may have overdrawn an account unseen: it often aborts under load alone, or the relays haven't
    /// tested an abort whose payee needed the money.
    ///
    /// - Parameter namesLackOfFunds: if not, the load's aborts include its refusals, which no lure meets.
    func doubt(under promise: TransactionPromise, namesLackOfFunds: Bool) -> String? {
        guard promise.atomicity == .compensated else { return nil }
        if namesLackOfFunds, let doubtOfCauses { return doubtOfCauses }
        let untested = shortfall(under: promise) == nil ? targets.unreached : targets.exposed
        guard let account = untested.min() else { return nil }
        return "account \(account) was nearly empty, and may have spent the money of a transfer that aborted; "
            + "with a larger --key-count, fewer accounts run empty"
    }

    private var doubtOfCauses: String? {
        let causes = untestedCauses.filter(isOutOfReach)
        guard !hasFaults, !causes.isEmpty else { return nil }
        return "undoing a transfer may overdraw its payee, and the check after the load met too few aborts to tell "
            + "\(counts(of: causes)); try fewer --clients or a larger --key-count"
    }

    private func counts(of causes: [AbortReason?]) -> String {
        let inLoad = causes.reduce(0) { $0 + load.aborts[$1, default: 0] }
        let afterwards = causes.reduce(0) { $0 + lures.aborts[$1, default: 0] }
        return "(\(afterwards) in \(lures.transfers) transfers; the load had \(inLoad) in \(load.transfers))"
    }
}
