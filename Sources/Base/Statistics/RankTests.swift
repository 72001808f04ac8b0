/// The direction of a difference that a test looks for.
public enum Alternative: String, Sendable, Codable {
    /// Either sign. The p-value is twice the smaller tail.
    case different
    /// Above zero.
    case greater
    /// Below zero.
    case less

    /// The p-value of a test whose tails, the observed value included, have these probabilities.
    func pValue(_ tails: (lower: Double, upper: Double)) -> Double {
        switch self {
        case .greater: min(1, tails.upper)
        case .less: min(1, tails.lower)
        case .different: min(1, 2 * min(tails.lower, tails.upper))
        }
    }
}

/// The result of a rank test.
public struct RankTest: Sendable, Codable, Equatable {
    /// The sum of the ranks of the positive differences, or U of the first sample.
    public let statistic: Double
    /// The probability of a statistic at least as extreme if there is no difference.
    public let pValue: Double
    /// Whether the p-value is exact, or comes from the normal distribution.
    public let isExact: Bool
}

/// Wilcoxon's signed-rank test (1945): are differences within pairs symmetric about zero?
///
/// Differences of zero are left out, and differences of equal size share their mean rank. Exact up to 200 differences, ties
/// included. Above that the normal distribution is used, with corrections for ties and continuity.
public func signedRankTest(_ differences: [Double], alternative: Alternative = .different) -> RankTest {
    let moved = differences.filter { $0 != 0 }
    guard !moved.isEmpty else { return RankTest(statistic: 0, pValue: 1, isExact: true) }
    let (ranks, ties) = doubledRanks(moved.map(abs))
    let sum = zip(moved, ranks).reduce(0) { $0 + ($1.0 > 0 ? $1.1 : 0) }
    let isExact = moved.count <= 200
    let tails: (lower: Double, upper: Double)
    if isExact {
        let chances = subsetSums(of: ranks)
        tails = (chances[...sum].reduce(0, +), chances[sum...].reduce(0, +))
    } else {
        let n = Double(moved.count)
        // In doubled ranks: the mean doubles, the variance is fourfold.
        let variance = n * (n + 1) * (2 * n + 1) / 6 - ties / 12
        tails = normalTails(Double(sum), mean: n * (n + 1) / 2, deviation: variance.squareRoot(), step: 1)
    }
    return RankTest(statistic: Double(sum) / 2, pValue: alternative.pValue(tails), isExact: isExact)
}

/// Mann and Whitney's U test (1947): are numbers of `first` as likely above as below those of `second`?
///
/// Ties share their mean rank. Exact, ties included, while the product of the sizes is at most 2,500. Above that the normal
/// distribution is used, with corrections for ties and continuity. Needs numbers on both sides.
public func mannWhitneyTest(_ first: [Double], _ second: [Double], alternative: Alternative = .different) -> RankTest {
    precondition(!first.isEmpty && !second.isEmpty, "a comparison needs numbers on both sides")
    let (ranks, ties) = doubledRanks(first + second)
    let sum = ranks[..<first.count].reduce(0, +)
    let (n, m) = (Double(first.count), Double(second.count))
    let (all, u) = (n + m, Double(sum) / 2 - n * (n + 1) / 2)
    let variance = n * m / 12 * (all + 1 - ties / (all * (all - 1)))
    let isExact = first.count * second.count <= 2_500
    let tails =
        isExact
        ? fixedSizeTails(ranks, size: first.count, at: sum)
        : normalTails(u, mean: n * m / 2, deviation: variance.squareRoot(), step: 0.5)
    return RankTest(statistic: u, pValue: alternative.pValue(tails), isExact: isExact)
}

/// The two-sided p-value of ``signedRankTest(_:alternative:)``.
package func signedRankPValue(_ differences: [Double]) -> Double { signedRankTest(differences).pValue }

/// The two-sided p-value of ``mannWhitneyTest(_:_:alternative:)``.
package func mannWhitneyPValue(_ first: [Double], _ second: [Double]) -> Double {
    mannWhitneyTest(first, second).pValue
}

