import Measurement
import ProtocolKit
import Records

/// Summarises thread locks: the fastest for each thread count, the fairest, and the cost of fairness.
enum ThreadLockAnswers {
    /// The sentences; nothing if no two locks ran under the same load.
    static func sentences(for trials: [TrialRecord]) -> [String] {
        let rows = LockRow.all(of: trials)
        let loads: [[LockRow]] = rows.orderedGroups { $0.load }.map { $0.members }
        let names = LoadNames(loads.map { $0[0].load })
        let sentences = loads.flatMap { rows in
            let contests = Dictionary(grouping: rows, by: \.threads).sorted { $0.key < $1.key }.map {
                LockContest(threads: $0.key, rows: $0.value)
            }
            return (contests.compactMap(\.fastest) + price(of: contests)).map { names.place(of: rows[0].load) + $0 }
        }
        return sentences.isEmpty ? [] : sentences + crowding(rows)
    }

    /// Describes the cost of fairness at the highest thread count that fits the processors, and at the highest overall.
    private static func price(of contests: [LockContest]) -> [String] {
        let several = contests.filter { $0.threads > 1 }
        let fitting = several.last { contest in contest.rows[0].processors.map { contest.threads <= $0 } ?? false }
        let places = [fitting?.threads, several.last?.threads]
        return several.filter { places.contains($0.threads) }.compactMap(\.fairness)
    }

    /// A warning if threads had to share processors.
    private static func crowding(_ rows: [LockRow]) -> [String] {
        let crowded = rows.filter { row in row.processors.map { row.threads > $0 } ?? false }
        guard let processors = crowded.first?.processors else { return [] }
        let counts = Set(crowded.map(\.threads)).sorted().map { "\($0)" }
        return [
            "Warning: \(counts.listed()) threads are more than the \(processors) processors of this machine. These figures "
                + "show how well a lock tolerates preemption of its holder or the next waiter; they differ with more "
                + "processors."
        ]
    }
}

/// The repetitions of one lock under one load.
private struct LockRow {
    let name: String
    let threads: Int
    let load: LockLoad
    let processors: Int?
    /// Acquisitions per second in each repetition, in ascending order.
    let rates: [Double]
    /// The least-served thread's share relative to an equal share. This and `overtakes` are medians.
    let leastShare: Double?
    let overtakes: Double?

    /// Returns the rows of correct locks, in order of first appearance.
    ///
    /// A single thread can't demonstrate mutual exclusion, so any verdict but a violation is accepted for it.
    static func all(of trials: [TrialRecord]) -> [LockRow] {
        let locks = trials.filter { $0.plan.subject == .threads && $0.operations.contains(where: isOfLock) }
        return locks.orderedGroups { "\($0.plan.variant) \($0.plan.clients) \(LockLoad($0.plan))" }
            .compactMap { LockRow($0.members) }
    }

    private static func isOfLock(_ operation: OperationRecord) -> Bool { ["acquire", "read"].contains(operation.kind) }

    private init?(_ records: [TrialRecord]) {
        let plan = records[0].plan
        let isCorrect = records.allSatisfy { record in
            record.verdict.isCorrect || (plan.clients == 1 && !record.verdict.isViolated)
        }
        func numbers(_ name: String) -> [Double] {
            records.compactMap { Metric.named(name)?.number(in: .whole($0)) }.sorted()
        }
        rates = numbers("throughput_per_s").filter { $0 > 0 }
        guard isCorrect, !rates.isEmpty else { return nil }
        name = plan.variant
        threads = plan.clients
        load = LockLoad(plan)
        processors = records.lazy.compactMap(\.host?.processorCount).first
        leastShare = numbers("fairness_min_share").median
        overtakes = numbers("overtakes").median
    }

    var rate: Double { rates.median ?? 0 }
}

/// Locks under the same load, with the same number of threads.
private struct LockContest {
    let threads: Int
    let rows: [LockRow]

    /// The fastest first.
    private var ranking: [LockRow] { rows.sorted { $0.rate > $1.rate } }
    private var place: String { threads == 1 ? "With 1 thread" : "With \(threads) threads" }

