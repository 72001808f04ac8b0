import Records

/// The sentences on outages and changes of leader that no planned fault has caused.
enum Disruptions {
    /// The most trials, and the most events of one, that are told.
    private static let most = 3

    static func sentences(for records: [TrialRecord]) -> [Sentence] {
        let struck = records.filter {
            $0.plan.search == nil && (!$0.unplannedOutages.isEmpty || $0.disruptions?.leaders.isEmpty == false)
        }
        let told = struck.prefix(most).map { record in
            let trial = records.count > 1 ? " in trial \(record.plan.number) (\(record.plan.variant))" : ""
            let isOutage = !record.unplannedOutages.isEmpty
            return Sentence(
                topic: (isOutage ? "Unplanned outage" : "Change of leader") + trial,
                text: [outages(of: record), leaders(of: record), isOutage ? losses(of: record) : nil].compactMap(\.self)
                    .joined(separator: " "),
                tone: record.plan.faults.isEmpty ? .doubt : .plain)
        }
        let absences = records.flatMap { $0.disruptions?.absences ?? [] }.uniqued()
        let absent = "\(Array(absences.prefix(most)).listed()), so the figures are those of the other servers."
        return (absences.isEmpty ? [] : [Sentence(topic: "At the start", text: absent, tone: .doubt)]) + told
            + (struck.count > most
                ? [Sentence(text: "\(struck.count - most) more trials had such events.", tone: .doubt)] : [])
    }

    private static func moment(_ nanoseconds: UInt64) -> String {
        "\(HumanUnits.fixed(Double(nanoseconds) / 1e9, 1)) s"
    }

    private static func outages(of record: TrialRecord) -> String? {
        let all = record.unplannedOutages
        guard let longest = all.max(by: { $0.nanoseconds < $1.nanoseconds }) else { return nil }
        let length = (longest.end == .served ? "" : "at least ") + HumanUnits.duration(Double(longest.nanoseconds))
        let more = all.count == 1 ? "" : " That was the longest of \(all.count == 16 ? "at least " : "")\(all.count)."
        return
            "No service for \(length), from \(moment(longest.fromNanoseconds))\(longest.end == .window ? " to the end" : "").\(more)"
    }

    private static func leaders(of record: TrialRecord) -> String? {
        guard let changes = record.disruptions?.leaders, !changes.isEmpty else { return nil }
        let named = changes.prefix(most).map { "\($0.leader) by \(moment($0.afterNanoseconds))" }
        return
            "The lead went to \((named + (changes.count > most ? ["to \(changes.count - most) more"] : [])).listed())."
    }

    private static func losses(of record: TrialRecord) -> String {
        let (failed, inDoubt) = (record.allOperations.errorCount, record.disruptions?.inDoubt ?? 0)
        guard failed > 0 else { return "No operation failed." }
        let count = "\(HumanUnits.count(failed)) \(failed == 1 ? "operation" : "operations") failed"
        return count
            + (inDoubt == 0
                ? ", without any effect." : "; \(HumanUnits.count(inDoubt)) of those may have taken effect.")
    }
}
