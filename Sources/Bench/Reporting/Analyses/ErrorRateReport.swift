import Records
import Analysis
import Statistics

/// How often gates are wrong, as Markdown; a pure function of the summary.
package enum ErrorRateReport {
    package static func markdown(of summary: ErrorRateSummary) -> String {
        MarkdownRenderer().text(document(of: summary))
    }

    private static func document(of summary: ErrorRateSummary) -> Document {
        let plan = summary.subject.plan
        let host = summary.subject.host
        let setting = [
            "\(plan.line), trials of \(Quantity.describe(nanoseconds: plan.windowNanoseconds)) in turns of "
                + "\(Quantity.describe(nanoseconds: summary.subject.turnNanoseconds)), after "
                + "\(Quantity.describe(nanoseconds: plan.warmUpNanoseconds)) of warm-up, on \(host.processorCount) "
                + "processors (\(host.processorModel)), \(host.operatingSystem).",
            "Margin \(ShiftWords.percent(summary.options.margin)), level \(ShiftWords.percent(summary.options.level))"
                + " over \(summary.subject.metrics.count) metrics: \(summary.subject.metrics.joined(separator: ", ")).",
            "Pool: \(summary.blocks) blocks of \(TrialPool.Arm.allCases.count) trials in \(summary.sessions)"
                + " \(summary.sessions == 1 ? "recording" : "recordings"), \(summary.span.first) to \(summary.span.last).",
            "A gate's block (A, its control and B) takes \(MetricText.number(rounded(summary.blockSeconds))) s.",
        ]
        return Document(
            title: "How often a paired gate is wrong on this machine",
            blocks: [
                .sentences(inShort(summary) + setting.map { Sentence(text: $0) }),
                .section(
                    "What was planted",
                    [
                        .paragraph("The shift of each slowed program over the whole pool, and the noise of one pair."),
                        .table(
                            Table(
                                ["candidate", "planted", "metric", "#shift", "#bounds", "#noise of a pair"],
                                effectRows(summary))),
                    ]),
                .section(
                    "Gate runs drawn from the pool",
                    [
                        .paragraph(
                            "Runs on identical code are independent. Runs on slowed code share trials, so their "
                                + "interval is computed from the few runs that have no block in common."
                        ),
                        .table(
                            Table(
                                [
                                    "#gate", "#blocks", "candidate", "#runs", "#regressed", "#95 % interval",
                                    "#improved",
                                    "#inconclusive",
                                ], lengthRows(summary))),
                    ]), .section("Real gate runs", [gates(summary)]),
            ])
    }

    /// Summarises the error rates of each gate length in a sentence.
    private static func inShort(_ summary: ErrorRateSummary) -> [Sentence] {
        summary.lengths.map { length in
            let seen = summary.effects.compactMap { effect -> String? in
                guard effect.candidate != .tail, let shift = effect.shifts.first, let size = shift.shift,
                    let tally = length.slowed[effect.candidate]
                else { return nil }
                return "\(ShiftWords.difference(size)) \(shift.metric) in \(share(.regressed, tally))"
            }
            return Sentence(
                topic: "In short",
                text: "A gate of \(Quantity.describe(nanoseconds: UInt64(length.seconds * 1e9))) calls identical code "
                    + "regressed in \(share(.regressed, length.identical)) of runs "
                    + "(\(bounds(.regressed, length.identical, isCounted: false)))"
                    + (seen.isEmpty ? "" : ", and detects \(seen.joined(separator: ", and "))") + ".")
        }
    }

    private static func rounded(_ number: Double) -> Double { (number * 100).rounded() / 100 }

    private static func effectRows(_ summary: ErrorRateSummary) -> [[String]] {
        summary.effects.flatMap { effect in
            effect.shifts.map { shift in
                [
                    effect.candidate.rawValue, planted(effect.candidate, summary), shift.metric,
                    shift.shift.map(ShiftWords.signed) ?? "n/a", shift.interval.map(ShiftWords.bounds) ?? "n/a",
                    shift.noise.map(ShiftWords.percent) ?? "n/a",
                ]
            }
        }
    }

    private static func planted(_ candidate: TrialPool.Arm, _ summary: ErrorRateSummary) -> String {
        guard let delay = summary.subject.slowdowns.delay(of: candidate) else { return "nothing" }
        let time = Quantity.describe(nanoseconds: delay.nanoseconds)
        return delay.every == 1 ? "\(time) each" : "\(time) every \(delay.every)"
    }

    private static func lengthRows(_ summary: ErrorRateSummary) -> [[String]] {
        summary.lengths.flatMap { length -> [[String]] in
            let gate = "\(Quantity.describe(nanoseconds: UInt64(length.seconds * 1e9)))"
            func row(_ name: String, _ tally: GateRehearsal.Tally, interval: GateRehearsal.Tally) -> [String] {
                [
                    gate, "\(length.blocks)", name, "\(tally.runs)", share(.regressed, tally),
                    bounds(.regressed, interval), share(.improved, tally), share(.inconclusive, tally),
                ]
            }
            return [row("identical", length.identical, interval: length.identical)]
                + ErrorRateSummary.slowed.compactMap { candidate in
                    length.slowed[candidate].map {
                        row(candidate.rawValue, $0, interval: length.apart[candidate] ?? GateRehearsal.Tally())
                    }
                }
        }
    }

    private static func share(_ verdict: ComparisonVerdict, _ tally: GateRehearsal.Tally) -> String {
        tally.share(verdict).map { ShiftWords.percent($0.share) } ?? "n/a"
    }

    private static func bounds(
        _ verdict: ComparisonVerdict, _ tally: GateRehearsal.Tally, isCounted: Bool = true
    ) -> String {
        guard let (_, interval) = tally.share(verdict) else { return "n/a" }
        return "\(ShiftWords.percent(interval.lower)) to \(ShiftWords.percent(interval.upper))"
            + (isCounted ? " (\(tally.runs))" : "")
    }

    private static func gates(_ summary: ErrorRateSummary) -> Block {
        guard !summary.gates.runs.isEmpty else { return .paragraph("None yet.") }
        let rows = GateLog.candidates.compactMap { candidate -> [String]? in
            let runs = summary.gates.runs.filter { $0.candidate == candidate }
            guard !runs.isEmpty else { return nil }
            let tally = summary.gates.tally(of: candidate)
            let name = candidate == .same1 ? "identical" : candidate.rawValue
            let shift = median(runs.compactMap { $0.shifts.first ?? nil })
            return [
                name, "\(runs.count)", "\(MetricText.number(median(runs.map { Double($0.blocks) }) ?? 0))",
                "\(MetricText.number(((median(runs.map(\.seconds)) ?? 0)).rounded())) s",
                shift.map(ShiftWords.signed) ?? "n/a", "\(tally[.regressed])",
                bounds(.regressed, tally), "\(tally[.improved])", "\(tally[.inconclusive])",
            ]
        }
        return .table(
            Table(
                [
                    "candidate", "#runs", "#blocks", "#time", "#\(summary.subject.metrics.first ?? "shift")",
                    "#regressed",
                    "#95 % interval", "#improved", "#inconclusive",
                ], rows))
    }
}
