import Records

/// The report section on faults: availability on each side, observed consistency, and timelines.
enum FaultSection {
    /// The maximum number of timelines; the rest appear only in the trials' details.
    private static let mostTimelines = 12

    static func blocks(of records: [TrialRecord]) -> [Block] {
        // Coordinators that were killed at a point have a table of their own.
        let struck = records.filter { !$0.plan.faults.isEmpty && !$0.plan.hasCrashPoint }
        let schedules = struck.map(\.plan.faults).uniqued()
        let sections = schedules.map { schedule in
            let members = struck.filter { $0.plan.faults == schedule }
            let timelines = members.prefix(mostTimelines).compactMap { record in
                TrialTimeline.chart(
                    of: record, title: "\(record.plan.number). \(record.plan.overloadName)",
                    file: "\(ResultsFolder.curves)/timeline-\(record.plan.number).svg"
                ).map(Block.chart)
            }
            return Block.section(
                schedule.merged.map(\.words).joined(separator: ", then "),
                timelines + (members[0].plan.hasRepeatedFaults ? [] : [.table(table(members))]) + failures(members))
        }
        guard !sections.isEmpty else { return [] }
        return [
            .section(
                "Under faults",
                sections + [.section("How to read the shares", fold: .always, [.paragraph(explanation)])])
        ]
    }

    private static let explanation =
        "Served is the share of the users' time (closed loop) or of the operations (open loop) without a failure or an "
        + "unusually long wait, so it doesn't depend on whether clients wait or give up. A kind's share is the part of "
        + "its operations begun in the period that were answered. Silent is the longest time in which an operation "
        + "waited and no client on that side was served. "
        + "Earned is the strongest model that the history is proved to satisfy, whatever was promised: "
        + "linearizable, sequential, regular, session or eventual. A read is stale if a newer version was "
        + "acknowledged before it began; the final reads count too. Staleness is the number of such versions, and the time since the first."

    private static func table(_ records: [TrialRecord]) -> Table {
        let names = ["at first"] + (records.first?.plan.faults.map { "after \($0.text)" } ?? [])
        let periods = names.count
        let titles = ["system", "side"] + names + ["verdict", "earned", "stale reads"]
        var rows: [[String]] = []
        for record in records {
            for (side, own) in record.availability.filter({ $0.clients > 0 }).orderedGroups(by: \.side) {
                let promise = record.verdicts.map(\.property).joined(separator: ", ")
                rows.append(
                    [record.plan.overloadName, side] + cells(of: own, record)
                        + ["\(record.verdict.word) (\(promise))", earned(record), staleness(record)])
            }
        }
        // A narrow terminal keeps the periods after the first fault and after a partition longest. The trial's own row
        // has the verdict too.
        let afterFaults = names.indices.dropFirst().map { names[$0].hasPrefix("after partition") ? 1 : $0 }
        let priorities = [0, 0, periods + 2] + afterFaults + [periods + 1, periods + 3, periods + 4]
        return Table(
            columns: zip(titles, priorities).map { Table.Column(title: $0, priority: $1) },
            rows: rows.map { $0.map { Table.Cell(text: $0) } })
    }

    /// One side's cells: before the first fault, and after each planned fault.
    private static func cells(of periods: [AvailabilityRecord], _ record: TrialRecord) -> [String] {
        var left = periods.makeIterator()
        let first = left.next().map { cell($0, role: nil) } ?? ""
        return [first]
            + record.plan.faults.indices.map { place in
                let fault = place < record.faults.count ? record.faults[place] : nil
                // A fault that waits for a crash point begins a period even if the point is never reached.
                let period = fault?.failure == nil || fault?.wasReached == false ? left.next() : nil
                if let fault, fault.happenedAfterNanoseconds == nil { return "didn't happen" }
                let role = fault?.role.flatMap { record.plan.faults[place].text.contains($0) ? nil : $0 }
                return period.map { cell($0, role: role) } ?? ""
            }
    }

    /// - Parameter role: the role that the fault hit, if the column's title doesn't say it.
    private static func cell(_ period: AvailabilityRecord, role: String?) -> String {
        let kinds = period.kinds.compactMap { kind in kind.availability.map { "\(kind.kind) \(HumanUnits.percent($0))" }
        }
        var main = kinds.isEmpty ? "nothing tried" : kinds.joined(separator: ", ")
        var remarks: [String] = []
        if let share = period.timelyShare {
            if period.kinds.contains(where: { $0.answered < $0.attempted }) {
                remarks.append("answered in the end: \(main)")
            }
            main = "\(HumanUnits.percent(share)) served"
        } else if period.demand == nil, let share = period.servedShare, share < 1 {
            remarks.append("\(HumanUnits.percent(share)) of the time")
        }
        let outages = period.outages?.map { $0.nanoseconds(from: period.fromNanoseconds, to: period.toNanoseconds) }
        if let silence = (outages ?? [period.longestSilenceNanoseconds]).max(),
            silence > OutageRecord.noteworthyNanoseconds
        {
            remarks.append("silent \(HumanUnits.duration(Double(silence)))")
        }
        return (role.map { "\($0): " } ?? "") + main + (remarks.isEmpty ? "" : " (\(remarks.joined(separator: ", ")))")
    }

    /// The strongest consistency model that the history satisfies.
    static func earned(_ record: TrialRecord) -> String {
        guard let evidence = record.consistency else { return "" }
        guard let model = evidence.earned else { return "none" }
        // That model alone doesn't say that the writes ever arrived.
        if model == .eventual, record.verdict.isViolated { return "no invented values" }
        return evidence.isSettled ? model.rawValue : "\(model.rawValue) at least"
    }

    /// The share of stale reads and the maximum staleness.
    private static func staleness(_ record: TrialRecord) -> String {
        guard let report = record.consistency?.staleness, report.reads > 0 else { return "" }
        guard report.staleReads > 0 else { return "none" }
        return "\(HumanUnits.percent(report.staleShare)), up to \(HumanUnits.count(Int(report.versions.max))) version"
            + (report.versions.max == 1 ? "" : "s") + " or " + HumanUnits.duration(Double(report.nanoseconds.max))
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
