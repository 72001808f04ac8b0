/// The sample sizes at which a signed-rank test may end early, and the error probability that each of them gets.
///
/// Each look spends a fixed share of what the earlier ones have left, so all together stay within `alpha`
/// (Bonferroni). A test whose time runs out between two looks gets all that is left.
package struct GroupSequential: Sendable {
    private let alpha: Double

    private static let share = 0.3
    private static let growth = 1.35

    package init(alpha: Double) { self.alpha = alpha }

    /// The sizes of the looks, up to a number of pairs.
    package func looks(upTo pairs: Int) -> [Int] {
        let first = RankTestPower.fewestPairs(alpha: alpha * Self.share)
        let all = sequence(first: first) { Int((Double($0) * Self.growth).rounded(.up)) }
        return Array(all.prefix { $0 <= pairs })
    }

    package func isLook(_ pairs: Int) -> Bool { looks(upTo: pairs).last == pairs }

    /// The error probability of a test that ends with this many pairs.
    package func alpha(at pairs: Int) -> Double {
        let left = looks(upTo: pairs - 1).reduce(alpha) { left, _ in left * (1 - Self.share) }
        return isLook(pairs) ? left * Self.share : left
    }
}
