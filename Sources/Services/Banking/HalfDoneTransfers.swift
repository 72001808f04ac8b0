/// Statistics on the partial transfers that audits have seen.
struct HalfDoneTransfers: Sendable {
    /// The sum of all balances.
    let total: Int64
    private var audits = 0
    private var wrongAudits = 0
    /// The amounts missing from all audits together. An audit that finds too much counts as negative.
    private var missed = 0.0
    private var moved = 0.0
    private var first = UInt64.max
    private var last = UInt64(0)

    init(total: Int64) { self.total = total }

    /// Records an amount that was moved between participants.
    mutating func move(_ amount: Int64, from sent: UInt64, to received: UInt64) {
        moved += Double(amount)
        (first, last) = (min(first, sent), max(last, received))
    }

    /// Records an audit's sum.
    mutating func audit(_ found: Int64) {
        audits += 1
        if found != total { wrongAudits += 1 }
        missed += Double(total - found)
    }

    /// The share of audits with a wrong sum, and how long money is in flight on average.
    ///
    /// By Little's law, the money in flight is the rate at which money is moved, multiplied by the time that each
    /// amount is in flight. An audit reads the participants at slightly different moments. That shifts its sum up as
    /// often as down.
    var figures: [(name: String, value: Double)] {
        guard audits > 0 else { return [] }
        var figures = [("dirty_audits_share", Double(wrongAudits) / Double(audits))]
        if moved > 0, last > first {
            figures.append(("half_done_ns", abs(missed) / Double(audits) * Double(last - first) / moved))
        }
        return figures
    }
}
