import Records

/// Summarises the trials of replicated systems.
enum ConsensusAnswers {
    /// The system that every other is compared with: one server that replicates nothing.
    private static let ceiling = "unreplicated"
    /// The maximum number of groups that get a sentence; the others appear only in charts.
    private static let mostGroups = 5

    /// Describes each group's best system and its lead, largest comparison first, and the cost of replication.
    static func sentences(for trials: [TrialRecord]) -> [String] {
        let rows = ResultRow.all(of: trials.filter { $0.plan.search == nil && $0.plan.faults.isEmpty })
        var groups: [[ResultRow]] = []
        for row in rows {
            if groups.last?.last?.plan.group == row.plan.group {
                groups[groups.count - 1].append(row)
            } else {
                groups.append([row])
            }
        }
        // In each group, pick the part that compares replicated systems under the heaviest load: prefer synced logs,
        // then more operations.
        let parts = groups.compactMap { group -> Contest? in
            let table = ResultTable(group)
            return table.parts(by: table.independent).map { Contest(title: $0.title, rows: $0.rows) }.max {
                $0.load < $1.load
            }
        }
        let places = parts.prefix(mostGroups).indices
        guard let first = places.max(by: { parts[$0].weight < parts[$1].weight }) else { return [] }
        return [parts[first].sentence].compactMap(\.self) + price(of: parts)
            + places.filter { $0 != first }.compactMap { parts[$0].sentence }
    }

    /// Describes the cost of replication, if an unreplicated server was measured under the same load.
    private static func price(of contests: [Contest]) -> [String] {
        let known = contests.filter { !$0.isTimed }.compactMap { contest -> (Contest, ResultRow, Lead)? in
            guard let single = contest.rows.first(where: { $0.plan.systemName == ceiling }),
                let best = contest.replicated.first, let lead = Lead(of: single, over: best), lead.isShown,
                lead.share > 0
            else { return nil }
            return (contest, best, lead)
        }
        guard let (contest, best, lead) = known.max(by: { $0.0.rows.count < $1.0.rows.count }) else { return [] }
        let words = "one server without replication served \(lead.words(than: best.name))."
        return [(contest.place + words).capitalisedSentence]
    }
}

/// Systems under the same load.
private struct Contest {
    let title: String
    let rows: [ResultRow]

    /// A sort key for how heavy the load is, used to choose among a group's parts.
    var load: (Int, Int, Double) {
        let plan = rows[0].plan
        return (
            Set(replicated.map(\.name)).count > 1 ? 1 : 0, plan.durability == .synced ? 1 : 0,
            plan.offeredPerSecond ?? Double(plan.clients * plan.inFlight)
        )
    }

    /// A sort key: the number of rows, then the load.
    var weight: (Int, Int, Int, Double) { (rows.count, load.0, load.1, load.2) }

    /// Whether operations come at a given rate, so that only latency can differ.
    var isTimed: Bool { rows.allSatisfy { $0.plan.offeredPerSecond != nil } }

    /// The replicated systems, highest throughput first.
    var replicated: [ResultRow] {
        rows.filter { $0.plan.systemName != "unreplicated" && !$0.verdict.isViolated }.sorted {
            ($0.spread("throughput_per_s")?.middle ?? 0) > ($1.spread("throughput_per_s")?.middle ?? 0)
        }
    }

    /// The contest's settings, as the opening of a sentence.
    var place: String { rows[0].place(title) }

    var sentence: String? { isTimed ? latencies : throughputs }

    private var throughputs: String? {
        guard let best = replicated.first ?? rows.first, let rate = best.spread("throughput_per_s")?.middle else {
            return nil
        }
        let name = ResultTable(rows).name(of: best)
        guard let second = replicated.dropFirst().first(where: { $0.name != best.name }),
            let lead = Lead(of: best, over: second)
        else {
            return "\(place)\(alone(best, rate))"
        }
        if lead.isShown {
            return "\(place)\(name) was fastest at \(HumanUnits.rate(rate)): \(lead.words(than: second.name))."
        }
        let other = second.spread("throughput_per_s")?.middle ?? 0
        return "\(place)no difference is shown between the two fastest, ".capitalisedSentence
            + "\(name) (\(HumanUnits.rate(rate))) and \(second.name) (\(HumanUnits.rate(other)))."
    }

    private func alone(_ row: ResultRow, _ rate: Double) -> String {
        let latency = row.spread("latency_p99_ns").map { spread in
            "; 99 % of operations took at most \(HumanUnits.duration(spread.middle))"
        }
        return "\(row.name) served \(HumanUnits.rate(rate))\(latency ?? "")."
    }

    private var latencies: String? {
        let known = rows.compactMap { row in row.spread("latency_p99_ns").map { (row: row, p99: $0.middle) } }
            .sorted { $0.p99 < $1.p99 }
        guard let best = known.first, let worst = known.last else { return nil }
        func words(_ entry: (row: ResultRow, p99: Double)) -> String {
            let bound = entry.row.isLowerBound("latency_p99_ns")
            return "\(bound ? "more than " : "")\(HumanUnits.duration(entry.p99)) with \(entry.row.name)"
        }
        let others = known.count > 1 ? ", \(words(worst))" : ""
        return "\(place)99 % of operations were answered within \(words(best))\(others)."
    }
}
