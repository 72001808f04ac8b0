import Records

/// Caveats about a run's results.
enum Doubts {
    static func sentences(for results: LoadedResults) -> [Sentence] {
        unsound(results.records) + unproved(results.records) + incomplete(results) + single(results.records)
    }

    /// Reports missing or damaged parts of the run.
    static func incomplete(_ results: LoadedResults) -> [Sentence] {
        results.problems.map { Sentence(topic: "Incomplete", text: "\($0).", tone: .doubt) }
    }

    private static func doubt(_ text: String) -> Sentence { Sentence(topic: "In doubt", text: text, tone: .doubt) }

    private static func unsound(_ records: [TrialRecord]) -> [Sentence] {
        // These must not hide a graver reason.
        let ofMachine: [Validity.Reason] = [.noisyHost, .notSteady]
        let reasons = records.map(\.validity.refusals).compactMap { all in
            all.first { !ofMachine.contains($0) } ?? all.first
        }
        guard !reasons.isEmpty else { return [] }
        let counts = Validity.Reason.allCases.map { reason in (reason, reasons.count { $0 == reason }) }
            .filter { $0.1 > 0 }.sorted { $0.1 > $1.1 }
        let words = counts.map { "\($0.rawValue)\(reasons.count == 1 ? "" : " \($1)")" }.joined(separator: ", ")
        let isOfMachine = reasons.allSatisfy(ofMachine.contains)
        return [
            doubt(
                "The figures of \(of(reasons.count, records.count)) can't be relied upon: \(words)."
                    + (isOfMachine ? " Compare them with others of this run, not with those of another day." : ""))
        ]
    }

    private static func unproved(_ records: [TrialRecord]) -> [Sentence] {
        let reasons = records.compactMap(\.verdict.reason)
        guard let first = reasons.first else { return [] }
        let others = Set(reasons).count > 1 ? ", for example" : ""
        return [doubt("\(of(reasons.count, records.count, isFirst: true)) can't be proved correct\(others): \(first).")]
    }

    /// Warns that a single repetition doesn't show run-to-run variation.
    private static func single(_ records: [TrialRecord]) -> [Sentence] {
        guard records.count > 1, records.allSatisfy({ $0.plan.repetition == 1 && $0.plan.search == nil }) else {
            return []
        }
        return [
            Sentence(
                topic: "In doubt",
                text: "Each trial ran once, so run-to-run variation is unknown; use --repetitions 5 to measure it.")
        ]
    }

    private static func of(_ part: Int, _ all: Int, isFirst: Bool = false) -> String {
        if part == all {
            return all == 1 ? (isFirst ? "The trial" : "the trial") : (isFirst ? "All trials" : "all trials")
        }
        return "\(part) of \(all) trials"
    }
}
