/// A condition on a metric, as people write it: `p99 > 5ms`, `throughput < 20k/s`, `put.p999 >= 10ms`,
/// `verdict != correct`.
///
/// A prefix such as `put.` selects the row of that operation kind. The default is the aggregate row.
public struct Threshold: Sendable, CustomStringConvertible {
    /// A relation between metric and bound.
    public enum Comparison: String, Sendable, Hashable, CaseIterable {
        case atMost = "<="
        case atLeast = ">="
        case equal = "=="
        case notEqual = "!="
        case below = "<"
        case above = ">"
    }

    /// The value that the metric is compared with.
    public enum Bound: Sendable, Hashable {
        /// A number in the metric's own unit.
        case number(Double)
        case word(String)
        /// The figure in a stored baseline, times a factor, plus an offset in the metric's own unit; gates only.
        case baseline(factor: Double, offset: Double)
        /// The figure in the system's paper; gates only.
        case audit

        /// Whether the bound must be resolved from a baseline or a paper before use.
        public var isReference: Bool {
            switch self {
            case .number, .word: false
            case .baseline, .audit: true
            }
        }
    }

    /// The condition as it was written.
    public let text: String
    /// The kind of operation; nil for all together.
    public let operation: String?
    /// The metric that the condition is about.
    public let metric: Metric
    /// The relation between metric and bound.
    public let comparison: Comparison
    /// The value that the metric is compared with.
    public let bound: Bound

    /// The condition as it was written.
    public var description: String { text }

    /// Resolves ``bound`` with a reference value.
    ///
    /// A literal bound is returned unchanged. The result is nil if a factor or offset is applied to a text.
    public func bound(from reference: Metric.Value) -> Bound? {
        switch (bound, reference) {
        case (.number, _), (.word, _): bound
        case (.baseline(let factor, let offset), .number(let number)): .number(number * factor + offset)
        case (.baseline(1, 0), .text(let text)), (.audit, .text(let text)): .word(text)
        case (.audit, .number(let number)): .number(number)
        case (.baseline, .text): nil
        }
    }

    /// Whether the condition holds for a value; nil if the types differ or ``bound`` is unresolved.
    public func holds(for value: Metric.Value) -> Bool? { holds(for: value, against: bound) }

    /// Whether the condition holds for a value and a resolved bound; nil if their types differ.
    public func holds(for value: Metric.Value, against bound: Bound) -> Bool? {
        switch (value, bound) {
        case (.number(let value), .number(let bound)):
            switch comparison {
            case .atMost: value <= bound
            case .atLeast: value >= bound
            case .equal: value == bound
            case .notEqual: value != bound
            case .below: value < bound
            case .above: value > bound
            }
        case (.text(let value), .word(let bound)): comparison == .equal ? value == bound : value != bound
        case (.number, .word), (.text, .number), (_, .baseline), (_, .audit): nil
        }
    }

    /// Whether the condition holds for a number known only to be at least `value`; nil if that is undecidable.
    package func holds(forAtLeast value: Double, against bound: Bound) -> Bool? {
        guard case .number(let bound) = bound else { return nil }
        return switch comparison {
        case .above: value > bound ? true : nil
        case .atLeast: value >= bound ? true : nil
        case .below: value >= bound ? false : nil
        case .atMost: value > bound ? false : nil
        case .equal: value > bound ? false : nil
        case .notEqual: value > bound ? true : nil
        }
    }

    /// The use of a threshold.
    public enum Purpose: Sendable, Hashable {
        /// The condition must not hold, as in `--fail-if`.
        case failIf
        /// The condition must hold, as in a gate file.
        case require
    }

    /// Judges a trial. A missing metric fails for either purpose, as does a percentile that can't be estimated.
    ///
    /// A figure may fall among operations that were not served. If its lower bound leaves the answer open, the trial
    /// fails: an operation that is never served takes longer than any limit.
    public func judge(_ record: TrialRecord, as purpose: Purpose) -> ThresholdResult {
        var result = compare(record, as: purpose)
        guard result.hasPassed, let doubt = doubt(about: record, against: bound) else { return result }
        result.hasPassed = false
        result.words = "trial \(record.plan.number) (\(record.plan.variant)): '\(text)' is undecided, because \(doubt)"
        return result
    }

    /// Says why a percentile is too uncertain for a pass; nil if it isn't, and for other metrics.
    ///
    /// Dependent samples may leave a percentile without an estimate, however many they are. The condition is still
    /// decided if none of them reached the bound.
    package func doubt(about record: TrialRecord, against bound: Bound) -> String? {
        guard let quantile = metric.sampledQuantile, let row = row(in: record)?.operation,
            case .tooFew(let needed) = row.interval(ofQuantile: quantile)
        else { return nil }
        if row.completed >= needed, case .number(let limit) = bound, let longest = row.longestLatency,
            !longest.isLowerBound, Double(longest.nanoseconds) < limit
        {
            return nil
        }
        return "\(metric.name) needs \(needed) independent samples; use a longer duration"
    }

