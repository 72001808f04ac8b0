import Analysis
import ProtocolKit
import Records

/// The report's sections on retries, on repeated faults and on snapshots. Each appears only for trials that ask for it.
enum RecoverySection {
    static func blocks(of records: [TrialRecord]) -> [Block] {
        retries(records) + repeated(records) + snapshots(records)
    }

    /// The summary's sentences on retries, on lost leaders and on paused holders.
    static func sentences(for records: [TrialRecord]) -> [Sentence] {
        recoveries(records) + events(in: records)
    }

    /// The sentences on events that no figure of a summary shows.
    static func events(in records: [TrialRecord]) -> [Sentence] {
        Disruptions.sentences(for: records) + lostLeaders(records) + overlaps(records)
    }

    /// The most trials that a sentence names.
    private static let mostNamed = 8

    private static func recoveries(_ records: [TrialRecord]) -> [Sentence] {
        let known = records.filter { $0.plan.retryText != nil }.compactMap { record in
            record.recovery.map { (plan: record.plan, time: $0) }
        }.sorted { ($0.time.isUnended ? 1 : 0, $0.time.nanoseconds) < ($1.time.isUnended ? 1 : 0, $1.time.nanoseconds) }
        guard (1...mostNamed).contains(known.count) else { return [] }
        let clauses = known.map { plan, time in
            "\(time.isUnended ? "not in" : "after") \(HumanUnits.duration(Double(time.nanoseconds))) with \(plan.overloadName)"
        }
        return [Sentence(topic: "Retries", text: "Goodput came back \(clauses.joined(separator: "; ")).")]
    }

    /// A leader that is killed or cut off is expected to be lost, so those trials are left out.
    private static func lostLeaders(_ records: [TrialRecord]) -> [Sentence] {
        let lost = records.filter { record in
            record.leaderLosses ?? 0 > 0
                && !record.plan.faults.contains { $0.form?.killedNode != nil || $0.form?.isPartition == true }
        }
        guard !lost.isEmpty else { return [] }
        let clauses = lost.prefix(mostNamed).map { record in
            // Real systems tell only their terms, which failed campaigns raise too.
            let count = record.leaderLosses ?? 0
            let words =
                record.extra("leader_step_downs") == nil && count > 1 ? "at least once (\(count) terms)" : times(count)
            return "\(words) in trial \(record.plan.number) (\(record.plan.variant))"
        }
        let more = lost.count > mostNamed ? ["in \(lost.count - mostNamed) more trials"] : []
        return [Sentence(topic: "Elections", text: "The leader was lost \((clauses + more).listed()).")]
    }

    private static func overlaps(_ records: [TrialRecord]) -> [Sentence] {
        guard LockSafetyTable(records) == nil else { return [] }
        let clauses = records.filter { !$0.plan.faults.isEmpty }.compactMap { record -> String? in
            guard let count = record.extra("lock_overlaps"), count >= 1, !record.verdict.isViolated else { return nil }
            let lease = HumanUnits.duration(Double(record.plan.workload.leaseNanoseconds))
            let name = record.plan.variant + (record.plan.isUsersOwn ? ", with a lease of \(lease)" : "")
            return "\(times(Int(min(count, 1e15)))) in trial \(record.plan.number) (\(name))"
        }
        guard !clauses.isEmpty else { return [] }
        let text =
            "A lock had two holders \(Array(clauses.prefix(mostNamed)).listed()). Its promise allows that once the first "
            + "holder's lease or connection has ended. Only fencing tokens protect your data then."
        return [Sentence(topic: "Locks", text: text)]
    }

    /// `once`, or `3 times`.
    static func times(_ count: Int) -> String { count == 1 ? "once" : "\(HumanUnits.count(count)) times" }

    private static func section(
        _ title: String, _ caption: String, _ titles: [String], _ records: [TrialRecord],
        expendable: [String] = [], _ cells: (TrialRecord) -> [String]
    ) -> [Block] {
        guard !records.isEmpty else { return [] }
        let rows = records.map { ["\($0.plan.number)", $0.plan.variant] + cells($0) }
        var table = Table(caption: caption, ["#trial", "system"] + titles, rows)
        for place in table.columns.indices {
            table.columns[place].priority = expendable.firstIndex(of: table.columns[place].title).map { $0 + 1 } ?? 0
        }
        return [.section(title, [.table(table)])]
    }

