import Records

extension Plan {
    /// The plan as a table, with its duration.
    package var text: String {
        let header = ["#", "rep", "group", "system", "nodes", "durability", "load", "mix", "window"]
        let rows = trials.map { trial in
            [
                "\(trial.number)", "\(trial.repetition)", trial.group, trial.variant, "\(trial.nodes)",
                trial.subject == .cluster ? trial.durability.rawValue : "-", trial.loadText,
                "\(trial.workload.mix)",
                (trial.requests.map { "\($0) operations or " } ?? "")
                    + Quantity.describe(nanoseconds: trial.windowNanoseconds),
            ]
        }
        let count = "\(trials.count) \(trials.count == 1 ? "trial" : "trials")"
        let together = interleavings.map { "\($0.places.lowerBound + 1) to \($0.places.upperBound)" }
        let turns = together.isEmpty ? "" : "measured in turns: \(together.joined(separator: ", "))\n"
        return (summary.isEmpty ? "" : summary + "\n\n") + TextTable(header: header, rows: rows).text
            + "\n\(turns)\(count), about \(Quantity.describe(nanoseconds: estimatedNanoseconds))"
    }
}