/// Hodges and Lehmann's estimate of a shift (1963), with the interval that belongs to the matching rank test.
package struct ShiftEstimate: Sendable {
    package let shift: Double
    /// The interval at its achieved level, which is at least the requested one. Nil if there are too few samples.
    package let interval: ConfidenceInterval?

    /// The median of the Walsh averages (all pairwise means) of paired differences, which must not be empty.
    ///
    /// The interval belongs to the signed-rank test: exact up to 200 pairs, normal above. To compare ratios, give
    /// differences of logarithms.
    package init(pairs differences: [Double], level: Double = 0.95) {
        precondition(!differences.isEmpty, "a shift needs differences")
        var averages: [Double] = []
        averages.reserveCapacity(differences.count * (differences.count + 1) / 2)
        for i in differences.indices {
            for j in differences.indices[i...] { averages.append((differences[i] + differences[j]) / 2) }
        }
        let n = Double(differences.count)
        self.init(averages, level) { tail in
            differences.count <= 200
                ? largestRank(tail: tail, of: subsetSums(of: Array(1...differences.count)))
                : largestRank(
                    tail: tail, mean: n * (n + 1) / 4, deviation: (n * (n + 1) * (2 * n + 1) / 24).squareRoot())
        }
    }

    /// The median of all differences `first` minus `second`. Needs numbers on both sides.
    ///
    /// The interval belongs to the Mann–Whitney test: exact while the product of the sizes is at most 10,000, normal above.
    package init(_ first: [Double], over second: [Double], level: Double = 0.95) {
        precondition(!first.isEmpty && !second.isEmpty, "a comparison needs numbers on both sides")
        let (n, m) = (first.count, second.count)
        self.init(first.flatMap { a in second.map { a - $0 } }, level) { tail in
            n * m <= 10_000
                ? largestRank(tail: tail, of: uDistribution(n, m))
                : largestRank(
                    tail: tail, mean: Double(n * m) / 2,
                    deviation: (Double(n) * Double(m) * Double(n + m + 1) / 12).squareRoot())
        }
    }

    private init(_ differences: [Double], _ level: Double, _ cut: (_ tail: Double) -> (rank: Int, tail: Double)?) {
        precondition(level > 0 && level < 1, "a confidence lies between 0 and 1")
        let sorted = differences.sorted()
        shift = quantile(0.5, ofSorted: sorted)!
        interval = cut((1 - level) / 2).map {
            ConfidenceInterval(
                lower: sorted[$0.rank], upper: sorted[sorted.count - 1 - $0.rank], level: 1 - 2 * $0.tail)
        }
    }
}

/// Adjusts p-values for multiple comparisons by Holm's step-down method (1979), preserving their order.
///
/// An adjusted value below α is significant at a family-wise error rate of α, under any dependence between the tests.
public func holmAdjusted(_ pValues: [Double]) -> [Double] {
    let order = pValues.indices.sorted { pValues[$0] < pValues[$1] }
    var adjusted = pValues
    var running = 0.0
    for (rank, place) in order.enumerated() {
        running = max(running, min(1, Double(pValues.count - rank) * pValues[place]))
        adjusted[place] = running
    }
    return adjusted
}

/// The level that each of `count` intervals needs for all to hold together at `level`, by Bonferroni's inequality.
public func simultaneousLevel(_ level: Double, count: Int) -> Double {
    precondition(level > 0 && level < 1 && count > 0, "a family has members and a level between 0 and 1")
    return 1 - (1 - level) / Double(count)
}

// MARK: Null distributions

/// Twice the mean ranks of numbers, so that ties stay integers, and Σ(t³ − t) over groups of ties.
private func doubledRanks(_ numbers: [Double]) -> (ranks: [Int], ties: Double) {
    let order = numbers.indices.sorted { numbers[$0] < numbers[$1] }
    var ranks = [Int](repeating: 0, count: numbers.count)
    var correction = 0.0
    var start = 0
    while start < order.count {
        var end = start + 1
        while end < order.count, numbers[order[end]] == numbers[order[start]] { end += 1 }
        // Ranks start + 1 ... end share their mean.
        for place in start..<end { ranks[order[place]] = start + 1 + end }
        let ties = Double(end - start)
        correction += ties * ties * ties - ties
        start = end
    }
    return (ranks, correction)
}

