/// The round trip, with one sync, that a system's default timeouts and pauses are made for.
///
/// Defaults are written for one machine. On longer links and slower disks they are multiplied by a whole number, which is
/// the same for all timeouts, so that they keep their proportions.
public struct Pace: Sendable, Hashable {
    /// How a time follows the pace.
    package enum Rule: Sendable, Hashable {
        case timeout
        case pause
    }

    /// The name of the option that holds a system's pace.
    package static let option = "round-trip-ms"
    package static let range = 0...60_000
    /// The longest round trip that the defaults suit. It gives the election timeout of 300 ms the ten round trips that
    /// etcd's tuning guide asks for.
    package static let usualMilliseconds = 30

    /// The pace of one machine, which changes no time.
    public static let loopback = Pace(milliseconds: 0)

    package let milliseconds: Int

    package init(milliseconds: Int) { self.milliseconds = min(milliseconds, Self.range.upperBound) }

    package init(nanoseconds: UInt64) { self.init(milliseconds: Int(nanoseconds / 1_000_000)) }

    package var nanoseconds: UInt64 { UInt64(milliseconds) * 1_000_000 }

    /// Stretches a timeout, a lease or the interval of a repeated message: by one for every 30 ms or part of them.
    public func timeout(_ usual: UInt64) -> UInt64 { usual * factor(suiting: Self.usualMilliseconds) }

    /// Stretches a pause that keeps competitors apart: a millisecond becomes a quarter of a round trip.
    public func pause(_ usual: UInt64) -> UInt64 { usual * factor(suiting: 4) }

    /// The factor for times that suit round trips of up to this many milliseconds.
    package func factor(suiting longest: Int) -> UInt64 { UInt64(max(1, (milliseconds + longest - 1) / longest)) }

    package func stretch(_ usual: UInt64, by rule: Rule) -> UInt64 { rule == .timeout ? timeout(usual) : pause(usual) }
}

extension OptionReader {
    /// The pace that the user or the trial's surroundings have set. The first call declares the option `round-trip-ms`.
    public mutating func pace() -> Pace {
        if let declaredPace { return declaredPace }
        let pace = Pace(
            milliseconds: integer(
                Pace.option, Pace.range, default: 0,
                "round trip, with a sync, that the default timeouts and pauses follow; emulated delays set it"))
        declaredPace = pace
        return pace
    }

    /// A timeout or lease in whole milliseconds, as nanoseconds. Its default follows the ``pace()``.
    public mutating func timeout(
        _ name: String, _ range: ClosedRange<Int>, default usual: Int, _ help: String
    ) -> UInt64 {
        UInt64(time(name, range, default: usual, following: .timeout, help)) * 1_000_000
    }

    /// A time in the option's own unit, whose default follows the ``pace()``.
    package mutating func time(
        _ name: String, _ range: ClosedRange<Int>, default usual: Int, following rule: Pace.Rule, _ help: String
    ) -> Int {
        var option = OptionSpecification(name, .integer(range), default: "\(usual)", help: help)
        option.rule = rule
        let stretched = option.bounded(pace().stretch(UInt64(usual), by: rule))
        return declare(option).flatMap { Int($0) } ?? stretched
    }
}

extension OptionSpecification {
    /// The nearest value that a numeric option takes.
    package func bounded(_ value: UInt64) -> Int {
        guard case .integer(let range) = kind else { return Int(clamping: value) }
        return min(max(Int(clamping: value), range.lowerBound), range.upperBound)
    }
}

extension SystemDescriptor {
    /// Whether the system has times that follow a ``Pace``.
    package var hasPace: Bool { options.contains { $0.name == Pace.option } }
}

extension VariantOptions {
    /// The pace that these options set; nil if they leave it to the surroundings.
    package var pace: Pace? { self[Pace.option].flatMap { Int($0) }.map { Pace(milliseconds: max(0, $0)) } }

    /// These options with a pace, unless they have one.
    package func following(_ pace: Pace) -> VariantOptions {
        self.pace == nil ? VariantOptions(values + [(Pace.option, "\(pace.milliseconds)")]) : self
    }
}
