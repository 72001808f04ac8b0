import Records

/// Summarises sagas, TCC and outboxes: their throughput against two-phase commit, and the anomalies that users see.
enum SagaAnswers {
    /// The reference protocol, which isolates transactions.
    private static let atomic = "2pc"
    private static let longLived = ["saga", "tcc", "outbox"]
    /// The maximum number of loads that get a sentence; the others appear only in charts.
    private static let mostLoads = 4

    /// The sentences; none if no such protocol ran.
    static func sentences(for trials: [TrialRecord]) -> [String] {
        let quiet = trials.filter { $0.plan.faults.isEmpty && $0.plan.search == nil }
        let rows = ResultRow.all(of: quiet).filter { !$0.verdict.isViolated }
        return Array(comparisons(rows).prefix(mostLoads)) + [seen(by: rows), parked(quiet)].compactMap(\.self)
    }

    /// Compares each protocol's throughput with two-phase commit, for every load under which both ran.
    private static func comparisons(_ rows: [ResultRow]) -> [String] {
        rows.orderedGroups { $0.plan.group }.flatMap { group -> [String] in
            let table = ResultTable(group.members)
            return table.parts(by: table.independent).compactMap { part in
                comparison(part.rows).map { part.rows[0].place(part.title) + $0 }
            }
        }
    }

    private static func comparison(_ rows: [ResultRow]) -> String? {
        guard let base = rows.first(where: { $0.name == atomic }) else { return nil }
        let others = rows.filter { longLived.contains($0.plan.systemName) }
        let parts = others.compactMap { row -> String? in
            guard let lead = Lead(of: row, over: base), let behind = Lead(of: base, over: row) else { return nil }
            if !lead.isShown { return "no difference is shown between \(row.name) and \(atomic)" }
            return lead.share > 0
                ? "\(row.name) did \(lead.words(than: atomic))" : "\(atomic) did \(behind.words(than: row.name))"
        }
        return parts.isEmpty ? nil : "\(parts.joined(separator: "; "))."
    }

    /// Describes the partial transfers that audits saw, under each protocol's worst load.
    private static func seen(by rows: [ResultRow]) -> String? {
        func share(_ row: ResultRow) -> Double { row.spread("dirty_audits_share")?.middle ?? 0 }
        let worst = longLived.compactMap { system in
            rows.filter { $0.plan.systemName == system && share($0) > 0 }.max { share($0) < share($1) }
        }
        let parts = worst.compactMap { worst -> String? in
            guard let time = worst.spread("half_done_ns")?.middle else { return nil }
            return
                "with \(worst.name) up to \(HumanUnits.fixed(100 * share(worst), 0)) % of audits found a wrong sum, and a "
                + "transfer was half done for \(HumanUnits.duration(time)) on average"
        }
        guard !parts.isEmpty else { return nil }
        let isRight = worst.allSatisfy(\.verdict.isCorrect)
        return "Without locks, users see what is half done: \(parts.joined(separator: "; "))."
            + (isRight ? " At rest all sums were right." : "")
    }

    /// Describes transactions that need manual intervention.
    private static func parked(_ trials: [TrialRecord]) -> String? {
        let parked = trials.compactMap { trial in
            trial.events.first { $0.name == "transactionParked" }.map { (name: trial.plan.variant, count: $0.count) }
        }
        guard let most = parked.max(by: { $0.count < $1.count }), most.count > 0 else { return nil }
        return
            "With \(most.name), \(HumanUnits.count(most.count)) transactions could be neither finished nor "
            + "compensated. They need manual intervention: PARKED lists them, and RETRY tries them again."
    }
}
