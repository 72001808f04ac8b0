import Records

/// The table of the known failure cases.
enum LockFailureTable {
    /// Says which services kept exclusion in which cases, and what a pause does; nothing if no lock service was
    /// measured.
    static func answer(of records: [LockFailureRecord]) -> [Sentence] {
        guard !records.isEmpty else { return [] }
        let text = ([outcomes(of: records)] + conditions(of: records) + pauses(of: records)).joined(separator: " ")
        return [Sentence(topic: "Lock safety", text: text)]
    }

    /// Says only which services kept exclusion in which cases.
    static func briefAnswer(of records: [LockFailureRecord]) -> [Sentence] {
        records.isEmpty ? [] : [Sentence(topic: "Lock safety", text: outcomes(of: records))]
    }

    /// Says what ranked locks promise, if real ones are among them and no fault has tested that.
    static func untestedPromises(of trials: [TrialRecord]) -> [Sentence] {
        let locks = trials.filter { trial in
            trial.plan.subject.hasConnections && TrialSetting.hold.matters(to: trial.plan)
                && trial.operations.contains { $0.isFollowUp == true }
        }
        guard locks.map(\.plan.variant).uniqued().count > 1, locks.allSatisfy(\.plan.faults.isEmpty),
            locks.contains(where: { $0.subjectVersion != nil || $0.plan.systemFile != nil })
        else { return [] }
        let promises = locks.orderedGroups { $0.promise ?? "unstated" }.map { promise, own in
            "\(own.map(\.plan.variant).uniqued().listed()): \(promise)."
        }
        let text =
            "A run without faults doesn't show what a lock does when its holder pauses or a server fails. Only a fenced lock "
            + "protects data from a paused holder. This shows it: coordbench run lock-safety"
        return [Sentence(topic: "Lock safety", text: text, tone: .doubt)]
            + promises.map { Sentence(text: "The promise of \($0)") }
    }

    private static func outcomes(of records: [LockFailureRecord]) -> String {
        let services = records.orderedGroups { $0.variant }.map(\.members)
        let outcomes = services.orderedGroups { cases -> [[LockFailureRecord.Case]] in
            let broken = cases.filter { $0.brokenRuns > 0 }.map(\.failure)
            // If a clock jump alone breaks a lock, the same jump in a partition adds nothing.
            return [
                broken.filter { $0 != .clockJumpInPartition || !broken.contains(.clockJump) },
                cases.filter(\.isUndecided).map(\.failure),
            ]
        }
        let parts = outcomes.sorted { $0.0[0].count < $1.0[0].count }.map { cases, services in
            let names = services.map { $0[0].variant }.listed()
            let (broken, undecided) = (cases[0].map(words).listed("or"), cases[1].map(words).listed("or"))
            if !broken.isEmpty { return "\(names) can grant a lock twice if \(broken)" }
            return undecided.isEmpty
                ? "\(names) kept exclusion within leases in every case"
                : "\(names) granted no lock twice, but the runs show nothing for the case that \(undecided)"
        }
        return "In simulated failures, \(parts.joined(separator: "; "))."
    }

    /// Names the options without which a loss of data breaks a service.
    private static func conditions(of records: [LockFailureRecord]) -> [String] {
        let dependent = records.filter { $0.keptWith != nil && !$0.isUndecided }
        return dependent.orderedGroups { [$0.keptWith ?? [], $0.brokenWith ?? []] }.map { options, records in
            let names = records.orderedGroups { $0.variant }.map(\.key).listed()
            return "Through a loss of data, \(names) kept exclusion with \(options[0].listed()), but not with "
                + "\(options[1].listed("or"))."
        }
    }

    /// Says whether paused holders met their successors, and whether tokens protected the data.
    private static func pauses(of records: [LockFailureRecord]) -> [String] {
        let met = records.filter { $0.failure == .pausedHolder && $0.overlaps > 0 && $0.brokenRuns == 0 }
        guard !met.isEmpty else { return [] }
        let protections = met.orderedGroups { record -> String in
            guard let refused = record.staleWritesRefused, let accepted = record.staleWritesAccepted else {
                return "there are no fencing tokens, so nothing protects the data"
            }
            if accepted > 0 || record.unfencedRuns ?? 0 > 0 { return "fencing failed" }
            return refused > 0
                ? "fencing tokens protected the data from that holder: each of its stale writes was refused"
                : "no stale write was tried, so fencing wasn't tested"
        }
        return [
            "A holder that paused past its lease was in the critical section together with the next holder under "
                + "\(met.map(\.variant).listed())."
        ] + protections.map { protection, records in "With \(records.map(\.variant).listed()), \(protection)." }
    }

