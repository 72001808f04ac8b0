import Records
import Verification

/// The safety of several locks under several failures, as one table. Each group of a scenario is a failure.
struct LockSafetyTable {
    /// The result of a trial, from the best to the worst.
    private enum Outcome: Comparable {
        case one, fenced, unknown, exposed, broken

        init(_ record: TrialRecord) {
            func verdict(_ property: String) -> Verdict? { record.verdicts.first { $0.property == property }?.verdict }
            let isFenced = verdict("fencing")?.isCorrect == true
            if verdict("mutual-exclusion")?.isViolated == true || verdict("fencing")?.isViolated == true {
                self = .broken
            } else if record.extra("lock_overlaps") ?? 0 > 0 {
                self = isFenced ? .fenced : verdict("fencing") == nil ? .exposed : .unknown
            } else {
                self = LockSafetyTable.gap(in: record) == nil ? .one : .unknown
            }
        }

        var cell: Table.Cell {
            switch self {
            case .one: Table.Cell(text: "one", tone: .good)
            case .fenced: Table.Cell(text: "fenced", tone: .good)
            case .unknown: Table.Cell(text: "unknown", tone: .doubt)
            case .exposed: Table.Cell(text: "TWO", tone: .bad)
            case .broken: Table.Cell(text: "BROKEN", tone: .bad)
            }
        }

        var meaning: String {
            switch self {
            case .one: "one holder at a time"
            case .fenced: "two holders, but their fencing tokens can protect the data"
            case .unknown: "the trial didn't put the lock to the test"
            case .exposed: "two holders after a lease or connection had ended, and no token"
            case .broken: "a broken promise: two holders within their leases, or a bad token"
            }
        }
    }

    /// Why a trial without two holders shows nothing; nil if it has put the lock to the test.
    private static func gap(in record: TrialRecord) -> String? {
        guard !record.isInterrupted, record.faults.allSatisfy({ $0.failure == nil }) else {
            return "the failure didn't happen"
        }
        guard record.verdicts.contains(where: { $0.property == "mutual-exclusion" && $0.verdict.isCorrect }) else {
            return "no waiting client got the lock before the trial ended"
        }
        let (plan, hold) = (record.plan, record.plan.longestHoldNanoseconds)
        guard plan.isClosedLoop, plan.workload.keyCount == 1,
            (0..<plan.clients).allSatisfy({ plan.think(ofClient: $0).meanNanoseconds <= hold / 2 })
        else { return "the lock may have been free during the failure" }
        let loss = plan.faults.last { $0.form?.killedNode != nil }
        let length = (plan.faults.last?.afterNanoseconds ?? 0) &- ((loss ?? plan.faults.first)?.afterNanoseconds ?? 0)
        guard loss == nil else { return hold > length &+ 1_000_000_000 ? nil : "no hold outlasted the restart" }
        return length > plan.workload.leaseNanoseconds ? nil : "the failure was shorter than the lease"
    }

    private let records: [TrialRecord]

    /// Nil unless all trials are of locks under faults, in several groups, and ask for the number of holders.
    init?(_ records: [TrialRecord]) {
        guard records.allSatisfy(Self.takes),
            Set(records.map(\.plan.group)).count > 1
        else { return nil }
        self.records = records
    }

    private var failures: [String] { records.map(\.plan.group).uniqued() }

    /// The locks, the safest first. A label has the options only if they tell two locks apart.
    private var locks: [(label: String, records: [TrialRecord])] {
        let all = records.orderedGroups(by: \.plan.variant).map(\.members)
        let labelled = all.map { own in
            let isAlone = all.count { $0[0].plan.systemName == own[0].plan.systemName } == 1
            return (label: isAlone ? own[0].plan.systemName : own[0].plan.variant, records: own)
        }
        return labelled.orderedGroups { $0.records.map(Outcome.init).max() ?? .unknown }.sorted { $0.key < $1.key }
            .flatMap(\.members)
    }

    /// The longest wait for a grant. One that timed out shows only as an outage.
    private static func wait(in record: TrialRecord) -> Outage? {
        let granted = record.extra("longest_wait_ns").map {
            Outage(nanoseconds: UInt64(min(max($0, 0), 1e18)), isUnended: false)
        }
        return [granted, record.longestOutage].compactMap(\.self).max { $0.nanoseconds < $1.nanoseconds }
    }

