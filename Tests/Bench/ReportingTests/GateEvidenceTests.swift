import Foundation
import Measurement
import ProtocolKit
import Records
import Testing
import Verification
import Workload

@testable import Analysis
@testable import Reporting

@Suite("What a gate shows of its trials")
struct GateEvidenceTests {
    /// In B, an operation takes twice as long.
    private static func record(_ arm: PairedPlace.Arm, block: Int) throws -> TrialRecord {
        let workload = WorkloadOptions(mix: try OperationMix(parsing: "put"))
        var plan = PlannedTrial(variant: "raft", subject: .cluster, family: .consensus, nodes: 3, workload: workload)
        plan.pairing = PairedPlace(arm: arm, label: arm.rawValue, block: block, cell: 1)
        var record = TrialRecord(
            plan: plan, programVersion: "1", started: WallTime(millisecondsSince1970: 0),
            windowNanoseconds: 1_000_000_000)
        let count: UInt64 = arm == .b ? 500 : 1_000
        var latency = LatencyHistogram()
        latency.record(1_000_000_000 / count, count: count)
        record.operations = [OperationRecord(kind: "put", completed: count, latency: latency)]
        record.server.processorNanoseconds = 500_000_000
        record.server.peakResidentBytes = 1 << 20
        record.verdicts = [JudgedProperty(property: "linearizable", verdict: .correct, basis: "invented")]
        return record
    }

    private func slower() throws -> GateReport {
        let records = try (0...10).flatMap { block in
            try PairedPlace.Arm.allCases.map { try Self.record($0, block: block) }
        }
        let shift = Comparison.paired(records).cells[0].shifts[0]
        let finding = GateFinding(
            subject: "raft", condition: "throughput", outcome: .failed, reason: shift.reason, shift: shift)
        var check = CheckReport(name: "speed", kind: .paired, findings: [finding])
        check.trials = records
        return GateReport(gate: "merge", checks: [check])
    }

    @Test("a regression has both distributions, and the costs that moved")
    func regression() throws { try Golden.expect(try slower().text(.markdown), "gate-regression.md") }

    @Test("the feeds have the change's figures, and not the base's")
    func feeds() throws {
        let files = try TrackerFeeds.files(of: slower()).mapValues { Data($0.utf8) }
        let bencher = try JSONDecoder().decode(
            [String: [String: [String: Double]]].self, from: try #require(files["bencher-v0.json"]))
        #expect(bencher.values.map { $0["throughput"] } == [["value": 500, "lower_value": 500, "upper_value": 500]])
        let newer = try JSONDecoder().decode(
            [String: [[String: [String: [String: Double]]]]].self, from: try #require(files["bencher.json"]))
        #expect(newer.compactMapValues { $0.first?["measures"] } == bencher)
        struct Entry: Decodable {
            let name, unit: String
            let value: Double
        }
        let smaller = try JSONDecoder().decode([Entry].self, from: try #require(files["smaller-is-better.json"]))
        #expect(smaller.map(\.unit) == ["ns", "ns"] && smaller.allSatisfy { abs($0.value - 2e6) < 2e4 })
    }
}