    private static func cell(_ name: String, _ record: TrialRecord) -> String {
        Metric.named(name).flatMap { metric in metric.number(in: .whole(record)).map { HumanUnits.text($0, of: metric) }
        } ?? "–"
    }

    private static func retries(_ records: [TrialRecord]) -> [Block] {
        section(
            "Retries and overload",
            "Goodput is the throughput of operations that were answered in time. Recovery is the time from the last fault "
                + "until a second with 90 % of the goodput before the first. Attempts are counted for each operation that was sent, "
                + "and for each that succeeded; failures raise the second figure even without retries.",
            ["retry", "capacity", "#goodput", "#in the last tenth", "#attempts", "#a success", "#recovery"],
            records.filter { $0.plan.retry != nil || $0.plan.capacity != nil },
            expendable: ["system", "in the last tenth", "a success"]
        ) { record in
            [record.plan.retry?.description ?? "none", record.plan.capacity?.description ?? "–"]
                + ["throughput", "final_throughput_per_s"].map { cell($0, record) }
                + [
                    attempts(in: record), cell("attempts_per_success", record),
                    record.recovery.map {
                        $0.isUnended ? "not in \(HumanUnits.duration(Double($0.nanoseconds)))" : $0.words
                    } ?? "–",
                ]
        }
    }

    private static func attempts(in record: TrialRecord) -> String {
        let sent = Double(record.arrivals.offered) - Double(record.arrivals.dropped)
        return sent > 0 ? HumanUnits.number(1 + Double(record.furtherAttempts ?? 0) / sent) : "–"
    }

    private static func repeated(_ records: [TrialRecord]) -> [Block] {
        section(
            "Repeated faults",
            "The longest time without service after each occurrence, and the median times of the restarts.",
            ["#times", "#shortest", "#median", "#longest", "#elections", "#restart", "#catch-up"],
            records.filter(\.plan.hasRepeatedFaults)
        ) { record in
            let sorted = record.outages.sorted { $0.nanoseconds < $1.nanoseconds }
            return ["\(sorted.count)"] + [sorted.first, record.medianOutage, sorted.last].map { $0?.words ?? "–" }
                + [cell("elections", record), cell("restart_ns", record), catchUp(of: record)]
        }
    }

    /// The median time to catch up, and how many of the restarted nodes did if not all.
    static func catchUp(of record: TrialRecord) -> String {
        let restarts = record.restartTimes.count
        let caughtUp = record.faults.count { $0.catchUpNanoseconds != nil }
        return cell("catch_up_ns", record)
            + (caughtUp > 0 && caughtUp < restarts ? " (\(caughtUp) of \(restarts))" : "")
    }

    private static func snapshots(_ records: [TrialRecord]) -> [Block] {
        section(
            "Snapshots",
            "The stall is the longest latency in the intervals of 100 ms in which a node wrote a snapshot, or its backlog drained.",
            ["#snapshots", "#size", "#time", "#stall", "#p99 during", "#p99 between", "#written per byte"],
            records.filter { record in
                record.extra("snapshots") != nil
                    && (record.plan.diskBytesPerSecond != nil || record.plan.variant.contains("snapshot-bytes="))
            }
        ) { record in
            [
                "snapshots", "snapshot_bytes", "snapshot_ns", "snapshot_stall_ns", "snapshot_p99_ns",
                "between_snapshots_p99_ns", "write_amplification",
            ]
            .map { cell($0, record) }
        }
    }
}

extension PlannedTrial {
    /// The system, with its policy and its capacity in a trial about retries or overload.
    package var overloadName: String {
        guard let retryText else { return variant }
        return "\(variant) (retry \(retryText)\(capacity.map { ", capacity \($0)" } ?? ""))"
    }

    var hasRepeatedFaults: Bool { faults.contains { $0.origin != nil } }
}
