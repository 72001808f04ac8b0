import Records

/// The cost of an operation in which some rows differ most. It is a fact beside a ranking, and not its cause.
enum CostContrast {
    private struct Cost {
        let figure: Figure
        /// The words before and after its amount.
        let verb: String
        let noun: String
        /// A smaller amount comes from heartbeats and the like, and isn't worth a sentence.
        var least = 0.0
    }

    private static let leastRatio = 1.25

    private static let costs = [
        Cost(figure: .messages, verb: "sent", noun: "messages between nodes", least: 0.1),
        Cost(figure: .syncs, verb: "made", noun: "syncs", least: 0.01),
        Cost(figure: Figure("bytes", "", priority: 0, metric: "bytes_per_op"), verb: "sent", noun: "over the network"),
        Cost(figure: .serverTime, verb: "used", noun: "of processor time"),
    ]

    /// Nil if all costs are alike.
    static func sentence(of rows: [ResultRow], name: (ResultRow) -> String) -> String? {
        let sound = rows.filter(Ranking.isEligible)
        let contrasts = costs.compactMap { cost -> (ratio: Double, text: String)? in
            // A single server sends no messages, which says nothing new.
            let known = sound.compactMap { row in cost.figure.value(of: row).map { (row: row, value: $0) } }
                .filter { $0.value > 0 }.sorted { $0.value < $1.value }
            guard let low = known.first, let high = known.last, high.value >= max(cost.least, leastRatio * low.value)
            else { return nil }
            let text =
                "\(name(high.row)) \(cost.verb) \(cost.figure.format(high.value)) \(cost.noun), and \(name(low.row)) \(cost.figure.format(low.value))"
            return (high.value / low.value, text)
        }
        return contrasts.max { $0.ratio < $1.ratio }?.text
    }
}
