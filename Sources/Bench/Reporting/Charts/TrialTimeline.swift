import Measurement
import Records

/// A trial over its window: served operations, latencies and errors, with faults marked and outages shaded.
enum TrialTimeline {
    /// One or several intervals of the timeline.
    struct Step {
        /// The start and end, in seconds.
        var range: ClosedRange<Double>
        var served: UInt64
        var errors: UInt64
        var latency: LatencyHistogram

        var perSecond: Double { Double(served) / max(1e-9, range.upperBound - range.lowerBound) }
    }

    /// An empty step counts as an outage only if the median step has at least this many answers.
    private static let usualAnswers = 5.0

    /// Splits the window into at most `most` equal steps, including empty ones at its end.
    static func steps(of record: TrialRecord, most: Int) -> [Step] {
        guard let timeline = record.timeline, timeline.intervalNanoseconds > 0 else { return [] }
        let length = timeline.intervalNanoseconds
        // Ignore answers that arrived after the window.
        let count = Int(clamping: record.windowNanoseconds / length)
        guard count > 1, count <= Timeline.largestIntervalCount else { return [] }
        let merged = (count + most - 1) / most
        return stride(from: 0, to: count, by: merged).map { first in
            let last = min(first + merged, count)
            var step = Step(
                range: Double(first) * Double(length) / 1e9...Double(last) * Double(length) / 1e9, served: 0, errors: 0,
                latency: LatencyHistogram(layout: .timeline))
            for index in first..<max(first, min(last, timeline.count)) {
                step.served &+= timeline[index].completed
                step.errors &+= timeline[index].errors
                step.latency.add(timeline.histogram(ofInterval: index))
            }
            return step
        }
    }

    /// The periods without any answer, in a trial that normally has answers in every step. They stand for the outages
    /// of a record that doesn't list them.
    static func emptySpans(in steps: [Step], of record: TrialRecord) -> [ClosedRange<Double>] {
        // A fault can empty most steps. Without one, that is a load with pauses.
        let isStruck = !record.faults.isEmpty || record.validity.refusals.contains(.serverLost)
        let served = steps.map { Double($0.served) }.filter { $0 > 0 || !isStruck }.sorted()
        guard !served.isEmpty, served[served.count / 2] >= usualAnswers else { return [] }
        var outages: [ClosedRange<Double>] = []
        for step in steps where step.served == 0 {
            if let last = outages.last, last.upperBound >= step.range.lowerBound - 1e-9 {
                outages[outages.count - 1] = last.lowerBound...step.range.upperBound
            } else {
                outages.append(step.range)
            }
        }
        return outages
    }

    /// The chart; nil without a timeline.
    static func chart(of record: TrialRecord, title: String, file: String? = nil, most: Int = 120) -> Chart? {
        let steps = steps(of: record, most: most)
        guard let end = steps.last?.range.upperBound else { return nil }
        func points(_ value: (Step) -> Double?) -> [Plot.Point] {
            steps.compactMap { step in
                value(step).map { Plot.Point(x: (step.range.lowerBound + step.range.upperBound) / 2, y: $0) }
            }
        }
        func percentile(_ percent: Double) -> [Plot.Point] {
            points { step in step.latency.value(atPercentile: percent).map { Double(max(1, $0)) } }
        }
        let served = points(\.perSecond)
        let latencies = [
            Plot.Line(name: "99th percentile", colour: 1, points: percentile(99)),
            Plot.Line(name: "median", colour: 0, points: percentile(50)),
        ]
        var panels = [
            Plot.Panel(
                title: "served a second", axis: .fromZero(of: served.map(\.y), text: HumanUnits.rate),
                lines: [Plot.Line(name: "", colour: 0, stroke: .area, points: served)], height: 90),
            Plot.Panel(
                title: "latency",
                axis: .powers(of: latencies.flatMap { $0.points.map(\.y) }, text: HumanUnits.duration),
                lines: latencies,
                height: 100),
        ]
        if steps.contains(where: { $0.errors > 0 }) {
            let errors = points { Double($0.errors) / max(1e-9, $0.range.upperBound - $0.range.lowerBound) }
            panels.append(
                Plot.Panel(
                    title: "errors a second", axis: .fromZero(of: errors.map(\.y), text: HumanUnits.rate),
                    lines: [Plot.Line(name: "", colour: 5, stroke: .area, points: errors)], height: 50))
        }
        var time = Axis.fromZero(of: [end]) { "\(MetricText.number(($0 * 100).rounded() / 100)) s" }
        time.scale = .linear(0...end)
        return Chart(
            title: ([title] + ResultRow(repetitions: [.whole(record)]).doubts).joined(separator: ", "),
            drawing: .plot(
                Plot(
                    x: time, panels: panels,
                    rules: record.faults.compactMap { fault in
                        fault.happenedAfterNanoseconds.map { Plot.Rule(value: Double($0) / 1e9, text: fault.label) }
                    }
                        + (record.disruptions?.leaders ?? []).map {
                            Plot.Rule(value: min(end, Double($0.afterNanoseconds) / 1e9), text: "\($0.leader) leads")
                        },
                    bands: bands(in: steps, of: record),
                    isOverTime: true
                )),
            file: file)
    }