    var blocks: [Block] {
        let rows = locks.map { label, own in
            let cells = failures.map { failure in
                own.filter { $0.plan.group == failure }.map(Outcome.init).max()?.cell ?? Table.Cell(text: "–")
            }
            let wait = own.compactMap(Self.wait).max { $0.nanoseconds < $1.nanoseconds }
            return [Table.Cell(text: label)] + cells + [Table.Cell(text: wait?.words ?? "–")]
        }
        let table = Table(
            caption: "How many clients held the lock at the same time?",
            columns: (["lock"] + failures).map { Table.Column(title: $0) } + [
                Table.Column(title: "longest wait", isNumber: true)
            ],
            rows: rows)
        let legend =
            Set(records.map(Outcome.init)).sorted().map { "\($0.cell.text): \($0.meaning)" }
            + (rows.contains { $0.dropLast().contains { $0.text == "–" } } ? ["–: not tried"] : [])
        return [.table(table), .notes(legend), .sentences(conclusions + remarks)]
    }

    /// Says why a cell is unknown, and where a failure wasn't the one that its column names.
    private var remarks: [Sentence] {
        locks.flatMap { label, own in
            own.compactMap { record -> Sentence? in
                let topic = "\(label), \(record.plan.group)"
                if Outcome(record) == .unknown {
                    return Sentence(
                        topic: topic,
                        text: "\(Self.gap(in: record)?.capitalisedSentence ?? "Its tokens couldn't be judged").",
                        tone: .doubt)
                }
                let struck = Set(record.faults.compactMap { $0.form?.killedNode })
                if struck.count > 1 {
                    return Sentence(
                        topic: topic, text: "That took failures of \(struck.count) of its \(record.plan.nodes) servers."
                    )
                }
                return record.incidents?.contains { $0.end != nil } == true
                    ? Sentence(topic: topic, text: "The server refused to start again.") : nil
            }
        }
    }

    private var conclusions: [Sentence] {
        func names(_ isMeant: (Outcome) -> Bool) -> [String] {
            locks.filter { isMeant($0.records.map(Outcome.init).max() ?? .unknown) }.map(\.label)
        }
        let (safe, unsafe) = (names { $0 <= .fenced }, names { $0 >= .exposed })
        let open = names { $0 == .unknown }
        let isFenced = records.contains { Outcome($0) == .fenced }
        let condition = isFenced ? ", if the storage refuses a write with an older token" : ""
        let sentences = [
            safe.isEmpty ? nil : Sentence(text: "The data was safe with \(safe.listed())\(condition).", tone: .good),
            open.isEmpty
                ? nil : Sentence(text: "No harm was seen with \(open.listed()), but a trial is missing.", tone: .doubt),
            unsafe.isEmpty
                ? nil
                : Sentence(
                    text:
                        "With \(safe.isEmpty || safe.count + unsafe.count < locks.count ? unsafe.listed() : "the others"), two clients could write at once.",
                    tone: .bad),
            Sentence(
                text:
                    "A trial can show that a lock fails, but not that it never does. Waits include other clients' holds."
            ),
        ]
        return sentences.compactMap(\.self)
    }

    /// A row for each trial.
    var details: [Block] {
        let rows = locks.flatMap { label, own in
            own.map { record in
                let fencing = record.verdicts.first { $0.property == "fencing" }?.verdict
                let tokens = fencing.map { $0.isCorrect ? "rose" : $0.isViolated ? "didn't rise" : "unknown" } ?? "none"
                return [label, record.plan.group].map { Table.Cell(text: $0) } + [Outcome(record).cell]
                    + [tokens, Self.wait(in: record)?.words ?? "–"].map { Table.Cell(text: $0) }
            }
        }
        let columns =
            ["lock", "failure", "holders", "tokens"].map { Table.Column(title: $0) } + [
                Table.Column(title: "longest wait", isNumber: true)
            ]
        let note =
            "The verdicts below judge each lock by its own promise. One that allows two holders after a lease is correct, "
            + "and one that promises an order of grants is unknown, since these trials are too short to test that."
        return [.section("Each lock in each failure", [.table(Table(columns: columns, rows: rows)), .paragraph(note)])]
    }
}

extension LockSafetyTable {
    /// Whether a trial puts a lock through a failure.
    static func takes(_ record: TrialRecord) -> Bool {
        record.plan.givenAnswer == "lock_overlaps" && !record.plan.faults.isEmpty
    }
}
