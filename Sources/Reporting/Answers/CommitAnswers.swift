import Records

/// Summarises commit protocols: throughput, the cost of atomicity, lock times, and blocking after a coordinator crash.
enum CommitAnswers {
    static func sentences(for trials: [TrialRecord]) -> [String] {
        let quiet = trials.filter { $0.plan.faults.isEmpty && $0.plan.search == nil }
        let contests = ConsensusAnswers.sentences(for: quiet)
        return Array(contests.prefix(1)) + CoordinatorCrash.sentences(of: CoordinatorCrash.all(of: trials))
            + [price(quiet), lockTime(quiet)].compactMap(\.self) + contests.dropFirst()
    }

    /// The table of coordinators that were killed.
    static func overview(of trials: [TrialRecord]) -> [Block] {
        let crashes = CoordinatorCrash.all(of: trials)
        guard !crashes.isEmpty else { return [] }
        return [
            .section(
                "When the coordinator is killed",
                [.table(CoordinatorCrash.table(of: crashes)), .paragraph(explanation)])
        ]
    }

    private static let explanation =
        "A participant is blocked when it has voted yes and doesn't learn the outcome in time: it keeps its locks and can't end"
        + " the transaction by itself. It counts once for each transaction, and the times are averages over these."

    // MARK: The cost of atomicity

    /// Returns the rows of the load with the most protocols.
    ///
    /// Ties prefer fewer clients, then synced logs, because latency without contention shows the protocol's own cost.
    private static func sideBySide(_ trials: [TrialRecord]) -> (place: String, rows: [ResultRow])? {
        let rows = ResultRow.all(of: trials).filter { !$0.verdict.isViolated }
        var loads: [(place: String, rows: [ResultRow])] = []
        for group in rows.map(\.plan.group) where !loads.contains(where: { $0.rows[0].plan.group == group }) {
            let table = ResultTable(rows.filter { $0.plan.group == group })
            let isAlone = Set(table.rows.map(\.name)).count == 1
            loads += table.parts(by: isAlone ? Array(table.varying.dropFirst()) : table.independent).map { part in
                (part.rows[0].place(part.title), part.rows)
            }
        }
        func rank(_ rows: [ResultRow]) -> (Int, Int, Int) {
            (rows.count, -rows[0].plan.clients, rows[0].plan.durability == .synced ? 1 : 0)
        }
        return loads.max { rank($0.rows) < rank($1.rows) }
    }

    /// How much longer a transfer between two participants takes than a transaction at one.
    private static func price(_ trials: [TrialRecord]) -> String? {
        guard let (place, rows) = sideBySide(trials) else { return nil }
        let local = rows.compactMap { row in row.median(of: "local").map { (name: row.name, latency: $0) } }
            .min { $0.latency < $1.latency }
        let together = rows.compactMap { row in row.median(of: "transfer").map { (name: row.name, latency: $0) } }
            .sorted { $0.latency < $1.latency }
        guard let local, let best = together.first, local.latency > 0 else { return nil }
        func factor(_ latency: Double) -> String { HumanUnits.fixed(latency / local.latency, 1) }
        let others = together.dropFirst().map { "\(factor($0.latency)) times with \($0.name)" }
        return "\(place)a transfer between two participants takes ".capitalisedSentence
            + "\(HumanUnits.duration(best.latency)) with \(best.name), \(factor(best.latency)) times as long as a local "
            + "transaction at one (\(HumanUnits.duration(local.latency)), \(local.name)); medians of "
            + "\(rows[0].repetitions.count == 1 ? "one run" : "\(rows[0].repetitions.count) runs")."
            + (others.isEmpty ? "" : " It is \(others.joined(separator: ", ")).")
    }

    /// Describes how long a transaction holds its account locks.
    private static func lockTime(_ trials: [TrialRecord]) -> String? {
        guard let (place, rows) = sideBySide(trials) else { return nil }
        let known = rows.compactMap { row in
            row.spread("lock_time_us").map { (name: row.name, time: $0.middle * 1e3) }
        }.sorted { $0.time < $1.time }
        guard let best = known.first, let worst = known.last else { return nil }
        let others = known.count > 1 ? ", and \(HumanUnits.duration(worst.time)) with \(worst.name)" : ""
        return "\(place)a transaction ".capitalisedSentence
            + "locks its accounts for \(HumanUnits.duration(best.time)) with \(best.name)\(others) (means)."
    }
}

extension ResultRow {
    /// The median over the repetitions of an operation kind's median latency, in nanoseconds.
    fileprivate func median(of kind: String) -> Double? {
        let all = records.compactMap { record in
            record.operations.first { $0.kind == kind }?.latency(atQuantile: 0.5).map { Double($0.nanoseconds) }
        }.sorted()
        return all.median
    }
}
