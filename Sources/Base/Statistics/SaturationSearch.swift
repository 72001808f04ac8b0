import Glibc

/// One measurement of a saturation search: a rate and its result.
public struct SaturationStep: Sendable, Codable, Hashable {
    /// Offered operations per second.
    public var offeredPerSecond: Double
    /// Successful operations per second.
    public var achievedPerSecond: Double
    /// Whether every condition of the objective held.
    public var meetsObjective: Bool
    /// Whether the load generator itself was too slow, which may explain a failure.
    public var isGeneratorLimited: Bool
    /// Whether other programs used the processors, which may explain a failure.
    package var isHostBusy: Bool

    /// Creates a measurement.
    public init(
        offeredPerSecond: Double, achievedPerSecond: Double, meetsObjective: Bool, isGeneratorLimited: Bool = false,
        isHostBusy: Bool = false
    ) {
        self.offeredPerSecond = offeredPerSecond
        self.achievedPerSecond = achievedPerSecond
        self.meetsObjective = meetsObjective
        self.isGeneratorLimited = isGeneratorLimited
        self.isHostBusy = isHostBusy
    }
}

/// The result of a saturation search. Every rate in it was offered and measured.
public enum SaturationAnswer: Sendable, Hashable {
    /// The highest rate that met the objective, and a higher one that didn't.
    case maximum(rate: Double, breach: Double)
    /// The objective was met up to this rate, and something other than the system limited the search.
    case atLeast(rate: Double, reason: Reason)
    /// Not even this rate, the lowest tried, met the objective.
    case never(lowestTried: Double)
    /// No rate could be judged.
    case unknown(reason: Reason)

    /// The reason why a search ended without finding a rate at which the system fails the objective.
    public enum Reason: String, Sendable, Hashable, CaseIterable {
        case generator = "the load generator was the limit"
        case host = "other programs used the processors while higher rates failed"
        /// The search reached its step limit.
        case steps = "the search had no steps left"
        /// The highest rate that the search may offer.
        case highestRate = "no higher rate was allowed"
    }

    /// The highest rate that met the objective; nil if none did.
    public var rate: Double? {
        switch self {
        case .maximum(let rate, _), .atLeast(let rate, _): rate
        case .never, .unknown: nil
        }
    }
}

/// Looks for the highest rate that meets an objective, on a machine where any single trial may fail by bad luck.
///
/// Each measurement updates a posterior distribution of the highest rate. The next measurement is taken at its median,
/// so rates near the answer are tried repeatedly, until the 90 % credible interval is narrow enough. This is
/// probabilistic bisection (Horstein 1963; Waeber, Frazier and Henderson 2013). A failure has little weight if the host
/// was busy or the generator was merely late.
///
/// A pure function of what was measured so far, so that a search can be interrupted, replayed and rendered from its
/// records alone:
///
///     var history: [SaturationStep] = []
///     while case .measure(let rate) = search.next(after: history) { history.append(measure(rate)) }
///
/// A measurement *passes* if the objective was met and 90 % of the offered rate was achieved. A pass counts even if the
/// generator was late, because latency is measured from the intended start and so includes that delay.
public struct SaturationSearch: Sendable, Hashable {
    /// The first rate, in operations per second.
    public var start: Double
    /// How far apart the bounds of the answer may be, as a share of the lower one.
    public var tolerance: Double
    /// The maximum number of measurements.
    public var mostSteps: Int
    /// The rates that may be offered.
    public var rates: ClosedRange<Double>
    /// The maximum ratio of the next rate to the highest rate that passed.
    public var growth: Double
    /// The share of the offered rate that must be achieved.
    public var leastAchieved: Double

    /// Creates a search.
    public init(
        start: Double = 1_000, growth: Double = 4, tolerance: Double = 0.1, leastAchieved: Double = 0.9,
        mostSteps: Int = 40, rates: ClosedRange<Double> = 1...10_000_000
    ) {
        precondition(growth > 1 && tolerance > 0 && mostSteps > 0, "a search climbs, ends, and takes a step")
        precondition(rates.lowerBound > 0 && start > 0, "rates are positive")
        self.start = start
        self.growth = growth
        self.leastAchieved = leastAchieved
        self.tolerance = tolerance
        self.mostSteps = mostSteps
        self.rates = rates
    }

    /// The search's next move.
    public enum Next: Sendable, Hashable {
        case measure(Double)
        case answer(SaturationAnswer)
    }

    package func passes(_ step: SaturationStep) -> Bool { step.meetsObjective && keptUp(step) }

    fileprivate func keptUp(_ step: SaturationStep) -> Bool {
        step.achievedPerSecond >= leastAchieved * step.offeredPerSecond
    }

    /// The next rate to measure, or the answer.
    public func next(after history: [SaturationStep]) -> Next {
        guard !history.isEmpty else { return .measure(offered(start)) }
        let odds = SaturationOdds(history, self)
        guard history.count < mostSteps, !isSettled(history, odds) else { return .answer(answer(history, odds)) }
        let highest = history.filter(passes).map(\.offeredPerSecond).max()
        return .measure(offered(min(odds.middle, highest.map { $0 * growth } ?? start)))
    }

    /// The answer of a search that was interrupted after these measurements.
    public func soFar(_ history: [SaturationStep]) -> SaturationAnswer {
        answer(history, SaturationOdds(history, self), isBrokenOff: true)
    }

    /// The 90 % credible interval of the highest rate; nil before the first measurement.
    package func bounds(after history: [SaturationStep]) -> ClosedRange<Double>? {
        history.isEmpty ? nil : SaturationOdds(history, self).bounds
    }

