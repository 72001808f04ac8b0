import Analysis
import Records

extension StudyReport {
    /// - Parameters:
    ///   - advice: how to give a product the recommended timeout, under the product's name.
    ///   - basis: the delays that the trials had, by their origin.
    package init(
        _ study: TimeoutStudy, advice: (product: String, text: String)? = nil,
        basis: [(topic: String, text: String)] = []
    ) {
        let top =
            [Sentence(topic: "Timeout", text: Self.answer(of: study), tone: study.recommended == nil ? .doubt : .good)]
            + (advice.map { [Sentence(topic: $0.product, text: $0.text)] } ?? []) + Self.reasons(of: study)
            + basis.map { Sentence(topic: $0.topic, text: $0.text) }
            + Self.doubts(violations: study.records.filter(\.verdict.isViolated), decisive: study.decisive)
            + Self.settings(of: study.records)
        let replays = study.recommended.map { row -> [Block] in
            [.paragraph("The trials of the recommended timeout:")]
                + [row.quiet, row.crashes].compactMap { $0.map { .code(ReproduceCommand.text(of: $0.plan)) } }
        }
        document = Document(
            title: "Which election timeout",
            blocks: [.sentences(top)]
                + (study.rows.isEmpty ? [] : [.chart(Self.chart(of: study)), .table(Self.table(of: study))])
                + (replays ?? []))
    }

    private static func answer(of study: TimeoutStudy) -> String {
        guard let longest = study.rows.last else { return "No timeout was measured." }
        guard study.shortestStable != nil else {
            return
                "None can be recommended, since the longest didn't hold. With \(study.option)=\(longest.milliseconds) and no crash, \(trouble(longest))."
        }
        guard let best = study.recommended, let count = best.crashes?.outages.count else {
            return
                "None can be recommended: no timeout that was tried has the margin below and brought service back after every crash."
        }
        return "Take \(study.option)=\(best.milliseconds). After a crash of the leader there is then no service for "
            + "\(duration(best.outageNanoseconds.map { Double($0) })) (median of \(count) \(count == 1 ? "crash" : "crashes"))."
    }

    /// The least timeout that held, the margin, and the makers' rule.
    private static func reasons(of study: TimeoutStudy) -> [Sentence] {
        guard let stable = study.shortestStable else { return [] }
        let shorter = study.rows.last { $0.milliseconds < stable.milliseconds }
        let held = "\(stable.milliseconds) ms kept the leader for \(duration(Double(stable.quiet.windowNanoseconds)))"
        let margin = "at least \(TimeoutStudy.margin) times that"
        let delays = study.leastNanoseconds > UInt64(TimeoutStudy.margin * stable.milliseconds) * 1_000_000
        let rule =
            study.ruleNanoseconds > 0
            ? "here \(duration(Double(study.ruleNanoseconds))). The advice is never below that"
            : "but these links have no delay; give --rtt"
        let unended = study.rows.filter { $0.crashes?.outages.contains(where: \.isUnended) == true }.map {
            "\($0.milliseconds) ms"
        }
        return [
            Sentence(
                topic: "Least that held",
                text: held
                    + (shorter.map { ". With \($0.milliseconds) ms, \(trouble($0))." } ?? ". No shorter one was tried.")
            ),
            Sentence(
                topic: "Margin",
                text: "The advice is \(margin)"
                    + (delays
                        ? ", and \(duration(Double(study.leastNanoseconds))) for the delays of links and syncs."
                        : ", since a short trial misses rare delays.")),
            Sentence(
                topic: "Usual rule",
                text: "etcd's tuning guide asks for at least \(TimeoutStudy.ruleRoundTrips) round trips, \(rule)."),
        ]
            + (unended.isEmpty
                ? [] : [Sentence(text: "With \(unended.listed()), service didn't come back after every crash.")])
    }

    private static func trouble(_ row: TimeoutStudy.Row) -> String {
        switch row.quiet.leaderLosses {
        case nil: "the elections couldn't be counted"
        case 0: "only \(HumanUnits.percent(row.answeredShare)) of the operations were answered"
        case 1: "the leader was lost once"
        case let count?: "the leader was lost \(count) times"
        }
    }

    private static func table(of study: TimeoutStudy) -> Table {
        Table(
            caption:
                "Crashes were tried only with the timeouts that held without them.",
            ["#\(study.option)", "#leaders lost needlessly", "#answered", "#crashes", "#median outage", "#longest"],
            study.rows.map { row in
                let outages = row.crashes?.outages ?? []
                return [
                    "\(row.milliseconds)", row.quiet.leaderLosses.map { "\($0)" } ?? "–",
                    HumanUnits.percent(row.answeredShare), "\(outages.count)",
                    row.crashes?.medianOutage?.words ?? "–",
                    outages.max { $0.nanoseconds < $1.nanoseconds }?.words ?? "–",
                ]
            })
    }

    private static func chart(of study: TimeoutStudy) -> Chart {
        func points(_ value: (TimeoutStudy.Row) -> [Double]) -> [Plot.Point] {
            study.rows.flatMap { row in
                value(row).map { Plot.Point(x: Double(row.milliseconds) * 1e6, y: $0, mark: .full) }
            }
        }
        let losses = points { row in row.quiet.leaderLosses.map { [Double($0)] } ?? [] }
        let medians = points { row in row.crashes?.medianOutage.map { [Double($0.nanoseconds)] } ?? [] }
        let all = points { $0.crashes?.outages.map { Double($0.nanoseconds) } ?? [] }
        let panels = [
            Plot.Panel(
                title: "leaders lost without a crash",
                axis: .fromZero(of: losses.map(\.y) + [1], text: HumanUnits.number),
                lines: [Plot.Line(name: "needless elections", colour: 0, points: losses)]),
            Plot.Panel(
                title: "no service after a crash", axis: .powers(of: all.map(\.y), text: HumanUnits.duration),
                lines: [
                    Plot.Line(name: "median outage", colour: 1, points: medians),
                    Plot.Line(
                        name: "each crash", colour: 2, stroke: .none,
                        points: all.map { Plot.Point(x: $0.x, y: $0.y, mark: .hollow) }),
                ], height: 180),
        ]
        return Chart(
            title: "Needless elections and outages over \(study.option)",
            drawing: .plot(
                Plot(
                    x: .powers(
                        study.option, of: study.rows.map { Double($0.milliseconds) * 1e6 }, text: HumanUnits.duration),
                    panels: panels,
                    rules: study.recommended.map {
                        [Plot.Rule(value: Double($0.milliseconds) * 1e6, text: "recommended")]
                    } ?? [])),
            file: "\(ResultsFolder.curves)/timeouts.svg")
    }
}
