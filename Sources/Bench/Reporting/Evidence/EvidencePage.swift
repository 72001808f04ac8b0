import Records

/// The page of a trial with a defect. It lies beside the kept files.
package enum EvidencePage {
    /// Its path within the results folder; nil for a trial without evidence.
    package static func path(of record: TrialRecord) -> String? {
        record.evidence.map { _ in ResultsFolder.evidence(of: record.plan) + "/index.html" }
    }

    /// The defect, with the wrong operations or the last lines of the node that died.
    static func story(of record: TrialRecord, _ defect: Defect) -> [Block] {
        if let story = ViolationStory(record) { return story.blocks }
        let headline = Sentence(
            topic: defect.kind.rawValue.uppercased(), text: "\(defect.summary) (\(record.plan.variant)).",
            tone: defect.kind == .doubt ? .doubt : .bad)
        let dead = record.incidents?.first { $0.end != nil }?.node
        let last = (record.evidence?.lines ?? []).filter { $0.node == dead }
        return [.sentences([headline] + (defect.kind == .deadNode ? [] : mainError(of: record)))]
            + (last.isEmpty ? [] : [.paragraph("Its last lines:"), .code(cause(among: last))])
    }

    private static func mainError(of record: TrialRecord) -> [Sentence] {
        guard let error = record.serverErrors?.max(by: { $0.count < $1.count }) else { return [] }
        return [Sentence(topic: "Most frequent error", text: "\(error).")]
    }

    /// The last lines of a node that died. A long stack may follow the line that says why.
    private static func cause(among lines: [EvidenceRecord.Line]) -> String {
        let end = Double(lines.last?.afterNanoseconds ?? 0)
        let named = lines.dropLast(5).first { line in
            Double(line.afterNanoseconds) > end - 1e8
                && ["panic", "fatal", "assert", "exception"].contains { line.text.lowercased().contains($0) }
        }
        return ((named.map { [$0.text, "…"] } ?? []) + lines.suffix(5).map(\.text)).joined(separator: "\n")
    }

    static func document(of record: TrialRecord, _ evidence: EvidenceRecord) -> Document {
        let lanes = NodeLanes(record, evidence)
        var blocks = story(of: record, evidence.defect)
        if !record.faults.isEmpty { blocks.append(.chart(lanes.chart)) }
        let culprit =
            record.verdict.counterexample?.events.first { $0.isOffender == true }?.node ?? record.incidents?.first?.node
        for node in lanes.nodes.sorted(by: { $0 == culprit && $1 != culprit }) {
            if case let text = lanes.text(of: node), !text.isEmpty {
                blocks.append(.section("Node \(node)", [.code(text)]))
            }
        }
        let kept = evidence.files.isEmpty ? [] : [Sentence(topic: "Beside this page", text: evidence.files.listed())]
        let omissions = evidence.omissions.map { Sentence(topic: "Left out", text: $0) }
        blocks.append(
            .section(
                "Files",
                [
                    .sentences(kept + omissions),
                    .command("To run the trial again:", ReproduceCommand.text(of: record.plan)),
                ]))
        return Document(title: "\(record.plan.variant): \(evidence.defect.kind.rawValue)", blocks: blocks)
    }

    /// Writes the pages of results that get no report of a run.
    package static func write(_ results: LoadedResults) throws(RecordError) {
        guard results.records.contains(where: { $0.evidence != nil }) else { return }
        var files = try OwnFiles(in: results.path)
        try write(results.records, to: results.path, &files)
    }

    /// Writes the page of each trial that has evidence.
    static func write(_ records: [TrialRecord], to folder: String, _ files: inout OwnFiles) throws(RecordError) {
        for record in records {
            // The user may have a file called evidence. The record says so then.
            guard let evidence = record.evidence, let path = path(of: record),
                (try? AtomicFile.makeFolder("\(folder)/\(ResultsFolder.evidence(of: record.plan))")) != nil
            else { continue }
            try files.offer(path) { sink throws(RecordError) in
                try sink(HTMLRenderer().text(document(of: record, evidence)))
            }
        }
    }
}