    /// Names the fastest lock, and the evidence for it.
    var fastest: String? {
        guard rows.count > 1 else { return nil }
        let (best, second) = (ranking[0], ranking[1])
        let rate = HumanUnits.rate(best.rate)
        // The ranking may be due to chance if the ranges of the repetitions overlap.
        if best.rates.count >= 3, second.rates.count >= 3, best.rates[0] <= second.rates[second.rates.count - 1] {
            return "\(place) no difference is shown between the two fastest correct locks, \(best.name) (\(rate)) and "
                + "\(second.name) (\(HumanUnits.rate(second.rate)))."
        }
        let count = min(best.rates.count, second.rates.count)
        let basis =
            count >= 3
            ? "in each of \(count) repetitions" : count == 2 ? "in 2 measurements" : "in a single measurement"
        let ratio = best.rate / second.rate
        let lead = ratio < 2 ? "\(percent(ratio - 1)) more than" : "\(HumanUnits.fixed(ratio, 1)) times as much as"
        return "\(place) \(best.name) is the fastest correct lock: \(rate), \(lead) \(second.name), \(basis)."
    }

    /// Names the fairest lock, and its cost relative to the fastest.
    var fairness: String? {
        guard rows.count > 1, let (fairest, reason) = fairest else { return nil }
        let best = ranking[0]
        guard fairest.name != best.name, fairest.rate < best.rate else {
            return "\(place) the fairest lock is also the fastest: \(fairest.name), \(reason)."
        }
        let share = best.leastShare.map {
            ", whose least served thread got \(HumanUnits.fixed($0, 2)) of an equal share"
        }
        return
            "\(place) the fairest lock is \(fairest.name), \(reason). That costs \(percent(1 - fairest.rate / best.rate)) of "
            + "the throughput: \(HumanUnits.rate(fairest.rate)) against \(HumanUnits.rate(best.rate)) of \(best.name)"
            + "\(share ?? "")."
    }

    /// The fastest lock without overtakes, or else the lock with the largest minimum share.
    private var fairest: (LockRow, String)? {
        if let ordered = ranking.first(where: { $0.overtakes == 0 }) {
            return (ordered, "which served every request in the order of arrival")
        }
        guard let even = rows.max(by: { ($0.leastShare ?? 0) < ($1.leastShare ?? 0) }), let share = even.leastShare
        else {
            return nil
        }
        return (even, "whose least served thread got \(HumanUnits.fixed(share, 2)) of an equal share")
    }

    private func percent(_ share: Double) -> String { "\(HumanUnits.fixed(share * 100, share < 0.1 ? 1 : 0)) %" }
}

/// The workload of a lock trial, apart from the number of threads.
private struct LockLoad: Hashable, CustomStringConvertible {
    let group: String
    let settings: [String]

    init(_ plan: PlannedTrial) {
        let load = plan.workload
        group = plan.group
        settings = [
            plan.population.map { groups in groups.map { "\($0)" }.joined(separator: " + ") } ?? "\(load.mix)",
            "hold \(DurationText.write(load.holdNanoseconds))", "think \(plan.think)", "\(load.valueSize) bytes",
            "\(load.keyCount) locks", "\(load.keys)",
        ]
    }

    var description: String { "\(group) \(settings)" }
}

/// Names loads by the settings in which they differ.
private struct LoadNames {
    private let loads: [LockLoad]

    init(_ loads: [LockLoad]) { self.loads = loads }

    /// The opening of a sentence about a load; empty if there is only one load.
    func place(of load: LockLoad) -> String {
        guard loads.count > 1 else { return "" }
        let siblings = loads.filter { $0.group == load.group }
        let settings = load.settings.indices.filter { place in
            siblings.contains { $0.settings[place] != load.settings[place] }
        }.map { load.settings[$0] }
        let words = ([load.group] + settings).filter { !$0.isEmpty }
        return words.isEmpty ? "" : "\(words.joined(separator: ", ")): "
    }
}
