import ProtocolKit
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
        let more = Sentence(text: "\(struck.count - most) more trials had such events.", tone: .doubt)
        return members(
            "At the start", records.flatMap { $0.disruptions?.absences ?? [] },
            ", so the figures are those of the other servers.")
            + told + (struck.count > most ? [more] : [])
            + records.filter { tellsPartialOutage(of: $0, isAlone: records.count == 1) }.compactMap(partialOutage)
            .prefix(most)
            + members("At the end", records.last?.disruptions?.losses ?? [], ".") + unnoticedDrill(in: records)
    }

    private static func members(_ topic: String, _ states: [String], _ ending: String) -> [Sentence] {
        states.isEmpty
            ? [] : [Sentence(topic: topic, text: Array(states.uniqued().prefix(most)).listed() + ending, tone: .doubt)]
    }

    /// The sentence on a fault's outage includes a partial one, unless the fault repeats.
    private static func tellsPartialOutage(of record: TrialRecord, isAlone: Bool) -> Bool {
        let isTold = FirstFault(record)?.outage != nil && record.plan.faults.contains { $0.origin == nil }
        return !isTold && (record.plan.subject.sharesServers || (isAlone && !record.faults.isEmpty))
    }

    private static func partialOutage(of record: TrialRecord) -> Sentence? {
        guard record.plan.search == nil, let outage = record.partialOutage else {
            return nil
        }
        let text = "Some operations \(outage.hasFailures ? "kept failing" : "got no answer") for \(length(of: outage))."
        return Sentence(topic: "Longer outage", text: text, tone: .doubt)
    }

    private static func unnoticedDrill(in records: [TrialRecord]) -> [Sentence] {
        let isUnnoticed = records.contains {
            $0.plan.hasOnlyCommands && $0.isUndisturbed && !$0.verdict.isViolated
                && $0.faults.allSatisfy { $0.failure == nil }
        }
        let text = "There was no error, long wait or change of leader. Check that your command struck the right server."
        return isUnnoticed ? [Sentence(topic: "No effect on clients", text: text, tone: .doubt)] : []
    }

    /// The length and the place of an outage.
    private static func length(of outage: OutageRecord) -> String {
        (outage.end == .served ? "" : "at least ") + HumanUnits.duration(Double(outage.nanoseconds))
            + ", from second \(HumanUnits.fixed(Double(outage.fromNanoseconds) / 1e9, 1))"
            + (outage.end == .window ? " to the end" : " on")
    }

    private static func outages(of record: TrialRecord) -> String? {
        let all = record.unplannedOutages
        guard let longest = all.max(by: { $0.nanoseconds < $1.nanoseconds }) else { return nil }
        let more = all.count == 1 ? "" : " That was the longest of \(all.count == 16 ? "at least " : "")\(all.count)."
        return "No service for \(length(of: longest)).\(more)"
    }

    private static func leaders(of record: TrialRecord) -> String? {
        guard let changes = record.disruptions?.leaders, !changes.isEmpty else { return nil }
        let named = changes.prefix(most).map {
            "\($0.leader) was leader from about second \(HumanUnits.fixed(Double($0.afterNanoseconds) / 1e9, 1))"
        }
        return
            "\(Array(named).listed())\(changes.count > most ? "; more changes followed" : "")."
    }

    private static func losses(of record: TrialRecord) -> String {
        let (failed, inDoubt) = (record.allOperations.errorCount, record.disruptions?.inDoubt ?? 0)
        guard failed > 0 else {
            return record.allOperations.servedShare < 1
                ? "No operation that began in the window failed." : "No operation failed."
        }
        let count = "\(HumanUnits.count(failed)) \(failed == 1 ? "operation" : "operations") failed"
        return count
            + (inDoubt == 0
                ? ", without any effect." : "; \(HumanUnits.count(inDoubt)) of those may have taken effect.")
    }
}