    /// The times in which no side had service.
    static func bands(in steps: [Step], of record: TrialRecord) -> [Plot.Band] {
        guard let step = steps.first?.range.upperBound, let end = steps.last?.range.upperBound else { return [] }
        func band(_ range: ClosedRange<Double>, _ nanoseconds: Double, isLowerBound: Bool, kind: String? = nil)
            -> Plot.Band
        {
            Plot.Band(
                range: range.clamped(to: 0...end),
                text:
                    "no \(kind.map { "'\($0)'" } ?? "service") for \(isLowerBound ? "at least " : "")\(HumanUnits.duration(nanoseconds))"
            )
        }
        if record.plan.faults.isEmpty, record.disruptions != nil {
            return record.unplannedOutages.map { outage in
                let range = Double(outage.toNanoseconds - outage.nanoseconds) / 1e9...Double(outage.toNanoseconds) / 1e9
                return band(range, Double(outage.nanoseconds), isLowerBound: outage.end != .served)
            }
        }
        guard record.listsOutages else {
            return emptySpans(in: steps, of: record).map {
                band($0, nanoseconds(of: $0, step: step, record), isLowerBound: $0.upperBound == end)
            }
        }
        let least = max(OutageRecord.noteworthyNanoseconds, record.usualOutageNanoseconds)
        // As in the sentences, an outage begins no earlier than the first fault.
        let struck = record.availability.first { !$0.since.isEmpty }?.fromNanoseconds ?? 0
        return commonOutages(of: record).compactMap { outage in
            let (length, last) = (outage.nanoseconds(from: struck, to: .max), outage.toNanoseconds)
            guard length > (outage.hasFailures && outage.end == .window ? OutageRecord.noteworthyNanoseconds : least)
            else { return nil }
            return band(
                Double(last - length) / 1e9...Double(last) / 1e9, Double(length), isLowerBound: outage.end != .served,
                kind: outage.kind)
        }
    }

    /// Keeps the longest of outages that overlap, as those of several kinds of operation do.
    private static func apart(_ outages: [OutageRecord]) -> [OutageRecord] {
        var kept: [OutageRecord] = []
        for outage in outages.sorted(by: { $0.nanoseconds > $1.nanoseconds }) {
            let isCovered = kept.contains { $0.nanoseconds(from: outage.fromNanoseconds, to: outage.toNanoseconds) > 0 }
            if !isCovered { kept.append(outage) }
        }
        return kept.sorted { $0.fromNanoseconds < $1.fromNanoseconds }
    }

    /// The parts of outages that both sides have.
    private static func commonOutages(of record: TrialRecord) -> [OutageRecord] {
        let sides = record.sides.map { apart($0.flatMap { $0.outages ?? [] }.uniqued()) }
        guard sides.count > 1 else { return sides.first ?? [] }
        return sides[0].flatMap { one in
            sides[1].filter { $0.nanoseconds(from: one.fromNanoseconds, to: one.toNanoseconds) > 0 }.map { other in
                var common = one.toNanoseconds <= other.toNanoseconds ? one : other
                common.fromNanoseconds = max(one.fromNanoseconds, other.fromNanoseconds)
                return common
            }
        }
    }

    /// The length of an empty span, exact if the availability records have it.
    private static func nanoseconds(of outage: ClosedRange<Double>, step: Double, _ record: TrialRecord) -> Double {
        let middle = (outage.lowerBound + outage.upperBound) / 2 * 1e9
        let silences = record.availability.filter {
            Double($0.fromNanoseconds) <= middle && middle <= Double($0.toNanoseconds)
        }.map(\.longestSilenceNanoseconds)
        let length = (outage.upperBound - outage.lowerBound) * 1e9
        // The period's longest silence is this one only if it ends within the steps before and after it.
        let exact = silences.min().map { Double($0) }.flatMap {
            (length...length + 2 * step * 1e9).contains($0) ? $0 : nil
        }
        return exact ?? length
    }

    /// The chart's data.
    static func table(of record: TrialRecord, most: Int) -> Table {
        let steps = steps(of: record, most: most)
        return Table(
            ["#from", "#served", "#median", "#99th percentile", "#errors"],
            steps.map { step in
                func percentile(_ percent: Double) -> String {
                    step.latency.value(atPercentile: percent).map { HumanUnits.duration(Double($0)) } ?? "–"
                }
                return [
                    "\(MetricText.number((step.range.lowerBound * 1_000).rounded() / 1_000)) s",
                    HumanUnits.rate(step.perSecond), percentile(50), percentile(99), "\(step.errors)",
                ]
            }, isBehindChart: true)
    }
}

extension FaultRecord {
    /// The fault on a timeline, which has no room for a long command.
    var label: String { TimedFault.command(in: fault) != nil && fault.count > 36 ? fault.prefix(35) + "…" : fault }
}
