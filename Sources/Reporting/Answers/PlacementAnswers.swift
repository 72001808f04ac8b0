import Records

/// Summarises placement functions: the best for fixed and for changing nodes, memory, balance and moved keys.
enum PlacementAnswers {
    /// The answers for the number of nodes that most functions were measured with.
    static func sentences(for trials: [TrialRecord]) -> [String] {
        let contenders = contenders(in: trials)
        guard let first = contenders.first else { return [] }
        let nodes = "\(HumanUnits.count(first.nodes)) nodes"
        let consistent = contenders.filter(\.movesLeast)
        let anyNode = consistent.filter(\.removesAnyNode)
        return [
            fastest(of: contenders.filter(\.isEven), "For a fixed set of \(nodes)"),
            fastest(of: anyNode.filter(\.isEven), "Where any of \(nodes) may fail"),
            fastest(of: anyNode.filter(\.takesWeights), "Where nodes differ in weight and any may fail"),
            balance(of: contenders), memory(of: contenders), movement(of: contenders),
        ].compactMap(\.self)
    }

    /// The table of capabilities, if there are at least two functions.
    static func overview(of trials: [TrialRecord]) -> [Block] {
        let (titles, rows) = capabilities(for: trials)
        return rows.count > 1 ? [.section("What each algorithm can do", [.table(Table(titles, rows))])] : []
    }

    /// The titles and rows of a table of each function's capabilities and costs.
    static func capabilities(for trials: [TrialRecord]) -> (titles: [String], rows: [[String]]) {
        let titles = [
            "algorithm", "any node may go", "weights", "capacity", "moves only what it must", "lookup", "memory",
            "fullest node", "moved when a node joins",
        ]
        let rows = contenders(in: trials).map { contender in
            [
                contender.name, contender.removesAnyNode ? "yes" : "the last only",
                contender.takesWeights ? "yes" : "no", contender.hasFixedCapacity ? "fixed" : "grows",
                contender.movesLeast ? "yes" : "no", HumanUnits.duration(contender.lookup.middle),
                contender.memory.map(HumanUnits.bytes) ?? "–",
                contender.fullest.map { "\(HumanUnits.fixed($0, 2)) ×" } ?? "–",
                contender.moved.map(percent) ?? "–",
            ]
        }
        return (titles, rows)
    }

    /// The largest set of functions measured under the same conditions, in plan order.
    private static func contenders(in trials: [TrialRecord]) -> [Contender] {
        let sound = trials.filter { $0.plan.subject == .function && !$0.isInterrupted && $0.extra("lookup_ns") != nil }
        var widest: (functions: Int, records: [TrialRecord]) = (0, [])
        for (conditions, records) in sound.orderedGroups(by: { Conditions($0.plan) }) {
            let functions = Set(records.map(\.plan.variant)).count
            // Break ties by cluster size, since larger clusters show larger differences, then by plan order.
            let nodes = widest.records.first?.plan.nodes ?? 0
            if (functions, conditions.nodes) > (widest.functions, nodes) { widest = (functions, records) }
        }
        return widest.records.orderedGroups { $0.plan.variant }.map { Contender($0.key, $0.members) }
    }

    private static func fastest(of contenders: [Contender], _ place: String) -> String? {
        let sorted = contenders.sorted { $0.lookup.middle < $1.lookup.middle }
        guard let best = sorted.first else { return nil }
        let figure = "\(HumanUnits.duration(best.lookup.middle)) a lookup"
        let sure =
            best.runs > 1
            ? " (\(HumanUnits.duration(best.lookup.low)) to \(HumanUnits.duration(best.lookup.high)) in \(best.runs) runs)"
            : " (measured once)"
        guard let second = sorted.dropFirst().first else {
            return "\(place), \(best.name) is the only suitable one measured: \(figure)\(sure)."
        }
        // Run-to-run variation may be unknown, so require a difference of at least 10 %.
        guard second.lookup.low > best.lookup.high * 1.1 else {
            return
                "\(place), \(best.name) and \(second.name) are the fastest, without a clear difference: \(figure)\(sure)."
        }
        let ratio = HumanUnits.fixed(second.lookup.middle / best.lookup.middle, 1)
        return "\(place), \(best.name) is the fastest: \(figure)\(sure). \(second.name) takes \(ratio) times as long."
    }

