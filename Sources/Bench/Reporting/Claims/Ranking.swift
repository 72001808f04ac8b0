import Analysis
import Records
import Statistics

/// Decides whether one of some rows is shown to be the fastest. No report names a winner in any other way.
///
/// The rows must have run the same load in the same blocks. The winner must lead each other row by more than
/// ``margin``, with intervals that hold for all pairs of rows together at ``level``.
struct Ranking {
    enum Outcome {
        case winner(ResultRow, over: ResultRow, Lead)
        /// The first row, and all down to the last that it isn't shown to lead, with its lead over that one.
        case undecided([ResultRow], Lead)
        /// The reason is empty if the rows are one system under several loads.
        case notComparable(reason: String)
    }

    let outcome: Outcome
    /// The rows that took no part, because they are wrong or their figures don't measure the system.
    let excluded: [ResultRow]

    static let level = 0.99
    /// Smaller differences also arise from the layout of code and memory.
    static let margin = 0.02
    private static let fewestBlocks = 4

    var winner: ResultRow? { if case .winner(let row, _, _) = outcome { row } else { nil } }

    /// - Parameter count: the number of rows that these were chosen from.
    init(_ rows: [ResultRow], among count: Int? = nil) {
        excluded = rows.filter { !Self.isEligible($0) }
        outcome = Self.outcome(of: rows, among: count ?? rows.count)
    }

    /// Noise and drift of the machine don't exclude a row: they are shared by turns, and widen the interval.
    static func isEligible(_ row: ResultRow) -> Bool {
        !row.verdict.isViolated && row.records.flatMap(\.validity.refusals).allSatisfy(\.isOfMachine)
    }

    /// The interval of a lead is Student's t on the logarithms of the blocks' ratios. All pairs of rows share the error
    /// probability (Bonferroni), so more systems give wider intervals.
    private static func outcome(of all: [ResultRow], among count: Int) -> Outcome {
        let rows = all.filter(\.plan.isTimed)
        guard Set(rows.map(\.name)).count > 1 else { return .notComparable(reason: "") }
        if let setting = rows.lazy.compactMap({ rows[0].plan.difference(from: $0.plan, ignoring: [.seed]) }).first {
            return .notComparable(reason: "their loads differ; give all the same --\(setting.flag)")
        }
        let ranked = rows.filter(isEligible).map { (row: $0, rate: Figure.throughput.reading(of: $0)?.middle ?? 0) }
            .sorted { $0.rate > $1.rate }
        guard ranked.count > 1 else {
            return .notComparable(reason: "that takes two rows without a violation or a doubt, apart from noise")
        }
        let pairLevel = 1 - (1 - level) / Double(count * (count - 1) / 2)
        var leads: [Lead] = []
        for other in ranked.dropFirst() {
            let pairs = blocks(of: ranked[0].row, with: other.row)
            guard pairs.count >= fewestBlocks else { return .notComparable(reason: lackOfBlocks(in: rows)) }
            guard other.rate > 0, let interval = ratioInterval(of: pairs, level: pairLevel) else {
                return .notComparable(reason: "one of them did no useful work in some block")
            }
            leads.append(Lead(ratio: ranked[0].rate / other.rate, interval))
        }
        guard let last = leads.lastIndex(where: { $0.lower <= 1 + margin }) else {
            return .winner(ranked[0].row, over: ranked[1].row, leads[0])
        }
        return .undecided(ranked[...(last + 1)].map(\.row), leads[last])
    }

    private static func lackOfBlocks(in rows: [ResultRow]) -> String {
        if rows[0].plan.pairing != nil {
            return "these are the medians of a comparison, and comparison.md has its answer"
        }
        guard let slow = rows.first(where: { $0.records.contains { $0.blocks?.continued != nil } }) else {
            return "they weren't measured in turns"
        }
        return "\(slow.plan.variant) starts slowly, so its blocks shared a start; use --repetitions \(fewestBlocks)"
    }

    /// The throughputs of two rows in the blocks that they shared, over all repetitions.
    private static func blocks(of first: ResultRow, with second: ResultRow) -> [(Double, Double)] {
        first.records.compactMap(\.blocks).flatMap { own -> [(Double, Double)] in
            let other = second.records.compactMap(\.blocks).first { $0.firstTrial == own.firstTrial }
            return other.map(own.independentPairs) ?? []
        }
    }
}

/// The ratio of one row's throughput to another's, with its interval.
struct Lead {
    /// The ratio of the figures in the table.
    let ratio: Double
    let lower: Double
    let upper: Double

    /// The interval is around the blocks' geometric mean, and is widened if the table's ratio lies outside it.
    init(ratio: Double, _ interval: ConfidenceInterval) {
        self.ratio = ratio
        lower = min(ratio, interval.lower)
        upper = max(ratio, interval.upper)
    }

    private static let interval = "\(Int(Ranking.level * 100)) % interval"

    private static func percent(_ ratio: Double) -> String { ShiftWords.percent(ratio - 1) }
    private static func times(_ ratio: Double) -> String { HumanUnits.fixed(ratio, ratio < 10 ? 1 : 0) }

    /// `9 % faster than abd`, or `2.4 times as fast as zab`.
    func amount(than name: String) -> String {
        ratio < 2 ? "\(Self.percent(ratio)) faster than \(name)" : "\(Self.times(ratio)) times as fast as \(name)"
    }

    /// The amount with its interval: `9 % faster than abd; 99 % interval 7 % to 12 %`.
    func words(than name: String) -> String {
        let text = ratio < 2 ? Self.percent : Self.times
        return "\(amount(than: name)); \(Self.interval) \(text(lower)) to \(text(upper))"
    }

    /// `99 % interval −3 % to +7 %`
    var signedBounds: String {
        guard upper < 10 * lower else { return "too uncertain to state; use more --repetitions" }
        return "\(Self.interval) \(ShiftWords.signed(lower - 1)) to \(ShiftWords.signed(upper - 1))"
    }
}
