import ProtocolKit
import Records

/// The repetitions of one lock under one load.
struct ClusterLockRow {
    let name: String
    let mix: String
    /// Grants per second in each repetition, in ascending order.
    let rates: [Double]
    /// Medians over the repetitions.
    let messages: Double?
    let requests: Double?
    let syncs: Double?
    let handOver: Double?

    /// Nil if the lock isn't known to be correct, or nothing was granted.
    init?(_ records: [TrialRecord]) {
        // A single client has no contention, so any verdict but a violation is accepted.
        guard records.allSatisfy({ $0.verdict.isCorrect || ($0.plan.clients == 1 && !$0.verdict.isViolated) }) else {
            return nil
        }
        func grants(_ record: TrialRecord) -> Double {
            let row = record.operations.first { $0.kind == "acquire" }
            return row.map { Double($0.completedInWindow ?? $0.completed) } ?? 0
        }
        name = records[0].plan.variant
        mix = "\(records[0].plan.workload.mix)"
        rates = records.filter { $0.windowNanoseconds > 0 }
            .map { grants($0) * 1e9 / Double($0.windowNanoseconds) }.filter { $0 > 0 }.sorted()
        guard !rates.isEmpty else { return nil }
        func perGrant(_ counter: (TrialRecord) -> UInt64?) -> Double? {
            records.compactMap { record in
                counter(record).flatMap { grants(record) > 0 ? Double($0) / grants(record) : nil }
            }.sorted().median
        }
        messages = perGrant(\.counters.messages)
        requests = perGrant(\.counters.requests)
        syncs = perGrant(\.counters.syncs)
        handOver = records.compactMap { $0.extra("hand_over_ns") }.sorted().median
    }

    var rate: Double { rates.median ?? 0 }
}

/// Locks under the same load.
struct ClusterLockContest {
    /// The number of nodes common to all the locks; nil if it differs.
    let nodes: Int?
    let clients: Int
    let keyCount: Int
    let durability: Durability
    let rows: [ClusterLockRow]

    /// Returns the loads under which at least two correct locks ran, in order of first appearance.
    ///
    /// - Parameter isOnAnyNodes: whether locks on different numbers of nodes are compared.
    static func all(of trials: [TrialRecord], isOnAnyNodes: Bool = false) -> [ClusterLockContest] {
        // With groups of users, the rate depends on who gets the lock rather than on the lock's speed.
        let loads = trials.filter { $0.plan.population == nil }.orderedGroups { trial -> String in
            let plan = trial.plan
            return
                "\(plan.group) \(isOnAnyNodes ? 0 : plan.nodes) \(plan.clients) \(plan.inFlight) \(plan.arrival) \(plan.durability) "
                + "\(plan.workload.keyCount) \(plan.workload.keys) \(plan.workload.holdNanoseconds)"
        }
        return loads.compactMap { load -> ClusterLockContest? in
            let rows = load.members.orderedGroups { $0.plan.variant }.compactMap { ClusterLockRow($0.members) }
            guard rows.count > 1 else { return nil }
            let plan = load.members[0].plan
            return ClusterLockContest(
                nodes: isOnAnyNodes ? nil : plan.nodes, clients: plan.clients, keyCount: plan.workload.keyCount,
                durability: plan.durability, rows: rows)
        }
    }

    private var place: String {
        let locks = keyCount == 1 ? "one lock" : "\(keyCount) locks"
        let place = nodes.map { " on \($0) nodes" } ?? " (\(durability))"
        return "With \(clients == 1 ? "1 client" : "\(clients) clients") and \(locks)\(place)"
    }

    /// Whether all locks ran the same operations. By default, those with fencing tokens do writes as well.
    private var hasOneMix: Bool { rows.allSatisfy { $0.mix == rows[0].mix } }

    /// Names the lock with the highest grant rate, and the evidence for it.
    var mostTaken: String? {
        guard hasOneMix else {
            return "\(place) the locks ran different operations. To rank them, add --mix acquire=1,release=1."
        }
        let ranking = rows.sorted { $0.rate > $1.rate }
        let (best, second) = (ranking[0], ranking[1])
        let repetitions = min(best.rates.count, second.rates.count)
        // The ranking may be due to chance if the ranges of the repetitions overlap.
        if repetitions >= 3, best.rates[0] <= second.rates[second.rates.count - 1] {
            return "\(place) no difference is shown between the two that are granted most often, \(best.name) "
                + "(\(HumanUnits.rate(best.rate))) and \(second.name) (\(HumanUnits.rate(second.rate)))."
        }
        let lead = HumanUnits.fixed(100 * (best.rate / second.rate - 1), 0)
        let basis = repetitions >= 3 ? "in each of \(repetitions) repetitions" : "in a single measurement"
        return "\(place) \(best.name) is granted most often: \(HumanUnits.rate(best.rate)), \(lead) % more than "
            + "\(second.name), \(basis)."
    }

    /// Names the locks with the fewest and the most messages per grant.
    var fewestMessages: String? {
        let known = rows.filter { $0.messages != nil }.sorted { ($0.messages ?? 0) < ($1.messages ?? 0) }
        guard known.count > 1, let least = known[0].messages, let most = known[known.count - 1].messages else {
            return nil
        }
        return "There a grant takes the fewest messages between nodes with \(known[0].name), "
            + "\(HumanUnits.fixed(least, 1)) on average, and the most with \(known[known.count - 1].name), "
            + "\(HumanUnits.fixed(most, 1))."
    }

    /// The requests, messages and syncs of each lock for an acquisition with its release.
    var costsOfGrant: Table? {
        let costs = rows.compactMap { row -> [String]? in
            guard let requests = row.requests, let messages = row.messages, let syncs = row.syncs else { return nil }
            return [row.name] + [requests, messages, syncs].map { HumanUnits.fixed($0, 2) }
        }
        guard hasOneMix, !costs.isEmpty else { return nil }
        return Table(
            caption: "\(place), on average, release and retries included",
            ["system", "#client requests", "#messages between servers", "#disk syncs"], costs)
    }

    /// Names the locks with the fastest and the slowest hand-over.
    var fastestHandOver: String? {
        let known = rows.filter { $0.handOver != nil }.sorted { ($0.handOver ?? 0) < ($1.handOver ?? 0) }
        guard known.count > 1, let least = known[0].handOver, let most = known[known.count - 1].handOver else {
            return nil
        }
        return
            "A client that waits has the lock \(HumanUnits.duration(least)) after its release with \(known[0].name), and "
            + "\(HumanUnits.duration(most)) after it with \(known[known.count - 1].name) (medians)."
    }
}

extension [Double] {
    /// The median of a sorted array, or nil if it is empty.
    var median: Double? { isEmpty ? nil : (self[(count - 1) / 2] + self[count / 2]) / 2 }
}
