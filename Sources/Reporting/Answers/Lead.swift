import Analysis
import Foundation
import Records
import Statistics

/// The throughput advantage of one row over another, with its confidence interval.
struct Lead {
    /// The ratio of the throughputs, minus 1.
    let share: Double
    /// The 95 % confidence interval; nil if the trials are too short to estimate it.
    let interval: ConfidenceInterval?

    /// The number of parts into which a window is split if there are too few repetitions.
    private static let parts = 10
    private static let fewestRepetitions = 4

    /// Compares two rows by their repetitions or, if there are too few, by parts of their windows. The latter ignores
    /// run-to-run variation.
    init?(of first: ResultRow, over second: ResultRow) {
        guard let mine = first.spread("throughput_per_s")?.middle,
            let theirs = second.spread("throughput_per_s")?.middle,
            mine > 0, theirs > 0
        else { return nil }
        share = mine / theirs - 1
        let (a, b) = (Self.samples(first), Self.samples(second))
        guard !a.isEmpty, !b.isEmpty else {
            interval = nil
            return
        }
        interval = ShiftEstimate(a.map { log($0) }, over: b.map { log($0) }).interval.map {
            ConfidenceInterval(lower: expm1($0.lower), upper: expm1($0.upper), level: $0.level)
        }
    }

    /// Whether the interval excludes zero.
    var isShown: Bool { interval.map { $0.lower > 0 || $0.upper < 0 } ?? false }

    /// `9 % more than abd (7 % to 12 %)`, `2.4 times as much as zab (2.3 to 2.6)`.
    func words(than name: String) -> String {
        guard share >= 1 else {
            let bounds = interval.map { " (\(ShiftWords.percent($0.lower)) to \(ShiftWords.percent($0.upper)))" } ?? ""
            return "\(ShiftWords.percent(share)) more than \(name)\(bounds)"
        }
        func times(_ share: Double) -> String { HumanUnits.fixed(share + 1, share < 9 ? 1 : 0) }
        let bounds = interval.map { " (\(times($0.lower)) to \(times($0.upper)))" } ?? ""
        return "\(times(share)) times as much as \(name)\(bounds)"
    }

    private static func samples(_ row: ResultRow) -> [Double] {
        if row.repetitions.count >= fewestRepetitions {
            return row.repetitions.compactMap { Metric.named("throughput_per_s")?.number(in: $0) }.filter { $0 > 0 }
        }
        return row.records.flatMap(ratesByPart).filter { $0 > 0 }
    }

    /// Answers per second in each of ten parts of the window, by the timeline's whole intervals.
    private static func ratesByPart(_ record: TrialRecord) -> [Double] {
        guard let timeline = record.timeline else { return [] }
        let length = Int(clamping: record.windowNanoseconds / timeline.intervalNanoseconds) / parts
        let counts = timeline.completedPerInterval
        guard length > 0, length <= counts.count else { return [] }
        let seconds = Double(length) * Double(timeline.intervalNanoseconds) / 1e9
        return (0..<parts).map { part in
            let from = min(part * length, counts.count)
            return Double(counts[from..<min(from + length, counts.count)].reduce(0, &+)) / seconds
        }
    }
}
