import Records

/// The table of what each trial's first fault did, which backs the sentences about faults.
enum FaultEffects {
    /// The sentences about faults. Those about faults that didn't happen come first.
    static func sentences(for records: [TrialRecord]) -> [Sentence] {
        let sentences = Contest.struck(in: records).compactMap { contest in
            Claim.fault(contest).sentence.map {
                Sentence(text: $0, tone: contest.rows[0].firstFault == nil ? .doubt : .plain)
            }
        }.uniqued()
        return sentences.filter { $0.tone == .doubt } + sentences.filter { $0.tone != .doubt }
    }

    /// The section; nothing without faults.
    ///
    /// - Parameter told: the number of sentences that the summary has.
    static func blocks(of records: [TrialRecord], after told: Int) -> [Block] {
        let contests = Contest.struck(in: records)
        let rows = contests.flatMap { contest in contest.rows.map { (name: contest.shortName(of: $0), row: $0) } }
        guard !rows.isEmpty else { return [] }
        let figures = Figure.ofFaults.filter { $0.isShown(for: rows.map(\.row)) }
        let table = Table(
            columns: [Table.Column(title: "system"), Table.Column(title: "what happened", priority: 1)]
                + figures.map(\.column) + [Table.Column(title: "verdict")],
            rows: rows.map { name, row in
                let event =
                    row.firstFault.map { Table.Cell(text: $0) }
                    ?? Table.Cell(text: "not '\(row.plan.faults[0].text)'", tone: .doubt)
                return [Table.Cell(text: name), event] + figures.map { $0.cell(of: row) } + [row.verdictCell]
            })
        let rest = Array(sentences(for: records).dropFirst(told))
        let isBlocked = Figure.blockedParts.isShown(for: rows.map(\.row))
        return [
            .section(
                "What the first fault did",
                (rest.isEmpty ? [] : [.sentences(rest)]) + [.table(table)] + (isBlocked ? [.paragraph(blocking)] : []))
        ]
    }

    private static let blocking =
        "A participant is blocked when it has voted yes and doesn't learn the outcome in time: it keeps its locks and can't"
        + " end the transaction by itself. Each such vote of the trial counts, and the times are averages over these."
}