/// The probability of each sum of a random subset that contains each number with probability ½.
private func subsetSums(of numbers: [Int]) -> [Double] {
    var chances = [Double](repeating: 0, count: numbers.reduce(0, +) + 1)
    chances[0] = 1
    var reach = 0
    for number in numbers {
        reach += number
        for value in stride(from: reach, through: 0, by: -1) {
            chances[value] = (chances[value] + (value >= number ? chances[value - number] : 0)) / 2
        }
    }
    return chances
}

/// Both tails of `sum` as the sum of `size` of the numbers, if every choice is equally likely.
private func fixedSizeTails(_ numbers: [Int], size: Int, at sum: Int) -> (lower: Double, upper: Double) {
    // ways[k][s]: the share of choices of k numbers with sum s, scaled now and then to stay within doubles' range.
    let sorted = numbers.sorted(by: >)
    let largest = sorted[..<size].reduce(0, +)
    let width = largest + 1
    var ways = [Double](repeating: 0, count: (size + 1) * width)
    ways[0] = 1
    for (taken, number) in numbers.enumerated() {
        for k in stride(from: min(size, taken + 1), to: 0, by: -1) {
            let (row, below) = (k * width, (k - 1) * width)
            for value in stride(from: largest, through: number, by: -1) {
                ways[row + value] += ways[below + value - number]
            }
        }
        if taken % 64 == 63 {
            let scale = 1 / (ways.max() ?? 1)
            for place in ways.indices { ways[place] *= scale }
        }
    }
    let last = ways[(size * width)...]
    let total = last.reduce(0, +)
    let middle = last.startIndex + sum
    return (last[...middle].reduce(0, +) / total, last[middle...].reduce(0, +) / total)
}

/// P(U = u) for samples of n and m numbers without ties.
private func uDistribution(_ n: Int, _ m: Int) -> [Double] {
    // P(n, m) by which sample holds the largest number: Mann and Whitney's recurrence, in probabilities.
    var rows = [[Double]](repeating: [1], count: m + 1)
    for i in 1...n {
        var next: [[Double]] = [[1]]
        for j in 1...m {
            var chances = [Double](repeating: 0, count: i * j + 1)
            let (first, second) = (Double(i) / Double(i + j), Double(j) / Double(i + j))
            for (u, chance) in rows[j].enumerated() { chances[u + j] += first * chance }
            for (u, chance) in next[j - 1].enumerated() { chances[u] += second * chance }
            next.append(chances)
        }
        rows = next
    }
    return rows[m]
}

/// The largest w with P(W ≤ w) ≤ `tail`, and that probability.
private func largestRank(tail: Double, of chances: [Double]) -> (rank: Int, tail: Double)? {
    var sum = 0.0
    var best: (rank: Int, tail: Double)?
    for (rank, chance) in chances.enumerated() {
        sum += chance
        guard sum <= tail * (1 + 1e-12) else { break }
        best = (rank, sum)
    }
    return best
}

private func largestRank(tail: Double, mean: Double, deviation: Double) -> (rank: Int, tail: Double)? {
    let rank = (mean + SpecialFunctions.normalQuantile(tail) * deviation - 0.5).rounded(.down)
    return rank >= 0 ? (Int(rank), tail) : nil
}

private func normalTails(
    _ value: Double, mean: Double, deviation: Double, step: Double
) -> (lower: Double, upper: Double) {
    guard deviation > 0 else { return (1, 1) }
    return (
        SpecialFunctions.normalSurvival(-(value - mean + step) / deviation),
        SpecialFunctions.normalSurvival((value - mean - step) / deviation)
    )
}
