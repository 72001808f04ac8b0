import Analysis
import Foundation
import Records

/// An output format for a gate's report.
public enum GateFormat: String, Sendable, Hashable, CaseIterable {
    /// For a terminal.
    case human
    /// For programs.
    case json
    /// For a pull request's summary.
    case markdown
    /// For CI servers.
    case junit
}

extension GateReport {
    /// Renders the report; `style` applies only to terminal output.
    public func text(_ format: GateFormat, in style: TextStyle = TextStyle()) throws(RecordError) -> String {
        switch format {
        case .human: TextRenderer(style: style).text(document)
        case .json: try JSONText.of(self, path: gate)
        case .markdown: MarkdownRenderer().text(document)
        case .junit: JUnitReport.text(of: self)
        }
    }

    /// Writes `gate.html`, `gate.md`, `gate.json` and `junit.xml` into a folder.
    public func write(to folder: String) throws(RecordError) {
        try AtomicFile.makeFolder(folder)
        var files = try OwnFiles(in: folder)
        _ = try files.write(document, as: "gate", to: folder)
        try files.write(try text(.json), to: "gate.json")
        try files.write(try text(.junit), to: "junit.xml")
    }

    /// The maximum number of objections listed per check, to keep the summary short.
    private static var mostObjections: Int { 30 }

    /// Whether the gate passed on trials that aren't valid.
    private var isDoubtful: Bool { outcome == .passed && checks.contains { $0.invalidTrials != nil } }

    /// The verdict, a table of the checks, and the findings that prevent a pass.
    var document: Document {
        Document(
            title: "Gate: \(gate)",
            blocks: [.sentences([Sentence(text: sentence, tone: isDoubtful ? .doubt : outcome.tone)])]
                + (summary.isEmpty ? [] : [.paragraph(summary)])
                + [
                    .table(
                        Table(
                            columns: [
                                Table.Column(title: "check"), Table.Column(title: "kind", priority: 1),
                                Table.Column(title: "conditions that hold", isNumber: true, priority: 2),
                                Table.Column(title: "outcome"),
                            ],
                            rows: checks.map { check in
                                let passed = check.findings.count { $0.outcome == .passed }
                                return [
                                    Table.Cell(text: check.name), Table.Cell(text: check.kind.rawValue),
                                    Table.Cell(text: "\(passed) of \(check.findings.count)"), check.outcome.cell,
                                ]
                            }))
                ] + checks.compactMap(Self.details))
    }

    private static func details(of check: CheckReport) -> Block? {
        let objections = check.objections
        var blocks: [Block] = []
        if !objections.isEmpty {
            blocks.append(
                .table(
                    Table(
                        columns: ["outcome", "subject", "condition", "why"].map { Table.Column(title: $0) },
                        rows: objections.prefix(mostObjections).map {
                            [
                                $0.outcome.cell, Table.Cell(text: $0.subject),
                                Table.Cell(text: $0.condition, isCode: true), Table.Cell(text: $0.reason),
                            ]
                        })))
        }
        if objections.count > mostObjections {
            blocks.append(.paragraph("And \(objections.count - mostObjections) more; gate.json has them all."))
        }
        // Show the shifts even for a pass, since they reveal how sensitive the check was.
        let shifts = check.findings.compactMap(\.shift)
        if !shifts.isEmpty { blocks.append(.table(ShiftPieces.table(shifts))) }
        if !check.remarks.isEmpty { blocks.append(.sentences(check.remarks.map { Sentence(text: $0) })) }
        return blocks.isEmpty ? nil : .section(check.name, blocks)
    }
}

extension CheckReport {
    /// The notes, and which trials aren't valid.
    var remarks: [String] { notes + (invalidTrials.map { [$0] } ?? []) }
}

extension GateOutcome {
    fileprivate var tone: Tone {
        switch self {
        case .passed: .good
        case .inconclusive: .doubt
        case .failed, .violated: .bad
        }
    }

    /// The outcome, in capitals unless it is a pass.
    fileprivate var cell: Table.Cell {
        Table.Cell(text: self == .passed ? rawValue : rawValue.uppercased(), tone: tone)
    }
}
