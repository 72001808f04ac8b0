import Glibc
import Records

/// The sentences below a sweep: how far each line goes, and where two of them change places.
///
/// The points of a line are measured one after the other, so only large differences between them are stated.
struct SweepConclusion {
    let sweep: Sweep
    let figure: Figure

    /// A line has levelled off where it first has this share of its peak.
    private static let level = 0.85
    /// That takes a later point with this many times the clients, whose throughput grew by less than this power of that.
    private static let leastGrowth = 1.5
    private static let gain = 0.5
    /// It has fallen if it ends below this share.
    private static let fall = 0.75
    /// Figures within this ratio of each other are called alike.
    private static let alike = 1.1
    private static let mostCourses = 4

    var sentence: String {
        let courses = sweep.lines.filter { !$0.isReference }.map { (label: name(of: $0), words: course(of: $0)) }
            .orderedGroups(by: \.words)
        let told = courses.prefix(Self.mostCourses).map { words, own in "\(own.map(\.label).listed()) \(words)." }
        return (told + [overtaking].compactMap(\.self)).joined(separator: " ")
    }

    private func name(of line: Sweep.Line) -> String { line.label.contains(", ") ? "'\(line.label)'" : line.label }

    private func place(_ row: ResultRow) -> String { sweep.quantity.phrase(row.plan) }

    /// The words after a line's name.
    private func course(of line: Sweep.Line) -> String {
        if let wrong = line.rows.first(where: \.verdict.isViolated) { return "broke a promise at \(place(wrong))" }
        if sweep.quantity.isRate, line.rows[0].plan.givenAnswer == nil { return capacity(of: line) }
        if figure.title == Figure.fullest.title { return balance(of: line) }
        if let unsound = line.rows.first(where: { !Ranking.isEligible($0) }) {
            return "had no valid figure at \(place(unsound)), so the curve may mislead"
        }
        let points = line.rows.compactMap { row in figure.value(of: row).map { (row: row, value: $0) } }
        guard let least = points.min(by: { $0.value < $1.value }), let most = points.max(by: { $0.value < $1.value }),
            points.count > 1
        else { return "had too few samples for a curve" }
        if sweep.quantity.isConcurrency, figure.title == Figure.throughput.title { return scaling(points, peak: most) }
        func words(_ row: ResultRow) -> String { "\(figure.reading(of: row)?.words ?? "") at \(place(row))" }
        let (first, last) = (points[0], points[points.count - 1])
        guard most.value > Self.alike * least.value else {
            return "changed little from \(place(first.row)) to \(place(last.row))"
        }
        if most.value > Self.alike * max(first.value, last.value) { return "rose to \(words(most.row)), and then fell" }
        if Self.alike * least.value < min(first.value, last.value) {
            return "fell to \(words(least.row)), and then rose"
        }
        return "went from \(words(first.row)) to \(words(last.row))"
    }

    private func scaling(_ points: [(row: ResultRow, value: Double)], peak: (row: ResultRow, value: Double)) -> String {
        let last = points[points.count - 1]
        if last.value < Self.fall * peak.value { return "peaked at \(place(peak.row)), and then fell" }
        let knee = points.firstIndex { $0.value >= Self.level * peak.value } ?? 0
        // A small step of the clients can only bring a small gain.
        let growth = (sweep.quantity.number(last.row.plan) ?? 1) / (sweep.quantity.number(points[knee].row.plan) ?? 1)
        if last.value >= points[knee].value * pow(growth, Self.gain) { return "still gained at \(place(last.row))" }
        guard growth >= Self.leastGrowth else { return "had its last points too close together to show a limit" }
        return knee == 0 ? "gained little beyond \(place(points[0].row))" : "levelled off at \(place(points[knee].row))"
    }

    private func capacity(of line: Sweep.Line) -> String {
        let behind = line.rows.firstIndex { $0.servedWords != nil || $0.records.contains { $0.hasKeptUp != true } }
        guard let behind else { return "kept up with every rate" }
        if line.rows[behind].records.contains(where: { $0.hasKeptUp == nil }) {
            return "had too few operations at \(place(line.rows[behind])); use a longer --duration"
        }
        let rates = line.rows.map { sweep.quantity.cell($0.plan) }
        let isGenerator = line.rows[behind].records.contains { $0.validity.refusals.contains(.generatorLimited) }
        let end = (isGenerator ? "the system or the generator " : "") + "fell behind at \(rates[behind])"
        if behind == 0, isGenerator { return "had no valid figure at \(place(line.rows[0]))" }
        return behind == 0 ? "kept up with no rate" : "kept up with \(rates[behind - 1]), and \(end)"
    }

    private func balance(of line: Sweep.Line) -> String {
        // The table has two decimals.
        let isEven = { (row: ResultRow) in figure.value(of: row).map { $0 < Self.alike + 0.005 } == true }
        let even = "gave no node over 1.10 times its share"
        if line.rows.allSatisfy(isEven) { return "\(even) throughout" }
        if let first = line.rows.reversed().prefix(while: isEven).last { return "\(even) from \(place(first)) on" }
        let last = line.rows[line.rows.count - 1]
        let (own, chance) = (
            figure.reading(of: last)?.number ?? "–", Figure.fullestByChance.reading(of: last)?.number ?? "–"
        )
        return
            "gave a node \(own) times its share at \(place(last)); with this --key-count, chance alone gives \(chance)"
    }

    /// The first two lines of which each is shown to be faster at some value.
    private var overtaking: String? {
        guard figure.title == Figure.throughput.title, steps.allSatisfy(\.isClosedLoop) else { return nil }
        for (index, one) in sweep.lines.enumerated() {
            for other in sweep.lines.dropFirst(index + 1) {
                let leads = steps.compactMap { step in faster(one, other, at: step).map { (step: step, name: $0) } }
                guard let (before, after) = zip(leads, leads.dropFirst()).first(where: { $0.name != $1.name }) else {
                    continue
                }
                return
                    "\(before.name) led at \(sweep.quantity.phrase(before.step)), and \(after.name) overtook it by \(sweep.quantity.phrase(after.step))."
            }
        }
        return nil
    }

    private var steps: [PlannedTrial] { sweep.steps }

    private func faster(_ one: Sweep.Line, _ other: Sweep.Line, at step: PlannedTrial) -> String? {
        let rows = [one, other].compactMap { sweep.row(of: $0, at: step) }.filter(Ranking.isEligible)
        guard case let rates = rows.compactMap(figure.value), rates.count == 2 else { return nil }
        // In virtual time no machine drifts, so the figures need no turns.
        let isShown =
            rows.allSatisfy(\.plan.runsInSimulator)
            ? max(rates[0], rates[1]) > Self.alike * min(rates[0], rates[1])
            : Ranking(rows, among: sweep.lines.count).winner != nil
        return isShown ? name(of: rates[0] > rates[1] ? one : other) : nil
    }
}
