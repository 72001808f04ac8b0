import Harness
import Records

/// The report section on faults: availability on each side, observed consistency, and timelines.
enum FaultSection {
    /// The maximum number of timelines; the rest appear only in the trials' details.
    private static let mostTimelines = 12

    static func blocks(of records: [TrialRecord]) -> [Block] {
        // Coordinators that were killed at a point have a table of their own.
        let struck = records.filter { !$0.plan.faults.isEmpty && CoordinatorCrash.point(of: $0) == nil }
        let schedules = struck.map(\.plan.faults).uniqued()
        let sections = schedules.map { schedule in
            let members = struck.filter { $0.plan.faults == schedule }
            let timelines = members.prefix(mostTimelines).compactMap { record in
                TrialTimeline.chart(
                    of: record, title: "\(record.plan.number). \(record.plan.variant)",
                    file: "\(ResultsFolder.curves)/timeline-\(record.plan.number).svg"
                ).map(Block.chart)
            }
            return Block.section(
                schedule.map(\.words).joined(separator: ", then "),
                timelines + [.table(table(members))] + failures(members))
        }
        guard !sections.isEmpty else { return [] }
        return [
            .section(
                "Under faults",
                sections + [.section("How to read the shares", fold: .always, [.paragraph(explanation)])])
        ]
    }

    private static let explanation =
        "Each share is the part of the operations begun in the period that were answered. In parentheses are the "
        + "share of 20 ms slots in which a client on that side got an answer, and the longest time without one. "
        + "Earned is the strongest model that the history is proved to satisfy, whatever was promised: "
        + "linearizable, sequential, regular, session or eventual. A read is stale if a newer version was "
        + "acknowledged before it began. Staleness is the number of such versions, and the time since the first."

    private static func table(_ records: [TrialRecord]) -> Table {
        let periods = records.map { Set($0.availability.map(\.fromNanoseconds)).count }.max() ?? 0
        let names = ["at first"] + (records.first?.plan.faults.map { "after \($0.text)" } ?? [])
        let titles = ["system", "side"] + names.prefix(periods) + ["verdict", "earned", "stale reads"]
        var rows: [[String]] = []
        for record in records {
            for (side, own) in record.availability.orderedGroups(by: { $0.side }) {
                let promise = record.verdicts.map(\.property).joined(separator: ", ")
                rows.append(
                    [record.plan.variant, side] + (0..<periods).map { $0 < own.count ? cell(own[$0]) : "" }
                        + ["\(record.verdict.word) (\(promise))", earned(record), staleness(record)])
            }
        }
        // A narrow terminal keeps the period after the first fault longest. The trial's own row has the verdict too.
        let priorities =
            [0, 0] + (0..<periods).map { $0 == 0 ? periods + 2 : $0 } + [periods + 1, periods + 3, periods + 4]
        return Table(
            columns: zip(titles, priorities).map { Table.Column(title: $0, priority: $1) },
            rows: rows.map { $0.map { Table.Cell(text: $0) } })
    }

    private static func cell(_ period: AvailabilityRecord) -> String {
        let kinds = period.kinds.compactMap { kind in kind.availability.map { "\(kind.kind) \(percent($0))" } }
        var remarks: [String] = []
        if let share = period.servedShare, share < 1 { remarks.append("\(percent(share)) of the time") }
        let silence = period.longestSilenceNanoseconds
        if silence > noteworthySilence { remarks.append("silent \(HumanUnits.duration(Double(silence)))") }
        let tried = kinds.isEmpty ? "nothing tried" : kinds.joined(separator: ", ")
        return remarks.isEmpty ? tried : "\(tried) (\(remarks.joined(separator: ", ")))"
    }

    /// The strongest consistency model that the history satisfies.
    private static func earned(_ record: TrialRecord) -> String {
        guard let evidence = record.consistency else { return "" }
        guard let model = evidence.earned else { return "none" }
        return evidence.isSettled ? model.rawValue : "\(model.rawValue) at least"
    }

    /// The share of stale reads and the maximum staleness.
    private static func staleness(_ record: TrialRecord) -> String {
        guard let report = record.consistency?.staleness, report.reads > 0 else { return "" }
        guard report.staleReads > 0 else { return "none" }
        return "\(percent(report.staleShare)), up to \(HumanUnits.count(Int(report.versions.max))) version"
            + (report.versions.max == 1 ? "" : "s") + " or " + HumanUnits.duration(Double(report.nanoseconds.max))
    }

    /// The shortest silence worth reporting; shorter ones occur under any load.
    static let noteworthySilence: UInt64 = 50_000_000

    private static func percent(_ share: Double) -> String {
        if share == 0 || share == 1 { return "\(Int(share * 100)) %" }
        if share < 0.000_05 { return "< 0.01 %" }
        if share > 0.999_95 { return "> 99.99 %" }
        // Don't let rounding produce 0 % or 100 %.
        return "\(HumanUnits.fixed(share * 100, share > 0.99 || share < 0.01 ? 2 : 0)) %"
    }

    private static func failures(_ records: [TrialRecord]) -> [Block] {
        let failed = records.flatMap { record in
            record.faults.compactMap { fault in
                fault.failure.map {
                    Sentence(text: "\(record.plan.number). \(record.plan.variant): \(fault.fault): \($0)", tone: .doubt)
                }
            }
        }
        return failed.isEmpty ? [] : [.sentences(failed)]
    }
}
