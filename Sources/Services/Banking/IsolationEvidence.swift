import ProtocolKit
import Verification

/// Counts the audits that could have seen a transfer half done: those that were under way at the same time as a
/// transfer that committed. An audit of a bank at rest says nothing about isolation.
struct IsolationEvidence: Sendable {
    /// The name of the property.
    static let property = "isolated"

    private let total: Int64
    private var audits = 0
    private var wrong: (audit: AuditRecord, transfer: TransferRecord)?

    /// - Parameter total: the sum of all balances.
    init(total: Int64) { self.total = total }

    /// Takes audits that it hasn't seen yet, and all transfers that may overlap with them.
    mutating func add(_ unseen: some Sequence<AuditRecord>, among transfers: [TransferRecord]) {
        let sorted = unseen.sorted { $0.invokedNanoseconds < $1.invokedNanoseconds }
        guard !sorted.isEmpty else { return }
        // The latest end of each audit and of those before it.
        var reach: [UInt64] = []
        for audit in sorted { reach.append(max(reach.last ?? 0, audit.returnedNanoseconds)) }
        var isCounted = Array(repeating: false, count: sorted.count)
        for transfer in transfers where transfer.outcome == .committed {
            var place = Self.count(of: sorted, begunBefore: transfer.returnedNanoseconds) - 1
            while place >= 0, reach[place] > transfer.invokedNanoseconds {
                if !isCounted[place], sorted[place].returnedNanoseconds > transfer.invokedNanoseconds {
                    isCounted[place] = true
                    audits += 1
                    if wrong == nil, sorted[place].total != total { wrong = (sorted[place], transfer) }
                }
                place -= 1
            }
        }
    }

    private static func count(of sorted: [AuditRecord], begunBefore time: UInt64) -> Int {
        var (low, high) = (0, sorted.count)
        while low < high {
            let middle = (low + high) / 2
            if sorted[middle].invokedNanoseconds < time { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// The verdict on `isolated`; nil if the run hasn't tested it.
    var verdict: JudgedProperty? {
        guard audits > 0 else { return nil }
        let counterexample = wrong.map { audit, transfer in
            Counterexample(
                summary: "isolation: an audit during a transfer found \(audit.total) in all, not \(total)",
                events: [audit.event.asOffender, transfer.event])
        }
        return JudgedProperty(
            property: Self.property, verdict: counterexample.map { .violated($0) } ?? .correct,
            basis: "\(audits) audits during transfers that committed")
    }
}
