import Analysis
import Records

/// The report of `limit`, `tune` or `checkpoints`: its answer first, then a curve and a table.
package struct StudyReport {
    let document: Document

    /// The report for a terminal.
    package func text(in style: TextStyle) -> String {
        TextRenderer(style: style).text(Document(title: "", blocks: document.blocks))
    }

    /// The sentences at the top.
    package var answer: [String] {
        guard case .sentences(let sentences)? = document.blocks.first else { return [] }
        return sentences.map(\.text)
    }

    /// Writes `report.html` and `report.md` with its pictures, and the trials' rows in `results.csv`.
    ///
    /// - Returns: the path of the page.
    package func write(_ records: [TrialRecord], to folder: String) throws(RecordError) -> String {
        var files = try OwnFiles(in: folder)
        try files.write(CSVReport.text(of: records), to: "results.csv")
        return try files.write(document, as: "report", to: folder)
    }

    /// The settings that all trials share, as a sentence.
    static func settings(of records: [TrialRecord]) -> [Sentence] {
        guard let first = records.first else { return [] }
        let shared = Setting.all.compactMap { setting -> String? in
            let phrase = setting.phrase(of: first)
            return records.allSatisfy { setting.phrase(of: $0) == phrase } ? phrase : nil
        }
        return [Sentence(topic: "Trials", text: "\(records.count) with \(shared.joined(separator: ", ")).")]
            + Doubts.simulated(records)
    }

    /// Sentences on broken promises, and on what puts the decisive trials in doubt.
    static func doubts(violations: [TrialRecord], decisive: [TrialRecord]) -> [Sentence] {
        var sentences = violations.prefix(1).map { record in
            Sentence(
                topic: "Wrong",
                text: "\(violations.count) of the trials broke a promise, first trial \(record.plan.number): "
                    + "\(record.verdict.counterexample?.summary ?? "\(record.verdict)"). \(ReproduceCommand.text(of: record.plan))",
                tone: .bad)
        }
        func doubt(_ count: Int, _ text: String) {
            guard count > 0 else { return }
            sentences.append(
                Sentence(
                    topic: "In doubt", text: "Of the \(decisive.count) trials that decide, \(count) \(text).",
                    tone: .doubt))
        }
        let reasons = decisive.flatMap(\.disturbances).map(\.rawValue).uniqued().joined(separator: ", ")
        doubt(decisive.count { !$0.disturbances.isEmpty }, "can't be relied upon: \(reasons)")
        let unknown = decisive.compactMap(\.verdict.reason)
        doubt(unknown.count, "can't be proved correct: \(unknown.first ?? "")")
        return sentences + Doubts.idle(decisive)
            + decisive.flatMap(\.warnings).uniqued().prefix(3).map {
                Sentence(topic: "Warning", text: "\($0).", tone: .doubt)
            }
    }

    static func duration(_ nanoseconds: Double?) -> String { nanoseconds.map(HumanUnits.duration) ?? "–" }
}

extension Outage {
    /// The time, marked if it is a lower bound.
    var words: String { (isLowerBound ? "≥ " : "") + HumanUnits.duration(Double(nanoseconds)) }
}
