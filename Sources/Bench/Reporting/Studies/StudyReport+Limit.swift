import Analysis
import Records

extension StudyReport {
    package init(_ study: LimitStudy) {
        let words = LimitWords(study: study)
        let records = study.trials.map(\.record)
        let answer = Sentence(topic: "Limit", text: words.answer, tone: study.bounds == nil ? .doubt : .good)
        let top =
            [answer] + Self.doubts(violations: study.violations, decisive: study.decisive) + words.caveats
            + Self.settings(of: records)
        document = Document(
            title: "How far \(study.variable.name) can go",
            blocks: [.sentences(top)] + (records.isEmpty ? [] : [.chart(words.chart), .table(words.table)])
                + words.replays)
    }
}

/// The sentence, the curve and the table of a search for a limit.
private struct LimitWords {
    let study: LimitStudy

    private var groups: [(value: Double, trials: [LimitStudy.Trial])] {
        study.trials.orderedGroups(by: \.value).map { (value: $0.0, trials: $0.1) }.sorted { $0.value < $1.value }
    }

    private func text(_ value: Double) -> String { Self.text(value, study.variable.unit) }

    private static func text(_ value: Double, _ unit: Metric.Unit) -> String {
        switch unit {
        case .nanoseconds: HumanUnits.duration(value)
        case .bytes: HumanUnits.bytes(value)
        case .perSecond: HumanUnits.rate(value)
        default: HumanUnits.number(value)
        }
    }

    /// The event that the condition stands for.
    private var event: String {
        let system = study.trials.first?.record.plan.systemName ?? "the system"
        return switch study.condition {
        case .leaderLoss: "\(system) lost its leader"
        case .twoHolders: "a lock of \(system) had two holders"
        case .violated: "\(system) broke a promise"
        case .threshold(let threshold): "\(system) had \(threshold)"
        }
    }

    var answer: String {
        let (name, values) = (study.variable.words, groups.map(\.value))
        let span = "\(values.count) values of \(name) from \(text(values.first ?? 0)) to \(text(values.last ?? 0))"
        switch study.answer {
        case .limit(let value, let safe, let broken):
            let basis = study.searches == 1 ? "One search" : "The median of \(study.searches) searches"
            let (before, after) = safe < broken ? ("up to", "from") : ("down to", "at or below")
            return
                "With \(name) \(before) \(text(safe)), \(event) in no trial, and \(after) \(text(broken)) in every "
                + "trial. \(basis) puts the limit at \(text(value))." + syncTime(at: value)
        case .always: return "None was found: \(event) at all \(span), so also at both ends."
        case .never: return "None was found: \(event) in no trial, at \(span)."
        case .notMonotone:
            return "There is no single one, because the condition isn't monotone: \(event) \(pattern)."
        case .unsteady:
            return
                "None was found, because trials with different seeds disagree at an end of the range: \(event) \(pattern)."
        case .undecided:
            guard let obstacle = study.obstacle, let last = study.trials.last else {
                let hasHeld = study.trials.contains { $0.holds == true }
                let seen = hasHeld ? pattern : "in no trial, at \(values.map(text).listed())"
                let known = study.trials.isEmpty ? "" : " So far, \(event) \(seen)."
                return "The search ended before it had an answer." + known
            }
            return
                "None was found: with \(name) at \(text(last.value)), '\(study.condition)' can't be decided, because \(obstacle)."
        }
    }

    /// The ways in which the load, and not the system, may have decided a threshold.
    var caveats: [Sentence] {
        guard case .threshold = study.condition else { return [] }
        guard let most = study.decisive.map(\.arrivals.completed).max(), most < 100 else { return [] }
        let text = "The trials that decide served at most \(most) operations each, so the limit depends on --duration."
        return [Sentence(topic: "In doubt", text: text, tone: .doubt)]
    }

    /// The time that a factor on syncs stands for, as a further sentence.
    private func syncTime(at factor: Double) -> String {
        guard study.variable.scalesSyncs, let record = study.bounds?.broken.record, let floor = record.floor else {
            return ""
        }
        let usual = floor.sync.medianNanoseconds + Double(record.plan.syncLatency?.usualNanoseconds ?? 0)
        return " Its syncs then take about \(HumanUnits.duration(factor * usual))."
    }

    /// Where the condition held: `at 1 ms and 5 ms, but not at 2 ms`.
    private var pattern: String {
        func list(_ isWanted: (_ held: Int, _ all: Int) -> Bool) -> String {
            groups.filter { isWanted($0.trials.count { $0.holds == true }, $0.trials.count) }.map { text($0.value) }
                .listed()
        }
        let parts = [
            ("at", list { $0 == $1 }), ("sometimes at", list { $0 > 0 && $0 < $1 }),
            ("not at", list { held, _ in held == 0 }),
        ]
        return parts.filter { !$1.isEmpty }.map { "\($0) \($1)" }.joined(separator: "; ")
    }

