import ProtocolKit
import Verification

/// Decides how long the ``Lures`` are relayed, and whether that has tested the aborts that the load had.
///
/// A relay shows something only if its lure aborts. So a cause of aborts is *tested* when enough lures have ended by
/// it. It also is when the load's rate would have given three times as many: it then needs a conflict or a fault.
struct RelayQuota: Sendable {
    private static let dueAborts = 10
    private static let ampleAborts = 30
    /// These count the passes that were answered. A slow bank needs only the fewest.
    private static let fewestPasses = 4
    private static let usualPasses = 128
    private static let mostPasses = 750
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
    private var load = Tally()
    private var lures = Tally()
    private var answeredWaves: Set<Int> = []
    private var latencies = (sum: UInt64(0), count: UInt64(0))
    private var span = (start: UInt64.max, end: UInt64.min)

    var passes: Int { answeredWaves.count }

    var meanLatency: UInt64 { latencies.sum / max(1, latencies.count) }

    private var elapsed: UInt64 { span.end - min(span.start, span.end) }

    /// Takes a transfer of the load.
    mutating func note(_ transfer: TransferRecord, abortedFor reason: AbortReason?) {
        load.add(transfer, abortedFor: reason)
    }

    mutating func record(lure: TransferRecord, abortedFor reason: AbortReason?) {
        if lure.outcome == .committed || reason != nil {
            answeredWaves.insert(SecondTry.wave(of: lure))
            latencies.sum += lure.returnedNanoseconds - min(lure.returnedNanoseconds, lure.invokedNanoseconds)
            latencies.count += 1
            span.start = min(span.start, lure.invokedNanoseconds)
            span.end = max(span.end, lure.returnedNanoseconds)
        }
        // The first pass only measures the latency.
        if passes > 1 { lures.add(lure, abortedFor: reason) }
    }

    /// Whether the relays are done without which the verdict is unknown.
    var hasMinimum: Bool {
        let answeredAborts = lures.aborts.filter { $0.key != nil }.values.reduce(0, +)
        if load.aborts.isEmpty || answeredAborts >= Self.ampleAborts || passes >= Self.usualPasses { return true }
        return passes >= Self.fewestPasses && elapsed >= Self.usualTime
    }

    var wantsMore: Bool {
        guard hasMinimum else { return true }
        guard !isHurried, !untestedCauses.isEmpty else { return false }
        return passes < Self.mostPasses && lures.transfers < Self.mostLures && elapsed < Self.longestTime
    }

    private var untestedCauses: [AbortReason?] {
        load.aborts.keys.filter { cause in
            let expected = lures.transfers * load.aborts[cause, default: 0] / load.transfers
            return lures.aborts[cause, default: 0] < Self.dueAborts && expected < Self.ampleAborts
        }
    }

    /// Describes the aborts that weren't tested; nil if all were.
    var shortfall: String? {
        let causes = untestedCauses
        guard !causes.isEmpty else { return nil }
        let inLoad = causes.reduce(0) { $0 + load.aborts[$1, default: 0] }
        let afterwards = causes.reduce(0) { $0 + lures.aborts[$1, default: 0] }
        return "some aborts were too rare to test whether a payee can spend their money "
            + "(\(inLoad) of \(load.transfers) transfers in the load, \(afterwards) of \(lures.transfers) after it)"
    }
}