    /// The number of measurements required on each side of the answer, since a single one may be luck.
    private static let witnesses = 2
    /// The factor by which those measurements may differ from the answer.
    private static let nearness = 1.5

    private func isSettled(_ history: [SaturationStep], _ odds: SaturationOdds) -> Bool {
        let (low, high) = (odds.bounds.lowerBound, odds.bounds.upperBound)
        func count(_ hasPassed: Bool, _ range: ClosedRange<Double>) -> Int {
            history.count { passes($0) == hasPassed && range.contains($0.offeredPerSecond) }
        }
        let hasPassed = high < rates.lowerBound || count(true, low / Self.nearness...high) >= Self.witnesses
        let hasFailed = low > rates.upperBound || count(false, low...high * Self.nearness) >= Self.witnesses
        return hasPassed && hasFailed
            && (high <= low * (1 + tolerance) || high < rates.lowerBound || low > rates.upperBound)
    }

    private func answer(
        _ history: [SaturationStep], _ odds: SaturationOdds, isBrokenOff: Bool = false
    ) -> SaturationAnswer {
        let tried = history.map(\.offeredPerSecond)
        guard let lowest = tried.min() else { return .unknown(reason: .steps) }
        let isNarrow = isSettled(history, odds) && !isBrokenOff
        // A rate above the bounds has passed by luck.
        let best = history.filter { passes($0) && $0.offeredPerSecond <= odds.bounds.upperBound }
            .map(\.offeredPerSecond).max()
        let failures = history.filter { !passes($0) && $0.offeredPerSecond > best ?? 0 }
        if let obstacle = obstacle(failures) {
            return best.map { .atLeast(rate: $0, reason: obstacle) } ?? .unknown(reason: obstacle)
        }
        guard let best else { return isNarrow ? .never(lowestTried: lowest) : .unknown(reason: .steps) }
        if isNarrow, odds.bounds.lowerBound > rates.upperBound { return .atLeast(rate: best, reason: .highestRate) }
        guard isNarrow, let breach = failures.map(\.offeredPerSecond).min() else {
            return .atLeast(rate: best, reason: .steps)
        }
        return .maximum(rate: best, breach: breach)
    }

    /// The external cause of most failures near the answer; nil if the system itself caused them.
    private func obstacle(_ failures: [SaturationStep]) -> SaturationAnswer.Reason? {
        guard let lowest = failures.map(\.offeredPerSecond).min() else { return nil }
        let near = failures.filter { $0.offeredPerSecond <= lowest * Self.nearness }
        let (busy, limited) = (near.count(where: \.isHostBusy), near.count { $0.isGeneratorLimited && !$0.isHostBusy })
        guard 2 * (busy + limited) > near.count else { return nil }
        return busy >= limited ? .host : .generator
    }

    /// Clamps a rate to the allowed range, rounding it to three significant digits if possible.
    private func offered(_ rate: Double) -> Double {
        min(max(Self.rounded(min(max(rate, rates.lowerBound), rates.upperBound)), rates.lowerBound), rates.upperBound)
    }

    /// Three significant digits, so that rates read well.
    static func rounded(_ rate: Double) -> Double {
        var scale = 1.0
        while rate * scale < 100 { scale *= 10 }
        while rate * scale >= 1_000 { scale /= 10 }
        let digits = (rate * scale).rounded()
        // Scale by an integer power of ten, so that decimal fractions print without rounding noise.
        return scale >= 1 ? digits / scale : digits * (1 / scale).rounded()
    }
}

/// The posterior distribution of the highest rate that meets the objective.
struct SaturationOdds {
    /// The probability that a sustainable rate fails anyway, on a quiet machine and on a disturbed one.
    private static let badLuck = (quiet: 0.15, disturbed: 0.7)
    /// The chance that a rate which is too high passes.
    private static let goodLuck = 0.02
    /// The share that the bounds leave out on each side.
    private static let tail = 0.05

    /// The posterior median.
    private(set) var middle = 0.0
    /// The 90 % credible interval.
    private(set) var bounds = 0.0...0.0

    init(_ history: [SaturationStep], _ search: SaturationSearch) {
        // A logarithmic grid. Its outermost points represent all rates outside the allowed range.
        let width = log(1 + search.tolerance)
        let step = width / 5
        let (first, last) = (log(search.rates.lowerBound) - 2 * width, log(search.rates.upperBound) + 2 * width)
        let places = (0...Int((last - first) / step)).map { first + Double($0) * step }
        var odds = places.map { _ in 1.0 }
        for measured in history {
            let rate = log(measured.offeredPerSecond)
            // A generator that fell far behind was saturated, so the failure is repeatable.
            let isDisturbed = measured.isHostBusy || (measured.isGeneratorLimited && search.keptUp(measured))
            let hasPassed = search.passes(measured)
            let luck = isDisturbed && !hasPassed ? Self.badLuck.disturbed : Self.badLuck.quiet
            var sum = 0.0
            for (index, place) in places.enumerated() {
                // The threshold is soft: around the highest rate some windows meet the objective and others don't.
                let isBelow = 1 / (1 + exp(min(60, max(-60, (rate - place) * 4 / width))))
                let passing = Self.goodLuck + (1 - Self.goodLuck - luck) * isBelow
                odds[index] *= hasPassed ? passing : 1 - passing
                sum += odds[index]
            }
            for index in odds.indices { odds[index] /= sum }
        }
        func place(below share: Double) -> Double {
            let total = odds.reduce(0, +)
            var sum = 0.0
            for (index, chance) in odds.enumerated() {
                sum += chance / total
                if sum >= share { return exp(places[index]) }
            }
            return exp(last)
        }
        middle = place(below: 0.5)
        bounds = place(below: Self.tail)...place(below: 1 - Self.tail)
    }
}
