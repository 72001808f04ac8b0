import Foundation

/// Finds the value at which a condition begins to hold.
///
/// A first pass tries values across the whole range, which shows whether there is one boundary. Then several searches,
/// each with its own seed, bisect towards it.
///
/// The first pass misses a condition that changes and changes back between two of its values. The answer's interval is
/// what the trials showed, not a confidence interval.
package struct LimitSearch: Sendable {
    /// One value that was tried.
    package struct Probe: Sendable, Hashable {
        package var value: Double
        /// The number of the search, from 0. It selects the seed.
        package var search: Int
        package var holds: Bool
    }

    package enum Answer: Sendable, Hashable {
        /// The condition holds on one side of a boundary.
        ///
        /// - Parameters:
        ///   - value: the median of the searches' boundaries.
        ///   - safe: the value up to which, from the other side, the condition held in no trial.
        ///   - broken: the value from which it held in every trial.
        case limit(value: Double, safe: Double, broken: Double)
        case always
        case never
        /// The condition changes more than once over the range.
        case notMonotone
        /// Trials with different seeds disagree at an end of the range.
        case unsteady
        /// A trial gave no answer.
        case undecided
    }

    /// The number of values in the first pass.
    package static let passPoints = 7
    /// The most bisections of one search.
    package static let mostBisections = 12

    private let range: ClosedRange<Double>
    private let tolerance: Double
    private let searches: Int
    package private(set) var probes: [Probe] = []

    /// - Parameters:
    ///   - range: whole numbers, at least 0.
    ///   - tolerance: a search ends when its bounds differ by this share.
    package init(range: ClosedRange<Double>, tolerance: Double, searches: Int) {
        precondition(range.lowerBound >= 0 && range.lowerBound < range.upperBound && searches > 0)
        (self.range, self.tolerance, self.searches) = (range, tolerance, searches)
    }

    /// A trial that gave no answer.
    private struct Undecided: Error {}

    /// Runs the search.
    ///
    /// - Parameter test: returns whether the condition holds at a value; nil ends the search.
    package mutating func run(_ test: (_ value: Double, _ search: Int) throws -> Bool?) throws -> Answer {
        do {
            return try answer(test)
        } catch is Undecided {
            return .undecided
        }
    }

    private mutating func answer(_ test: (Double, Int) throws -> Bool?) throws -> Answer {
        let values = pass
        var states = try values.map { try holds($0, 0, test) }
        if Self.changes(in: states).count > 1 {
            // One unlucky trial needn't end the search: the majority of three seeds decides.
            states = try values.map { value in try (0..<3).count { try holds(value, $0, test) } >= 2 }
        }
        let changes = Self.changes(in: states)
        guard let change = changes.first else {
            return probes.contains { $0.holds != states[0] } ? .notMonotone : states[0] ? .always : .never
        }
        guard changes.count == 1 else { return .notMonotone }
        let holdsAbove = !states[0]
        var boundaries: [Double] = []
        for search in 0..<searches {
            guard let bounds = try bounds(in: values, around: change, holdsAbove, search, test) else {
                return .unsteady
            }
            boundaries.append(try bisect(bounds, holdsAbove, search, test))
        }
        return conclusion(boundaries, holdsAbove)
    }

    /// The values of the first pass, evenly spaced on a logarithmic scale.
    private var pass: [Double] {
        let low = range.lowerBound > 0 ? range.lowerBound : max(1, range.upperBound / 1_000)
        let inner = (1..<Self.passPoints - 1).map {
            Self.rounded(low * pow(range.upperBound / low, Double($0) / Double(Self.passPoints - 1)))
        }
        return Set([range.lowerBound, range.upperBound] + inner.filter(range.contains)).sorted()
    }

    /// A whole number with three significant digits, which a command line can repeat.
    private static func rounded(_ value: Double) -> Double {
        let step = pow(10, max(0, log10(max(1, value)).rounded(.down) - 2))
        return (value / step).rounded() * step
    }

    /// The positions after which the state changes.
    private static func changes(in states: [Bool]) -> [Int] {
        states.indices.dropLast().filter { states[$0] != states[$0 + 1] }
    }

    private mutating func holds(_ value: Double, _ search: Int, _ test: (Double, Int) throws -> Bool?) throws -> Bool {
        if let known = probes.first(where: { $0.value == value && $0.search == search }) { return known.holds }
        guard let holds = try test(value, search) else { throw Undecided() }
        probes.append(Probe(value: value, search: search, holds: holds))
        return holds
    }

    /// Two neighbours of the first pass between which the condition changes for this seed; nil if there are none.
    private mutating func bounds(
        in values: [Double], around change: Int, _ holdsAbove: Bool, _ search: Int,
        _ test: (Double, Int) throws -> Bool?
    ) throws -> ClosedRange<Double>? {
        var low = change
        while try holds(values[low], search, test) == holdsAbove {
            guard low > 0 else { return nil }
            low -= 1
        }
        while try holds(values[low + 1], search, test) != holdsAbove {
            guard low + 2 < values.count else { return nil }
            low += 1
        }
        return values[low]...values[low + 1]
    }

    /// Returns the value nearest to the boundary at which the condition held.
    private mutating func bisect(
        _ bounds: ClosedRange<Double>, _ holdsAbove: Bool, _ search: Int, _ test: (Double, Int) throws -> Bool?
    ) throws -> Double {
        var (low, high) = (bounds.lowerBound, bounds.upperBound)
        for _ in 0..<Self.mostBisections where high > low * (1 + tolerance) {
            let middle = Self.rounded(low > 0 ? (low * high).squareRoot() : high / 2)
            guard low < middle, middle < high else { break }
            if try holds(middle, search, test) == holdsAbove { high = middle } else { low = middle }
        }
        return holdsAbove ? high : low
    }

    /// The interval takes in every trial that contradicts a sharp boundary.
    private func conclusion(_ boundaries: [Double], _ holdsAbove: Bool) -> Answer {
        let values = probes.map(\.value)
        guard let firstHigh = probes.filter({ $0.holds == holdsAbove }).map(\.value).min(),
            let lastLow = probes.filter({ $0.holds != holdsAbove }).map(\.value).max(),
            let below = values.filter({ $0 < firstHigh }).max(), let above = values.filter({ $0 > lastLow }).min()
        else { return .unsteady }
        let value = boundaries.sorted()[boundaries.count / 2]
        return holdsAbove
            ? .limit(value: value, safe: below, broken: above) : .limit(value: value, safe: above, broken: below)
    }
}
