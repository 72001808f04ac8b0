import Harness
import Measurement
import Records

/// Summarises the impact of faults on clients.
enum FaultAnswers {
    /// The maximum number of systems described individually for one fault schedule.
    private static let mostSystems = 3

    /// The impact of one fault on one system.
    private struct Cost {
        var record: TrialRecord
        var silenceNanoseconds: UInt64
        /// The longest silence on the minority side of a partition, if there is one.
        var minorityNanoseconds: UInt64?
        var failed: UInt64
        /// Whether the silence lasted to the end of the window.
        var isUnended: Bool

        var silence: String { length(silenceNanoseconds) }

        func length(_ silence: UInt64) -> String {
            (isUnended ? "at least " : "") + HumanUnits.duration(Double(silence))
        }
    }

    /// Describes the impact of the first fault of each schedule.
    static func sentences(for trials: [TrialRecord]) -> [String] {
        let struck = trials.filter { trial in
            !trial.plan.faults.isEmpty && trial.plan.repetition == 1 && !trial.availability.isEmpty
                && CoordinatorCrash.point(of: trial) == nil
        }
        let schedules = struck.map(\.plan.faults).uniqued()
        return schedules.flatMap { schedule -> [String] in
            let costs = struck.filter { $0.plan.faults == schedule }.compactMap(cost)
            guard let fault = schedule.first, !costs.isEmpty else { return [] }
            if costs.count <= mostSystems { return costs.map { sentence($0, after: fault) } }
            return [summary(costs, after: fault)]
        }
    }

    private static func cost(_ record: TrialRecord) -> Cost? {
        guard let first = record.faults.first, first.failure == nil else { return nil }
        let starts = Set(record.availability.map(\.fromNanoseconds)).sorted()
        // The period that the fault began; the clock is read twice, so the two may differ a little.
        guard let start = starts.min(by: { distance($0, first) < distance($1, first) }), start > 0 else { return nil }
        let period = record.availability.filter { $0.fromNanoseconds == start }
        let minority = period.first { $0.side == "minority" }
        guard let main = period.first(where: { $0.side != "minority" }) ?? period.first else { return nil }
        // The next fault ends the period but not the outage: a server may wait for a while after its restart.
        let steps = TrialTimeline.steps(of: record, most: Timeline.largestIntervalCount)
        let windowEnd = steps.last?.range.upperBound ?? 0
        let end = min(windowEnd, Double(main.toNanoseconds) / 1e9)
        let outage = TrialTimeline.outages(in: steps, of: record).first {
            $0.lowerBound + Double(FaultSection.noteworthySilence) / 1e9 < end && end <= $0.upperBound
        }
        let length = outage.map { UInt64(($0.upperBound - $0.lowerBound) * 1e9) } ?? 0
        return Cost(
            record: record, silenceNanoseconds: max(main.longestSilenceNanoseconds, length),
            minorityNanoseconds: minority?.longestSilenceNanoseconds,
            failed: period.flatMap(\.kinds).reduce(0) { $0 &+ $1.refused &+ $1.indeterminate },
            isUnended: outage?.upperBound == windowEnd)
    }

    private static func distance(_ start: UInt64, _ fault: FaultRecord) -> UInt64 {
        max(start, fault.afterNanoseconds) - min(start, fault.afterNanoseconds)
    }

    private static func sentence(_ cost: Cost, after fault: TimedFault) -> String {
        func served(_ silence: UInt64) -> String {
            silence < FaultSection.noteworthySilence
                ? "was served throughout" : "wasn't served for \(cost.length(silence))"
        }
        var words: String
        if let minority = cost.minorityNanoseconds {
            words = "the side with most nodes \(served(cost.silenceNanoseconds)), the other \(served(minority))"
        } else if cost.silenceNanoseconds < FaultSection.noteworthySilence {
            words = "clients were served throughout"
        } else {
            words = "no client was served for \(cost.silence)"
        }
        if cost.failed > 0 {
            words += "; \(HumanUnits.count(cost.failed)) \(cost.failed == 1 ? "operation" : "operations") failed"
        }
        return "\(cost.record.plan.variant), after \(FaultWords.past(fault)): \(words)\(outcome(cost.record))."
    }

    private static func outcome(_ record: TrialRecord) -> String {
        let promise = record.verdicts.map(\.property).joined(separator: ", ")
        if record.verdict.isCorrect { return "; all answers stayed \(record.promise ?? promise)" }
        return record.verdict.isViolated ? "; a promise was broken" : ""
    }

    private static func summary(_ costs: [Cost], after fault: TimedFault) -> String {
        let sorted = costs.sorted { $0.silenceNanoseconds < $1.silenceNanoseconds }
        func words(_ cost: Cost) -> String {
            "\(cost.silence) with \(cost.record.plan.variant)"
        }
        let broken = costs.count { $0.record.verdict.isViolated }
        return "After \(FaultWords.past(fault)), the longest time without an answer was from \(words(sorted[0])) to "
            + "\(words(sorted[sorted.count - 1]))"
            + (costs.contains { $0.minorityNanoseconds != nil } ? ", on the side with most nodes" : "")
            + (broken == 0 ? "; no promise was broken." : "; \(broken) of \(costs.count) broke a promise.")
    }
}

/// Describes faults in prose.
enum FaultWords {
    /// Describes a fault in the past tense: `the leader was killed`.
    static func past(_ fault: TimedFault) -> String {
        let words = fault.text.split(separator: " ", maxSplits: 1).map(String.init)
        let rest = words.count > 1 ? words[1] : ""
        switch words.first {
        case "kill": return "\(subject(rest)) was killed"
        case "pause": return "\(subject(rest)) was paused"
        case "wipe": return "\(subject(rest)) lost its disk"
        case "partition": return "\(cutOff(rest)) cut off from the rest"
        default: return "'\(fault.text)'"
        }
    }

    private static func subject(_ text: String) -> String {
        let words = text.split(separator: " ", maxSplits: 1).map(String.init)
        guard let first = words.first else { return "a node" }
        return (first == "leader" ? "the leader" : "node \(first)") + (words.count > 1 ? " (\(words[1]))" : "")
    }

    private static func cutOff(_ text: String) -> String {
        let named = text.prefix { $0 != "|" }.split(separator: ",").map(String.init)
        let clients = named.count { $0.hasPrefix("c") }
        let nodes = named.filter { !$0.hasPrefix("c") }.map(subject)
        let users = clients == 0 ? [] : [clients == 1 ? "a client" : "\(clients) clients"]
        let all = nodes + users
        return all.joined(separator: " and ") + (all.count == 1 && clients < 2 ? " was" : " were")
    }
}
