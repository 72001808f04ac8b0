import Glibc

/// Change-point detection with E-divisive (Matteson & James 2014), as MongoDB and Netflix use it on benchmarks.
public enum ChangePoints {
    /// A point at which the distribution of a series changes.
    public struct ChangePoint: Sendable, Codable, Equatable {
        /// The index of the first value after the change.
        public let index: Int
        /// The fraction of random permutations of the segment that split at least as well.
        public let pValue: Double
        /// The medians of the segments before and after, up to the neighbouring points.
        public let before: Double, after: Double

        /// The relative change; nil if the level before it is zero.
        public var relativeChange: Double? { before == 0 ? nil : after / before - 1 }
    }

    /// The maximum length of a series.
    public static let mostNumbers = 4_096

    /// The change points of a series, in order.
    ///
    /// Splits the series where the energy distance between both sides is greatest, keeps the split if at most `alpha`
    /// of the segment's random permutations do as well, and recurses into both sides. The segment with the best split
    /// goes first.
    ///
    /// - Parameters:
    ///   - series: values in time order. Only the newest ``mostNumbers`` are used.
    ///   - fewest: the minimum length of a segment, at least 2.
    ///   - permutations: the number of random permutations.
    public static func find(
        in series: [Double], alpha: Double = 0.01, fewest: Int = 3, permutations: Int = 999,
        generator: inout some RandomNumberGenerator
    ) -> [ChangePoint] {
        precondition(alpha > 0 && alpha < 1 && fewest >= 2 && permutations > 0, "the parameters lie in their ranges")
        let skipped = max(0, series.count - mostNumbers)
        let numbers = Array(series.dropFirst(skipped))
        var bounds = [0, numbers.count]
        var found: [(index: Int, pValue: Double)] = []
        var closed: Set<Int> = []
        while true {
            var best: (start: Int, split: Split)?
            for (start, end) in zip(bounds, bounds.dropFirst()) where !closed.contains(start) {
                guard var split = bestSplit(RankedValues.of(numbers[start..<end]), fewest) else {
                    closed.insert(start)
                    continue
                }
                split.index += start
                if split.statistic > best?.split.statistic ?? -.infinity { best = (start, split) }
            }
            guard let (start, split) = best, let place = bounds.firstIndex(of: start) else { break }
            let stretch = numbers[start..<bounds[place + 1]]
            let pValue = significance(of: split, in: stretch, fewest, permutations, &generator)
            guard pValue <= alpha else {
                closed.insert(start)
                continue
            }
            found.append((split.index, pValue))
            bounds.insert(split.index, at: place + 1)
        }
        return found.sorted { $0.index < $1.index }.map { point in
            let place = bounds.firstIndex(of: point.index)!
            return ChangePoint(
                index: point.index + skipped, pValue: point.pValue,
                before: median(Array(numbers[bounds[place - 1]..<point.index]))!,
                after: median(Array(numbers[point.index..<bounds[place + 1]]))!)
        }
    }

    private struct Split {
        var index: Int
        var statistic: Double
    }

    /// The split of a segment with the greatest energy statistic q = mn/(m+n) · (2·E|X−Y| − E|X−X'| − E|Y−Y'|).
    ///
    /// - Complexity: O(*n* log *n*).
    private static func bestSplit(_ stretch: [RankedValues.Value], _ fewest: Int) -> Split? {
        let count = stretch.count
        guard count >= 2 * fewest else { return nil }
        // Moving the split by one moves one number's distances from one side to the other.
        var (within, between) = (0.0, 0.0)
        var beyond = stretch.reduce(0) { $0 + $1.distanceToAll } / 2
        var passed = RankedValues(count: count)
        var best: Split?
        for size in 1..<count {
            let moved = stretch[size - 1]
            let left = passed.insert(moved)
            let right = moved.distanceToAll - left
            within += left
            between += right - left
            beyond -= right
            guard size >= fewest, count - size >= fewest else { continue }
            let (m, n) = (Double(size), Double(count - size))
            let energy = 2 * between / (m * n) - 2 * within / (m * (m - 1)) - 2 * beyond / (n * (n - 1))
            let statistic = m * n / (m + n) * energy
            if statistic > best?.statistic ?? -.infinity { best = Split(index: size, statistic: statistic) }
        }
        return best
    }

    private static func significance(
        of split: Split, in stretch: ArraySlice<Double>, _ fewest: Int, _ permutations: Int,
        _ generator: inout some RandomNumberGenerator
    ) -> Double {
        var order = RankedValues.of(stretch)
        // An order that only rearranges each side is as good, whatever its rounding errors are.
        let bar = split.statistic - 1e-9 * abs(split.statistic)
        var asGood = 1
        for _ in 0..<permutations {
            order.shuffleReproducibly(using: &generator)
            if let other = bestSplit(order, fewest), other.statistic >= bar { asGood += 1 }
        }
        return Double(asGood) / Double(permutations + 1)
    }
}

extension Array {
    /// Fisher and Yates's shuffle: the same order from the same generator in every version of the language.
    fileprivate mutating func shuffleReproducibly(using generator: inout some RandomNumberGenerator) {
        for place in stride(from: count - 1, to: 0, by: -1) {
            // Rejection sampling avoids modulo bias.
            let bound = UInt64(place + 1)
            let limit = UInt64.max - UInt64.max % bound
            var drawn: UInt64 = generator.next()
            while drawn >= limit { drawn = generator.next() }
            swapAt(place, Int(drawn % bound))
        }
    }
}