    private func row(in record: TrialRecord) -> MetricRow? {
        MetricRow.rows(of: record).last { $0.operation.kind == operation ?? OperationRecord.all }
    }

    /// Compares a trial's figure with the bound, however uncertain it is. A search does so, and repeats its trials.
    package func compare(_ record: TrialRecord, as purpose: Purpose) -> ThresholdResult {
        let kind = operation ?? OperationRecord.all
        let row = row(in: record)
        let figure = row.flatMap { metric.value(in: $0) }
        func result(_ holds: Bool?, _ words: String) -> ThresholdResult {
            ThresholdResult(
                threshold: text, trial: record.plan.number, variant: record.plan.variant, value: figure,
                hasPassed: holds.map { purpose == .require ? $0 : !$0 } ?? false,
                words: "trial \(record.plan.number) (\(record.plan.variant)): \(words)")
        }
        func ending(_ holds: Bool) -> String { "'\(text)' \(holds ? "holds" : "does not hold")" }
        guard let row else {
            let kinds = record.operations.map(\.kind).joined(separator: ", ")
            return result(nil, "no operation '\(kind)' here (there are \(kinds)), so '\(text)' fails")
        }
        let unit = metric.unit == .text || metric.unit == .number ? "" : " \(metric.unit.rawValue)"
        if case .number(let number) = figure, metric.isLowerBound(in: row) {
            let holds = holds(forAtLeast: number, against: bound)
            let cause =
                metric.hidesStall(in: row)
                ? "a closed loop hides a stall (give a --rate)" : "operations were not served"
            return result(
                holds,
                "\(metric.name) is at least \(MetricText.number(number))\(unit), because \(cause): "
                    + (holds.map(ending) ?? "how much longer isn't known, so '\(text)' fails"))
        }
        guard let value = figure, let holds = holds(for: value) else {
            let isMissed = metric.name.hasPrefix("outage") && record.validity.has(.faultMissed)
            if isMissed { return result(nil, "\(metric.name) doesn't count after a missed fault, so '\(text)' fails") }
            return result(nil, "\(metric.name) was not measured, so '\(text)' fails")
        }
        let doubt = tooFew(row).map { ", from too few operations (\($0) independent ones are needed)" } ?? ""
        return result(holds, "\(metric.name) is \(MetricText.text(of: value))\(unit)\(doubt): \(ending(holds))")
    }

    /// The number of independent samples that the percentile needs, or nil if there were enough.
    private func tooFew(_ row: MetricRow) -> Int? {
        guard let quantile = metric.latencyQuantile,
            case .tooFew(let needed) = row.operation.interval(ofQuantile: quantile)
        else { return nil }
        return needed
    }
}

/// The result of a threshold on one trial.
public struct ThresholdResult: Sendable, Hashable {
    /// The threshold as it was written.
    public var threshold: String
    /// The trial's number.
    public var trial: Int
    /// The trial's system with its options.
    public var variant: String
    /// The metric's value; nil if it is missing.
    public var value: Metric.Value?
    /// Whether the trial passes.
    public var hasPassed: Bool
    /// The outcome in words.
    public var words: String
}

/// Formats values for CSV cells and messages.
public enum MetricText {
    /// A text as it is, a number without a unit.
    public static func text(of value: Metric.Value) -> String {
        switch value {
        case .text(let text): text
        case .number(let number): self.number(number)
        }
    }

    /// Formats integers in full and other numbers with six significant digits and at most nine decimals, independently
    /// of the locale.
    public static func number(_ number: Double) -> String {
        if number == number.rounded(), abs(number) < 1e15 { return "\(Int64(number))" }
        guard number.isFinite, abs(number) < 1e15 else { return "\(number)" }
        let size = abs(number)
        let (decimals, scale) = decimalsForSixDigits(size)
        let scaled = UInt64((size * scale).rounded())
        let digits = String(scaled)
        let filled = String(repeating: "0", count: max(0, decimals + 1 - digits.count)) + digits
        var text = decimals == 0 ? filled : "\(filled.dropLast(decimals)).\(filled.suffix(decimals))"
        if decimals > 0 {
            while text.last == "0" { text.removeLast() }
            if text.last == "." { text.removeLast() }
        }
        return number < 0 && scaled > 0 ? "-" + text : text
    }

    private static func decimalsForSixDigits(_ size: Double) -> (decimals: Int, scale: Double) {
        var decimals = 0
        var scale = 1.0
        while decimals < 9, size * scale < 1e5 {
            decimals += 1
            scale *= 10
        }
        return (decimals, scale)
    }
}