    private func figure(of trial: LimitStudy.Trial) -> (value: Double, isLowerBound: Bool)? {
        guard let metric = study.condition.metric, let row = study.condition.row(of: trial.record) else { return nil }
        if case .leaderLoss = study.condition { return trial.record.leaderLosses.map { (Double($0), false) } }
        return metric.number(in: row).map { ($0, metric.isLowerBound(in: row)) }
    }

    private var figureName: String? {
        switch study.condition {
        case .leaderLoss: "leaders lost"
        case .twoHolders: "overlaps"
        // The values have units of their own.
        default: study.condition.metric.map { $0.name.hasSuffix("_ns") ? String($0.name.dropLast(3)) : $0.name }
        }
    }

    var table: Table {
        let metric = study.condition.metric
        let titles = ["#\(study.variable.name)", "#'\(study.condition)' held"] + (figureName.map { ["#\($0)"] } ?? [])
        return Table(
            caption:
                "The figures are those of each value's median trial. Served includes answers that came after the window, and throughput doesn't.",
            titles + [
                "#throughput", study.trials.contains { !$0.record.faults.isEmpty } ? "#served in time" : "#served",
            ],
            groups.map { value, trials in
                let middle = trials.sorted { figure(of: $0)?.value ?? 0 < figure(of: $1)?.value ?? 0 }[trials.count / 2]
                let own = metric.map { metric in
                    figure(of: middle).map { ($0.isLowerBound ? "≥ " : "") + HumanUnits.text($0.value, of: metric) }
                        ?? "–"
                }
                let others = [("throughput", HumanUnits.rate), ("served_share", HumanUnits.percent)].map {
                    name, format in
                    Metric.named(name)?.number(in: .whole(middle.record)).map(format) ?? "–"
                }
                return [text(value), "\(trials.count { $0.holds == true }) of \(trials.count { $0.holds != nil })"]
                    + (own.map { [$0] } ?? []) + others
            })
    }

    var chart: Chart {
        let shares = groups.map { value, trials in
            Plot.Point(x: value, y: Double(trials.count { $0.holds == true }) / Double(trials.count), mark: .full)
        }
        var panels = [
            Plot.Panel(
                title: "trials in which '\(study.condition)' held", axis: .fromZero(of: [1], text: HumanUnits.percent),
                lines: [Plot.Line(name: "share", colour: 0, points: shares)], height: 80)
        ]
        if let panel = figurePanel { panels.insert(panel, at: 0) }
        let unit = study.variable.unit
        var plot = Plot(
            x: .powers(study.variable.name, of: groups.map(\.value)) { Self.text($0, unit) }, panels: panels)
        if case .limit(let value, let safe, let broken) = study.answer {
            plot.rules = [Plot.Rule(value: value, text: "limit: \(text(value))")]
            plot.bands = [Plot.Band(range: min(safe, broken)...max(safe, broken), text: "")]
        }
        return Chart(
            title: "'\(study.condition)' over \(study.variable.name)", drawing: .plot(plot),
            file: "\(ResultsFolder.curves)/limit.svg")
    }

    private var figurePanel: Plot.Panel? {
        guard let metric = study.condition.metric, let figureName else { return nil }
        let points = study.trials.compactMap { trial in
            figure(of: trial).map {
                Plot.Point(x: trial.value, y: $0.value, mark: trial.holds == true ? .hollow : .full)
            }
        }
        var rules: [Plot.Rule] = []
        if case .threshold(let threshold) = study.condition, case .number(let bound) = threshold.bound {
            rules = [Plot.Rule(value: bound, text: threshold.text)]
        }
        let values = points.map(\.y) + rules.map(\.value)
        let format: @Sendable (Double) -> String = { HumanUnits.text($0, of: metric) }
        return Plot.Panel(
            title: figureName,
            axis: values.allSatisfy { $0 > 0 }
                ? .powers(of: values, text: format) : .fromZero(of: values, text: format),
            lines: [Plot.Line(name: "trial", colour: 1, stroke: .none, points: points)], rules: rules, height: 180)
    }

    var replays: [Block] {
        guard let (safe, broken) = study.bounds else { return [] }
        return [(safe, "didn't hold"), (broken, "held")].flatMap { trial, outcome -> [Block] in
            [
                .paragraph("The trial at \(text(trial.value)), in which '\(study.condition)' \(outcome):"),
                .code(ReproduceCommand.text(of: trial.record.plan)),
            ]
        }
    }
}
