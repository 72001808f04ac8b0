import ProtocolKit
import Records
import Statistics

/// A quantity that a report shows for a row. Tables, charts and sentences all take it from ``reading(of:)``, so they
/// can't disagree about its value, its unit or whether it is only a bound.
struct Figure: Sendable {
    /// The column's title.
    let title: String
    /// The subject of a sentence: `the throughput`.
    let noun: String
    /// The order in which a narrow terminal drops the column, highest first.
    var priority: Int
    /// Whether a table leaves the column out if it is zero in all rows.
    var hidesZero = false
    /// The quantile of a latency percentile, which needs enough samples.
    var quantile: Double?
    var isLowerBound: @Sendable (MetricRow) -> Bool = { _ in false }
    /// The title in a summary, if that of the column is too terse for a first look.
    var heading: String?
    /// The subject of a summary's sentence, if ``noun`` is too long for one.
    var shortNoun: String?
    /// For a figure that matters as soon as it is above zero: the event in the past tense.
    var eventWords: String?
    /// The word after `twice as`.
    var adjective = "high"
    /// The name of its metric, if it is one.
    private(set) var metric: String?
    var isHigherBetter = false
    /// Whether one value can be called a multiple of another.
    var isRatio = true
    /// For the time until service is back: the words for a row in which it wasn't by the end.
    var unendedWords: String?
    let format: @Sendable (Double) -> String
    private let number: @Sendable (MetricRow) -> Double?

    init(
        _ title: String, _ noun: String, priority: Int, format: @escaping @Sendable (Double) -> String,
        number: @escaping @Sendable (MetricRow) -> Double?
    ) {
        self.title = title
        self.noun = noun
        self.priority = priority
        self.format = format
        self.number = number
    }

    /// A metric of the registry, in its own unit unless `format` is given.
    init(
        _ title: String, _ noun: String, priority: Int, metric name: String,
        format: (@Sendable (Double) -> String)? = nil
    ) {
        guard let metric = Metric.named(name) else { preconditionFailure("no metric \(name)") }
        self.init(title, noun, priority: priority, format: format ?? { HumanUnits.text($0, of: metric) }) {
            metric.number(in: $0)
        }
        isLowerBound = { metric.isLowerBound(in: $0) }
        (self.metric, isHigherBetter, isRatio) = (metric.name, metric.direction == .higher, metric.unit != .share)
    }

    /// A figure that a service declares.
    init(_ declared: ServiceFigure) {
        let format: @Sendable (Double) -> String = {
            switch declared.unit {
            case .number: HumanUnits.number($0)
            case .nanoseconds: HumanUnits.duration($0)
            case .bytes: HumanUnits.bytes($0)
            case .share: HumanUnits.percent($0)
            }
        }
        self.init(declared.title, declared.noun, priority: 2, format: format) { row in
            row.standsForTrial && row.plan.profile.figures.map(\.identity).contains(declared.identity)
                ? row.record.extra(declared.name) : nil
        }
    }

    /// A copy with other properties.
    func with(_ change: (inout Figure) -> Void) -> Figure {
        var figure = self
        change(&figure)
        return figure
    }

    /// A figure over a row's repetitions.
    struct Reading: Sendable {
        enum Certainty: Sendable {
            case measured
            /// The true value is this or more, for example because operations were never served.
            case lowerBound
            /// The sample is too small for the percentile.
            case tooFewSamples
        }

        /// The median.
        var middle: Double
        var low: Double
        var high: Double
        var certainty: Certainty
        /// The median with its unit.
        var number: String

        /// The value in a sentence.
        var words: String { certainty == .lowerBound ? "at least \(number)" : number }

        /// The text of a table cell or a chart's label.
        var text: String {
            switch certainty {
            case .measured: number
            case .lowerBound: "≥ \(number)"
            case .tooFewSamples: "n/a"
            }
        }
    }

    /// Nil if no repetition has the figure.
    func reading(of row: ResultRow) -> Reading? {
        let numbers = row.repetitions.compactMap(number)
        guard let middle = median(numbers), let low = numbers.min(), let high = numbers.max() else { return nil }
        let certainty: Reading.Certainty =
            if row.repetitions.contains(where: isLowerBound) {
                .lowerBound
            } else if row.repetitions.allSatisfy(hasTooFewSamples) {
                .tooFewSamples
            } else {
                .measured
            }
        return Reading(middle: middle, low: low, high: high, certainty: certainty, number: format(middle))
    }

    /// The median over a row's repetitions; nil if the sample can't carry it.
    func value(of row: ResultRow) -> Double? {
        reading(of: row).flatMap { $0.certainty == .tooFewSamples ? nil : $0.middle }
    }

    /// The words after the figure that give its precision, such as ` ±4 %`; empty if that isn't known.
    func marginText(of row: ResultRow) -> String {
        // The mean time of a lookup is the inverse of the throughput.
        if metric == Figure.lookup.metric { return Figure.throughput.marginText(of: row) }
        guard let reading = reading(of: row), reading.certainty == .measured,
            let margin = metric.flatMap(Precision.init)?.margin(around: reading.middle, of: row.repetitions)
        else { return "" }
        return " ±\(HumanUnits.fixed(max(1, (margin * 100).rounded(.up)), 0)) %"
    }

    private func hasTooFewSamples(_ row: MetricRow) -> Bool {
        guard let quantile, case .tooFew = row.operation.interval(ofQuantile: quantile) else { return false }
        return !row.isDecidedByFault(atQuantile: quantile)
    }

    /// Whether a table of these rows has the figure's column.
    func isShown(for rows: [ResultRow]) -> Bool {
        rows.contains { row in reading(of: row).map { !hidesZero || $0.high > 0 } ?? false }
    }

    var column: Table.Column { Table.Column(title: title, isNumber: true, priority: priority) }

    /// The row's cell, with the range of its repetitions or a percentile's interval.
    func cell(of row: ResultRow) -> Table.Cell {
        guard let reading = reading(of: row) else { return Table.Cell(text: "–") }
        if let quantile, row.repetitions.count == 1 || reading.certainty == .tooFewSamples,
            var cell = PercentileText.cell(row.repetitions[0], quantile: quantile)
        {
            cell.text = reading.text
            return cell
        }
        let range = "\(format(reading.low)) – \(format(reading.high))"
        var cell = Table.Cell(text: reading.text, detail: row.repetitions.count > 1 ? range : "")
        if let quantile, row.repetitions.contains(where: { $0.hidesStall(atQuantile: quantile) }) {
            cell.footnote = PercentileText.hiddenStall(in: row.plan)
        }
        return cell
    }
}

extension ServiceFigure {
    /// Figures with one name and unit share a column, however they are worded.
    var identity: String { "\(unit) \(name)" }
}
