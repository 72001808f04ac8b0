import Foundation
import Records
import Statistics
import Testing
import Tier
import Workload

@testable import Analysis

/// `Benchmarks/gate_rates.py` has recorded the blocks. The manual's rates are those that `--all` prints.
@Suite("Gates that are drawn from recorded blocks", .slow)
struct RecordedGateTests {
    private typealias Sides = [PairedPlace.Arm: [TrialPool.Trial]]

    /// About as many as fit into five minutes beside a load.
    private static let mostBlocks = 150
    /// Neighbouring blocks are drawn together, since they share a disturbance.
    private static let stretch = 3
    private let gates = Tier.isAll ? 1_000 : 10

    private func recorded(_ name: String) throws -> Sides {
        let package = (0..<5).reduce(URL(fileURLWithPath: #filePath)) { url, _ in url.deletingLastPathComponent() }
        let text = try String(
            contentsOfFile: "\(package.path)/results/published-error-rates/\(name).tsv", encoding: .utf8)
        var sides: Sides = [:]
        for line in text.split(separator: "\n").dropFirst() {
            let cells = line.components(separatedBy: "\t")
            let reasons = try cells[2].split(separator: "+").map { try #require(Validity.Reason(rawValue: String($0))) }
            let arm = try #require(PairedPlace.Arm(rawValue: cells[0]))
            sides[arm, default: []].append(
                TrialPool.Trial(values: cells[3...].map(Double.init), verdict: cells[1], reasons: reasons))
        }
        return sides
    }

    /// The shares of gates that pass and that fail, with the margins that `init` writes.
    private func shares(_ name: String) throws -> (passed: Double, failed: Double) {
        let sides = try recorded(name)
        let count = try #require(sides[.a]).count
        var options = try ComparisonOptions(
            metrics: ["throughput", "p50", "p99"].map(ComparedMetric.init(parsing:)), margin: 0.05)
        options.margins["latency_p99_ns"] = 0.25
        options.isSequential = true
        var generator = SeededGenerator(seed: 1)
        let verdicts = (0..<gates).map { _ in
            let starts = (0..<Self.mostBlocks / Self.stretch).map { _ in generator.below(count) }
            let places = starts.flatMap { $0..<$0 + Self.stretch }
            let drawn = sides.mapValues { trials in places.map { trials[$0 % count] } }
            return Comparison.paired(metrics: options.metrics, sides: drawn, options: options).verdict
        }
        let passed = verdicts.count(where: \.isPass)
        let failed = verdicts.count { $0 == .regressed }
        print("\(name): of \(gates) gates from \(count) blocks, \(passed) pass and \(failed) fail")
        return (Double(passed) / Double(gates), Double(failed) / Double(gates))
    }

    @Test("an unchanged server passes", arguments: [("quiet-0", 0.95), ("noisy-0", 0.8)])
    func unchanged(name: String, least: Double) throws {
        let shares = try shares(name)
        #expect(shares.passed >= least && shares.failed <= 0.01)
    }

    @Test("a slower server fails", arguments: [("quiet-10", 0.1), ("quiet-30", 0), ("noisy-30", 0)])
    func slower(name: String, mostPassed: Double) throws {
        let shares = try shares(name)
        #expect(shares.failed >= 0.9 && shares.passed <= mostPassed)
    }
}
