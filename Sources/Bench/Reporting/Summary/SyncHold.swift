import Records

/// The part of a trial's longest outage in which coordbench held syncs back, before a loss of power.
struct SyncHold {
    let nanoseconds: UInt64
    let outage: OutageRecord
    /// The longest time from a loss of power until service returned; nil if it failed for longer afterwards.
    let outageOfLoss: UInt64?

    /// Nil if the outage has no such part.
    ///
    /// - Parameter partialOutage: the longest outage of some operations, if the report names it.
    init?(in record: TrialRecord, partialOutage: OutageRecord?) {
        let all = [partialOutage].compactMap(\.self) + (record.sides.first ?? []).flatMap { $0.outages ?? [] }
        guard let longest = all.max(by: { $0.nanoseconds < $1.nanoseconds }) else { return nil }
        let holds = record.faults.filter { $0.form?.powerLoss != nil }.compactMap { fault in
            fault.happenedAfterNanoseconds.map { (from: fault.afterNanoseconds, to: $0) }
        }
        let parts = holds.map { longest.nanoseconds(from: $0.from, to: $0.to) }
        guard !record.plan.runsInSimulator, let part = parts.max(), part > 0 else { return nil }
        nanoseconds = part
        outage = longest
        let losses = holds.map(\.to)
        let returns = losses.flatMap { loss in
            all.filter { $0.end == .served && $0.fromNanoseconds <= loss && loss < $0.toNanoseconds }
                .map { $0.toNanoseconds - loss }
        }
        let later = all.filter { outage in
            losses.contains { $0 < outage.fromNanoseconds }
                && !holds.contains { outage.nanoseconds(from: $0.from, to: $0.to) > 0 }
        }
        let relapse = later.map(\.nanoseconds).filter { $0 > OutageRecord.noteworthyNanoseconds }.max() ?? 0
        outageOfLoss = returns.max().flatMap { $0 >= relapse ? $0 : nil }
    }

    /// Says why these rows' outages can't be ranked; nil if no hold is a tenth of its outage.
    static func objection(toRanking rows: [ResultRow], _ labels: RowLabels) -> String? {
        let holds = rows.compactMap { row -> (row: ResultRow, hold: SyncHold)? in
            let own = row.records.compactMap { SyncHold(in: $0, partialOutage: $0.partialOutage) }
            return own.max { $0.nanoseconds < $1.nanoseconds }.map { (row, $0) }
        }
        guard rows.count > 1, holds.contains(where: { 10 * $0.hold.nanoseconds > $0.hold.outage.nanoseconds }) else {
            return nil
        }
        let longest = holds.sorted { $0.hold.nanoseconds > $1.hold.nanoseconds }.prefix(3)
        let times = longest.map { "\(HumanUnits.duration(Double($0.hold.nanoseconds))) with \(labels.list([$0.row]))" }
        return
            "These times can't be ranked. They include the time in which coordbench held syncs back before the loss: "
            + "\(times.joined(separator: ", "))."
    }
}