    private static func balance(of contenders: [Contender]) -> String? {
        let known = contenders.compactMap { contender in contender.fullest.map { (contender.name, $0) } }
            .sorted { $0.1 < $1.1 }
        guard let best = known.first, let worst = known.last, known.count > 1 else { return nil }
        let chance = contenders.compactMap(\.fullestByChance).first.map {
            "; keys thrown at random give \(HumanUnits.fixed($0, 2))"
        }
        return "The fullest node has from \(HumanUnits.fixed(best.1, 2)) times its share of the keys with \(best.0) to "
            + "\(HumanUnits.fixed(worst.1, 2)) times with \(worst.0)\(chance ?? "")."
    }

    private static func memory(of contenders: [Contender]) -> String? {
        let known = contenders.compactMap { contender in contender.memory.map { (contender.name, $0) } }
            .sorted { $0.1 < $1.1 }
        guard let least = known.first, let most = known.last, known.count > 1 else { return nil }
        return
            "Lookups read from \(HumanUnits.bytes(least.1)) of memory with \(least.0) to \(HumanUnits.bytes(most.1)) with "
            + "\(most.0)."
    }

    private static func movement(of contenders: [Contender]) -> String? {
        guard let minimum = contenders.compactMap(\.movedAtLeast).first, contenders.count > 1 else { return nil }
        let wasteful = contenders.filter { ($0.inVain ?? 0) > 0 }.sorted { ($0.moved ?? 0) > ($1.moved ?? 0) }
        let must = "When a node joins, \(percent(minimum)) of the keys must move."
        if wasteful.isEmpty { return "\(must) No function moved a key between nodes that stayed." }
        let named = wasteful.prefix(3).compactMap { contender in
            contender.moved.map { "\(contender.name) moves \(percent($0))" }
        }
        return "\(must) \(named.joined(separator: ", "))"
            + (wasteful.count < contenders.count ? "; the others move a key only to or from the changed node." : ".")
    }

    private static func percent(_ share: Double) -> String {
        "\(HumanUnits.fixed(share * 100, share < 0.1 ? 2 : 0)) %"
    }
}

/// The settings that must match for functions to be comparable.
private struct Conditions: Hashable {
    var nodes: Int
    var keys: String
    var keyCount: Int

    init(_ plan: PlannedTrial) {
        nodes = plan.nodes
        keys = "\(plan.workload.keys)"
        keyCount = plan.workload.keyCount
    }
}

/// A function with its figures, the medians over its runs.
private struct Contender {
    let name: String
    let nodes: Int
    let runs: Int
    let lookup: (low: Double, middle: Double, high: Double)
    let memory: Double?
    let fullest: Double?
    let fullestByChance: Double?
    let moved: Double?
    let movedAtLeast: Double?
    let inVain: Double?
    let removesAnyNode: Bool
    let takesWeights: Bool
    let hasFixedCapacity: Bool
    let movesLeast: Bool

    init(_ name: String, _ records: [TrialRecord]) {
        func values(_ figure: String) -> [Double] { records.compactMap { $0.extra(figure) }.sorted() }
        func median(_ figure: String) -> Double? {
            let all = values(figure)
            return all.isEmpty ? nil : all[all.count / 2]
        }
        func isSo(_ figure: String) -> Bool { median(figure) == 1 }
        self.name = name
        nodes = records.first?.plan.nodes ?? 0
        runs = records.count
        let times = values("lookup_ns")
        lookup = (times.first ?? 0, median("lookup_ns") ?? 0, times.last ?? 0)
        memory = median("lookup_memory_bytes")
        fullest = median("balance_max_over_mean")
        fullestByChance = median("balance_max_over_mean_by_chance")
        moved = median("keys_moved_fraction")
        movedAtLeast = median("keys_moved_fraction_minimum")
        inVain = median("keys_moved_in_vain")
        removesAnyNode = isSo("removes_any_node")
        takesWeights = isSo("takes_weights")
        hasFixedCapacity = isSo("has_fixed_capacity")
        movesLeast = isSo("moves_least")
    }

    /// Whether the fullest node has at most 10 % more keys than with random placement.
    var isEven: Bool {
        guard let fullest, let fullestByChance else { return false }
        return fullest <= 1.1 * fullestByChance
    }
}