    /// The section; nothing if no lock service was measured.
    static func blocks(of records: [LockFailureRecord]) -> [Block] {
        guard let first = records.first else { return [] }
        let rows = LockFailureRecord.Case.allCases.flatMap { failure in
            records.filter { $0.failure == failure }.map { record in
                [
                    Table.Cell(text: words(failure)), Table.Cell(text: record.variant), exclusion(record),
                    fencing(record), Table.Cell(text: wait(record)),
                ]
            }
        }
        let titles = ["failure", "system", "exclusion", "stale writes", "longest wait"]
        return [
            .section(
                "Locks in the known failure cases",
                [
                    .paragraph(
                        "Simulated, \(first.runs) \(first.runs == 1 ? "run" : "runs") each: three clients contend for one lock with leases of 100 "
                            + "ms. In a partition two clients hold it for 6 s each, and the failing server moves from "
                            + "the holder's side to the rival's. A user that outlives its lease may overlap with the "
                            + "next holder, whatever the lock does. Then only fencing tokens protect the data. \"Broken\" "
                            + "means two holders within their leases."),
                    .table(Table(columns: titles.map { Table.Column(title: $0) }, rows: rows)),
                ])
        ]
    }

    private static func words(_ failure: LockFailureRecord.Case) -> String {
        switch failure {
        case .pausedHolder: "a holder pauses past its lease"
        case .lateRelease: "a release comes after the lease"
        case .clockJump: "a server's clock jumps"
        case .lostData: "a server loses its data"
        case .clockJumpInPartition: "a clock jumps in a partition"
        case .lostDataInPartition: "data is lost in a partition"
        }
    }

    private static func exclusion(_ record: LockFailureRecord) -> Table.Cell {
        if record.brokenRuns > 0 {
            return Table.Cell(text: "broken in \(record.brokenRuns) of \(record.runs) runs", tone: .bad)
        }
        if record.isUndecided { return Table.Cell(text: "unknown: no evidence", tone: .doubt) }
        let met = record.overlaps
        var text = met > 0 ? "late users met the next holder \(HumanUnits.count(met)) times" : "kept"
        var details = met > 0 ? ["kept within leases"] : []
        if let kept = record.keptWith, let broken = record.brokenWith {
            text += " with \(kept.listed())"
            details.append("broken with \(broken.listed("or"))")
        }
        if let undecided = record.undecidedRuns, undecided > 0 {
            details.append("\(undecided) of \(record.runs) runs had no evidence")
        }
        return Table.Cell(
            text: text, detail: details.joined(separator: "; "), tone: record.overlaps > 0 ? .doubt : .good)
    }

    private static func fencing(_ record: LockFailureRecord) -> Table.Cell {
        guard let refused = record.staleWritesRefused, let accepted = record.staleWritesAccepted else {
            return record.overlaps > 0
                ? Table.Cell(text: "no tokens", detail: "nothing protects the data", tone: .bad)
                : Table.Cell(text: "no tokens")
        }
        if accepted > 0 { return Table.Cell(text: "\(accepted) of \(refused + accepted) accepted", tone: .bad) }
        if let unfenced = record.unfencedRuns, unfenced > 0 {
            return Table.Cell(text: "tokens didn't rise in \(unfenced) of \(record.runs) runs", tone: .bad)
        }
        return refused == 0 ? Table.Cell(text: "none tried") : Table.Cell(text: "all \(refused) refused", tone: .good)
    }

    private static func wait(_ record: LockFailureRecord) -> String {
        record.longestWaitNanoseconds.map { HumanUnits.duration(Double($0)) } ?? "never granted"
    }
}

extension LockFailureRecord {
    /// Whether no run could have shown two holders at once.
    fileprivate var isUndecided: Bool { undecidedRuns == runs }
}
