import Harness
import LoadGeneration
import Records
import Reporting

/// Formats a run's progress as a single line.
enum LiveText {
    /// A part of a line; the ones of the highest rank are left out first.
    private struct Part {
        var text: String
        var rank: Int
    }

    /// The position of a trial in the plan: `[3/12]`, or `[7]` in a search.
    private static func place(_ moment: LiveMoment) -> String {
        "[\(moment.trial.number)" + (moment.trials.map { "/\($0)" } ?? "") + "]"
    }

    /// Describes the trial. A search and a trial about retries name what sets them apart, because the line's end is cut.
    private static func subject(_ trial: PlannedTrial) -> String {
        if trial.search == nil, trial.retryText != nil {
            return "\(trial.overloadName), \(trial.loadText)" + (trial.runsInSimulator ? ", simulated" : "")
        }
        guard trial.search != nil, let rate = trial.offeredPerSecond else { return trial.line }
        return "\(trial.variant) at \(HumanUnits.rate(rate))"
    }

    /// Formats a running trial in at most `width` columns.
    static func line(of moment: LiveMoment, width: Int) -> String {
        let window = moment.trial.windowNanoseconds
        // Further losses of power follow the window, and their number isn't known. A lease may have to run out.
        let strikesOwnSystem = moment.trial.isFromFile && !moment.trial.faults.isEmpty
        let testsRecovery =
            moment.trial.losesPower || moment.trial.stakesLocks || moment.trial.testsRealRecovery || strikesOwnSystem
        let isOpenEnded = moment.progress?.stage == .judging && testsRecovery
        var parts: [Part] = []
        if let progress = moment.progress {
            if progress.stage == .measuring, progress.elapsedNanoseconds > window {
                parts.append(Part(text: "\(seconds(progress.elapsedNanoseconds)) s, until it is precise", rank: 4))
            } else if progress.stage == .measuring {
                parts.append(Part(text: bar(progress.elapsedNanoseconds, of: window), rank: 4))
                parts.append(
                    Part(text: "\(seconds(progress.elapsedNanoseconds))/\(seconds(window)) s", rank: 4))
            } else {
                let test = moment.trial.family == .locks ? "testing recovery and leases" : "testing recovery"
                let stage = isOpenEnded ? progress.task ?? test : progress.stage.rawValue
                let time = moment.elapsedNanoseconds / 1_000_000_000
                parts.append(Part(text: "\(stage), \(time) s so far", rank: isOpenEnded ? 0 : 2))
            }
            // The load's figures no longer change.
            if !isOpenEnded { parts += figures(progress) }
        } else {
            parts.append(Part(text: "\(seconds(moment.elapsedNanoseconds)) s", rank: 3))
        }
        if moment.rivals > 0 { parts.append(Part(text: "in turns with \(moment.rivals) more", rank: 2)) }
        if let left = moment.leftNanoseconds, !isOpenEnded, left > 0 || !moment.isOverdue {
            let time = Quantity.describe(nanoseconds: rounded(left))
            parts.append(Part(text: "\(moment.isOverdue || strikesOwnSystem ? "at least " : "")\(time) left", rank: 1))
        }
        return fitted(place(moment), subject(moment.trial), parts, width: width)
    }

    private static func figures(_ progress: TrialProgress) -> [Part] {
        var parts: [Part] = []
        if let rate = progress.perSecond { parts.append(Part(text: HumanUnits.rate(rate), rank: 0)) }
        if let p50 = progress.p50Nanoseconds {
            parts.append(Part(text: "p50 \(HumanUnits.duration(Double(p50)))", rank: 6))
        }
        if let p99 = progress.p99Nanoseconds {
            parts.append(Part(text: "p99 \(HumanUnits.duration(Double(p99)))", rank: 3))
        }
        if progress.errors > 0 {
            parts.append(Part(text: errors(progress.errors), rank: 0))
        }
        if let fault = progress.fault { parts.append(Part(text: "after '\(fault)'", rank: 2)) }
        return parts
    }

    private static func errors(_ count: UInt64) -> String {
        count == 1 ? "1 error" : "\(HumanUnits.count(count)) errors"
    }

    /// Formats a finished trial as one line.
    static func line(of moment: LiveMoment, _ record: TrialRecord, width: Int) -> String {
        let row = MetricRow.whole(record)
        var parts: [Part] = []
        func add(_ name: String, _ prefix: String, _ rank: Int) {
            guard let metric = Metric.named(name), let number = metric.number(in: row) else { return }
            let sign = metric.isLowerBound(in: row) ? "≥ " : ""
            parts.append(Part(text: prefix + sign + HumanUnits.text(number, of: metric), rank: rank))
        }
        add("throughput_per_s", "", 1)
        add("latency_p50_ns", "p50 ", 3)
        if case .tooFew = row.operation.interval(ofQuantile: 0.99) {} else { add("latency_p99_ns", "p99 ", 2) }
        if record.allOperations.errorCount > 0 {
            parts.append(Part(text: errors(record.allOperations.errorCount), rank: 1))
        }
        if let search = record.plan.search {
            let isMet = search.objective.judge(record).allSatisfy(\.hasPassed)
            parts.append(Part(text: isMet ? "met" : "not met", rank: 0))
        } else {
            parts.append(Part(text: record.verdict.word, rank: 0))
            if !record.doubts.isEmpty { parts.append(Part(text: "not valid", rank: 0)) }
        }
        return fitted(place(moment), subject(record.plan), parts, width: width)
    }

    /// Drops parts and truncates the subject until the line fits.
    private static func fitted(_ place: String, _ subject: String, _ parts: [Part], width: Int) -> String {
        var parts = parts
        func rest() -> String { parts.map(\.text).joined(separator: "  ") }
        // The system with its options stays whole, unless the mandatory parts need the room.
        let least = min(subject.count, subject.prefix { $0 != "," }.count + 2)
        while place.count + 1 + least + 2 + rest().count > width,
            let last = parts.indices.filter({ parts[$0].rank > 0 }).max(by: { parts[$0].rank < parts[$1].rank })
        {
            parts.remove(at: last)
        }
        let room = max(min(subject.count, 5), width - place.count - 1 - 2 - rest().count)
        let shown = subject.count <= room ? subject : subject.prefix(room - 1) + "…"
        return "\(place) \(shown)  \(rest())"
    }

    private static func bar(_ part: UInt64, of whole: UInt64) -> String {
        let cells = 12
        let full = min(cells, Int(Double(part) / Double(max(1, whole)) * Double(cells)))
        return String(repeating: "█", count: full) + String(repeating: "░", count: cells - full)
    }

    private static func seconds(_ nanoseconds: UInt64) -> String {
        let tenths = (nanoseconds + 50_000_000) / 100_000_000
        return tenths % 10 == 0 ? "\(tenths / 10)" : "\(tenths / 10).\(tenths % 10)"
    }

    /// Rounds an estimate to whole seconds.
    private static func rounded(_ nanoseconds: UInt64) -> UInt64 {
        let second: UInt64 = 1_000_000_000
        return max(second, (nanoseconds + second / 2) / second * second)
    }
}
