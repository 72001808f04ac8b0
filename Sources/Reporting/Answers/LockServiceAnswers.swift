import Measurement
import ProtocolKit
import Records

/// Summarises lock services: grant rates, uncontended latency, and writes after a lease expired.
enum LockServiceAnswers {
    /// Returns the sentences that the trials have data for.
    static func sentences(for trials: [TrialRecord]) -> [String] {
        let calm = trials.filter { $0.plan.faults.isEmpty }
        let contests = ClusterLockContest.all(of: calm, isOnAnyNodes: true)
        let hardest = contests.max { $0.clients < $1.clients }
        return contests.compactMap(\.mostTaken)
            + [hardest?.fastestHandOver, loneClient(calm), outlivedLeases(trials)].compactMap(\.self)
    }

    /// The costs of a grant under the load with the most clients.
    static func overview(_ trials: [TrialRecord]) -> [Block] {
        let contests = ClusterLockContest.all(of: trials.filter { $0.plan.faults.isEmpty }, isOnAnyNodes: true)
        guard let table = contests.max(by: { $0.clients < $1.clients })?.costsOfGrant else { return [] }
        return [.section("What a grant costs", [.table(table)])]
    }

    /// Describes the time that an uncontended client takes to acquire and release a lock.
    private static func loneClient(_ trials: [TrialRecord]) -> String? {
        func median(_ record: TrialRecord, _ kind: String) -> Double? {
            record.operations.first { $0.kind == kind }?.latency.value(atPercentile: 50).map { Double($0) }
        }
        // Compare all systems at the strongest durability that was measured.
        let alone = trials.filter { $0.plan.clients == 1 && $0.plan.inFlight == 1 && !$0.verdict.isViolated }
        let measured = Set(alone.map(\.plan.durability))
        guard let durability = Durability.allCases.last(where: measured.contains) else { return nil }
        var pairs: [String: [Double]] = [:]
        for trial in alone where trial.plan.durability == durability {
            guard let acquire = median(trial, "acquire"), let release = median(trial, "release") else { continue }
            pairs[trial.plan.variant, default: []].append(acquire + release)
        }
        let sorted = pairs.compactMap { name, times in times.sorted().median.map { (name: name, time: $0) } }
            .sorted { ($0.time, $0.name) < ($1.time, $1.name) }
        guard sorted.count > 1 else { return nil }
        let list = sorted.map { "\(HumanUnits.duration($0.time)) with \($0.name)" }
        return "An uncontended client acquires and releases a lock in \(list.listed()) (medians, \(durability))."
    }

    /// Describes how the fenced resource handled writes from users whose lease had expired.
    private static func outlivedLeases(_ trials: [TrialRecord]) -> String? {
        let late = trials.filter { ($0.extra("lock_overlaps") ?? 0) > 0 }
        guard !late.isEmpty else { return nil }
        func sum(_ name: String) -> Int { Int(late.compactMap { $0.extra(name) }.reduce(0, +)) }
        let overlaps = HumanUnits.count(sum("lock_overlaps"))
        let users =
            "Users that outlived their lease overlapped with the next holder \(overlaps) times, which no lock can "
            + "prevent."
        let (refused, accepted) = (sum("stale_writes_refused"), sum("stale_writes_accepted"))
        guard refused + accepted > 0 else { return users }
        return users
            + (accepted == 0
                ? " Fencing tokens protected the data: all \(HumanUnits.count(refused)) stale writes were refused."
                : " \(HumanUnits.count(accepted)) of \(HumanUnits.count(refused + accepted)) stale writes were accepted.")
    }
}
