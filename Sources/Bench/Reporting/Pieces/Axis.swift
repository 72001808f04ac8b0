import Foundation

/// The scale, ticks and label of one axis of a chart.
struct Axis: Sendable {
    enum Scale: Sendable {
        case linear(ClosedRange<Double>)
        /// Equal ratios are equally long; both bounds are positive.
        case logarithmic(ClosedRange<Double>)
        /// Quantiles with 90 %, 99 %, 99.9 % and so on evenly spaced, up to the given number of nines.
        case nines(Double)
        /// Relative differences, with halving and doubling equally far from 0.
        case ratios(ClosedRange<Double>)
    }

    struct Tick: Sendable {
        var value: Double
        var text: String
    }

    var label = ""
    var scale: Scale
    var ticks: [Tick] = []
    /// Formats a value.
    var text: @Sendable (Double) -> String = { "\($0)" }

    /// The position of a value along the axis, clamped to 0...1.
    func place(_ value: Double) -> Double {
        let place: Double
        switch scale {
        case .linear(let range): place = Self.share(value, range)
        case .logarithmic(let range):
            place = value > 0 ? Self.share(log(value), log(range.lowerBound)...log(range.upperBound)) : 0
        case .nines(let nines): place = value < 1 ? -log10(1 - value) / nines : 1
        case .ratios(let range):
            place = Self.share(log1p(max(value, -0.999)), log1p(range.lowerBound)...log1p(range.upperBound))
        }
        return place.isFinite ? min(1, max(0, place)) : place > 0 ? 1 : 0
    }

    private static func share(_ value: Double, _ range: ClosedRange<Double>) -> Double {
        range.upperBound > range.lowerBound ? (value - range.lowerBound) / (range.upperBound - range.lowerBound) : 0.5
    }
}

extension Axis {
    /// From 0 to a little above the largest value, with ticks at round numbers.
    static func fromZero(_ label: String = "", of values: [Double], text: @escaping @Sendable (Double) -> String)
        -> Axis
    {
        let known = values.filter { $0.isFinite && abs($0) < 1e300 }
        let least = min(0, known.min() ?? 0)
        let largest = max(known.max() ?? 0, 0, least + 1e-9)
        let step = roundStep(of: largest - least, parts: 3)
        let ticks = stride(from: (least / step).rounded(.up) * step, through: largest, by: step).map {
            Tick(value: $0, text: text($0))
        }
        return Axis(
            label: label, scale: .linear(least...(largest + 0.04 * (largest - least))), ticks: ticks, text: text)
    }

    /// A logarithmic axis from the smallest positive value to the largest.
    static func powers(_ label: String = "", of values: [Double], text: @escaping @Sendable (Double) -> String) -> Axis
    {
        let known = values.filter { $0.isFinite && $0 > 0 }
        let low = (known.min() ?? 1) * 0.8
        let high = max((known.max() ?? 1) * 1.25, low * 4)
        let decades = log10(high / low)
        let factors: [Double] = decades < 1.2 ? [1, 2, 5] : [1]
        let skipped = max(1, Int((decades / 5).rounded(.up)))
        var ticks: [Tick] = []
        for power in Int(log10(low).rounded(.down))...Int(log10(high).rounded(.up)) where power % skipped == 0 {
            for value in factors.map({ $0 * pow(10, Double(power)) }) where (low...high).contains(value) {
                ticks.append(Tick(value: value, text: text(value)))
            }
        }
        return Axis(label: label, scale: .logarithmic(low...high), ticks: ticks, text: text)
    }

    /// Quantiles of operations.
    static func percentiles(nines: Int) -> Axis {
        let names = ["90", "99", "99.9", "99.99", "99.999"]
        let ticks = names.prefix(nines).enumerated().map { Tick(value: 1 - pow(10, -Double($0 + 1)), text: $1) }
        return Axis(
            label: "percentile of operations", scale: .nines(Double(nines)),
            ticks: [Tick(value: 0.5, text: "50")] + ticks)
    }

    private static func roundStep(of length: Double, parts: Double) -> Double {
        let raw = length / parts
        let power = pow(10, log10(raw).rounded(.down))
        return ([1.0, 2, 2.5, 5, 10].first { $0 * power >= raw } ?? 10) * power
    }
}
