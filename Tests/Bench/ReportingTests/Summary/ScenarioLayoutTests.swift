import Foundation
import Harness
import Measurement
import ProtocolKit
import Records
import Systems
import Testing
import Tier
import Verification
import Workload

@testable import Reporting

/// The plans are those of the shipped scenarios. The figures are drawn, and every third row has a doubt.
@Suite("The reports of all shipped scenarios fit a terminal")
struct ScenarioLayoutTests {
    private static let folder = (0..<5).reduce(URL(filePath: #filePath)) { url, _ in url.deletingLastPathComponent() }
        .appending(path: "Benchmarks/Scenarios")
    private static let names = ((try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []).sorted()

    private static func records(of name: String) throws -> [TrialRecord] {
        let plan = try Plan([try ScenarioFile.read(folder.appending(path: name).path)], catalogue: .all)
        var random = SeededGenerator(seed: 1)
        return plan.trials.filter { $0.repetition == 1 }.map { trial in
            var record = TrialRecord.made(trial.variant, rate: Double(1_000 + random.below(9_000))).inTurns([0.9, 1.1])
            record.plan = trial
            record.operations[0].kind = trial.workload.mix.kinds[0]
            if !trial.subject.hasUsers { record.setExtra("lookup_ns", Double(2 + random.below(200))) }
            record.faults = trial.faults.map { FaultRecord(fault: $0.text, afterNanoseconds: $0.afterNanoseconds) }
            record.availability = record.faults.prefix(1).map {
                AvailabilityRecord(
                    side: "all", since: $0.fault, fromNanoseconds: $0.afterNanoseconds,
                    toNanoseconds: trial.windowNanoseconds,
                    clients: 1, kinds: [], longestSilenceNanoseconds: .milliseconds(UInt64(50 + random.below(900))),
                    servedShare: 0.5)
            }
            if trial.number % 3 == 0 {
                record.validity.refuse(trial.number % 2 == 0 ? .noisyHost : .notSteady, "drawn")
            }
            return record
        }
    }

    @Test("no line is too wide, every board has its answer, and no two labels are equal", .slow, arguments: names)
    func fits(name: String) throws {
        let records = try Self.records(of: name)
        let boards = records.boards
        #expect(!boards.isEmpty)
        for width in [80, 120] {
            let style = TextStyle(width: width)
            let text = Report.glance(at: records.results, in: style) + Report.summary(of: records.results, in: style)
            #expect(text.split(separator: "\n").filter { $0.count > width } == [])
            for board in boards {
                let lines = board.lines(in: style)
                #expect(Set(board.rows.map(\.label)).count == board.rows.count, "\(lines)")
                for row in board.rows {
                    let start = "  " + row.label.prefix(8)
                    #expect(lines.contains { $0.hasPrefix(start) && $0.contains(row.cells[0]) }, "\(lines)")
                }
                #expect(board.rows.contains { $0.cells[0] != "–" } && !board.conclusion.isEmpty, "\(lines)")
            }
        }
    }

    @Test("the default suite has at most 100 lines at 80 columns, and each of its trials alone at most 35")
    func lengths() throws {
        func count(_ records: [TrialRecord]) -> Int {
            Report.glance(
                at: records.results, in: TextStyle(width: 80), hint: "coordbench report results/latest --details"
            )
            .count(where: \.isNewline)
        }
        let records = try Self.records(of: "default.yaml")
        #expect(Self.names.count > 20 && records.boards.count == 12)
        #expect(count(records) <= 100)
        #expect(records.map { count([$0]) }.max() ?? 0 <= 35)
    }
}
