import Records

extension Topic {
    static let placement = Topic(
        name: "Placement",
        claims: { contests in
            guard let widest = contests.first else { return [] }
            let rest = contests.dropFirst().map { Claim.ranking($0) }
            let figures: [Claim] = [
                .figures([.fullest, .fullestByChance], widest), .figures([.keysMoved, .keysToMove], widest),
                .figures([.lookupMemory], widest),
            ]
            guard widest.hasSeveralSystems else { return [.ranking(widest)] + figures + rest }
            return [
                .ranking(widest), .ranking(widest, among: .all(even, movesLeast, removesAnyNode)),
                .ranking(widest, among: .all(takesWeights, movesLeast, removesAnyNode)),
            ] + figures + rest
        }, figures: [.fullestByChance, .lookupMemory], ownFigures: [.keysMoved, .keysToMove, .fullest],
        overview: { contests in
            guard let widest = contests.first, widest.hasSeveralSystems else { return [] }
            return [.section("What each algorithm can do", [.table(capabilities(of: widest))])]
        })

    private static let removesAnyNode = Condition.declares("removes_any_node", "let any node leave")
    private static let takesWeights = Condition.declares("takes_weights", "take weights")
    private static let movesLeast = Condition.declares("moves_least", "move only the keys that must move")
    private static let hasFixedCapacity = Condition.declares("has_fixed_capacity", "have a fixed capacity")

    private static let even = Condition("fill no node more than 10 % above random placement") { row in
        guard let own = Figure.fullest.reading(of: row), let chance = Figure.fullestByChance.reading(of: row) else {
            return false
        }
        return own.middle <= 1.1 * chance.middle
    }

    /// A table of each function's capabilities and costs.
    static func capabilities(of contest: Contest) -> Table {
        let facts: [(title: String, condition: Condition, yes: String, no: String)] = [
            ("any node may go", removesAnyNode, "yes", "the last only"), ("weights", takesWeights, "yes", "no"),
            ("capacity", hasFixedCapacity, "fixed", "grows"), ("moves only what it must", movesLeast, "yes", "no"),
        ]
        // A user's ring isn't asked for these.
        let unasked = ["weights", "capacity"]
        let figures: [Figure] = [.lookup, .lookupMemory, .fullest, .keysMoved]
        return Table(
            caption: contest.place,
            columns: (["algorithm"] + facts.map(\.title)).map { Table.Column(title: $0) } + figures.map(\.column),
            rows: contest.rows.map { row in
                ([contest.label(of: row)]
                    + facts.map { fact in
                        guard row.plan.isTimed || !unasked.contains(fact.title) else { return "–" }
                        return fact.condition.holds(row) ? fact.yes : fact.no
                    })
                    .map { Table.Cell(text: $0) } + figures.map { $0.cell(of: row) }
            })
    }
}
