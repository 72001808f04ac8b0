import Records

/// The table of the known failure cases.
enum LockFailureTable {
    /// Says which services kept exclusion in which cases; nothing if no lock service was measured.
    static func answer(of records: [LockFailureRecord]) -> [Sentence] {
        let services = records.orderedGroups { $0.variant }.map(\.members)
        let outcomes = services.orderedGroups { cases -> [LockFailureRecord.Case] in
            let broken = cases.filter { $0.brokenRuns > 0 }.map(\.failure)
            // If a clock jump alone breaks a lock, the same jump in a partition adds nothing.
            return broken.filter { $0 != .clockJumpInPartition || !broken.contains(.clockJump) }
        }
        let parts = outcomes.sorted { $0.0.count < $1.0.count }.map { broken, services in
            let names = services.map { $0[0].variant }.listed()
            return broken.isEmpty
                ? "\(names) kept exclusion within leases in every case"
                : "\(names) can grant a lock twice if \(broken.map(words).listed("or"))"
        }
        let text = "In simulated failures, \(parts.joined(separator: "; "))."
        return parts.isEmpty ? [] : [Sentence(topic: "Lock safety", text: text)]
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
        let titles = ["failure", "system", "exclusion within leases", "stale writes", "longest wait"]
        return [
            .section(
                "Locks in the known failure cases",
                [
                    .paragraph(
                        "Simulated, \(first.runs) runs each: three clients contend for one lock with leases of 100 "
                            + "ms. In a partition two clients hold it for 6 s each, and the failing server moves from "
                            + "the holder's side to the rival's. A user that outlives its lease may overlap with the "
                            + "next holder, whatever the lock does. Then only fencing tokens protect the data."),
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
        let met = record.overlaps
        return Table.Cell(
            text: "kept", detail: met == 0 ? "" : "late users met the next holder \(HumanUnits.count(met)) times",
            tone: .good)
    }

    private static func fencing(_ record: LockFailureRecord) -> Table.Cell {
        guard let refused = record.staleWritesRefused, let accepted = record.staleWritesAccepted else {
            return Table.Cell(text: "no tokens", tone: record.overlaps > 0 ? .doubt : .plain)
        }
        if accepted > 0 { return Table.Cell(text: "\(accepted) of \(refused + accepted) accepted", tone: .bad) }
        return refused == 0 ? Table.Cell(text: "none tried") : Table.Cell(text: "all \(refused) refused", tone: .good)
    }

    private static func wait(_ record: LockFailureRecord) -> String {
        record.longestWaitNanoseconds.map { HumanUnits.duration(Double($0)) } ?? "never granted"
    }
}
