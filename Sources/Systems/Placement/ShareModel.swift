import Glibc

/// How far nodes' shares of the keys may be from their weights, apart from the sampling error of the keys.
public enum ShareModel: Sendable, Equatable {
    /// Shares are exactly proportional to the weights.
    case exact
    /// The function hands out whole slots of a table, so a share is off by less than one.
    case slots(Int)
    /// Shares are the arcs between random points on a circle: a Dirichlet distribution with the number of points as its
    /// concentration.
    case points(Int)
    /// A key takes the closest of k probes. The busiest node then has about k/(k−1) times the mean, and shares have a
    /// relative standard deviation of 1/√(2k−1).
    case probes(Int)

    /// The factor by which the counts of `keys` keys vary more than multinomial ones, for a node with the share
    /// `share`.
    ///
    /// Counts over Dirichlet shares are Dirichlet-multinomial (Mosimann 1962): their variance is the multinomial's
    /// times (K+A)/(1+A) for K keys and the concentration A.
    func overdispersion(keys: Double, share: Double) -> Double {
        let relativeVariance: Double
        switch self {
        case .exact: return 1
        case .points(let count): return (keys + Double(count)) / (1 + Double(count))
        // A fractional share is rounded up with probability f and down with 1 − f, so the variance is f(1−f) ≤ 1/4.
        case .slots(let count): relativeVariance = pow(1 / (Double(count) * share), 2) / 4
        case .probes(let count): relativeVariance = 1 / Double(2 * count - 1)
        }
        return share < 1 ? 1 + keys * share * relativeVariance / (1 - share) : 1
    }
}
