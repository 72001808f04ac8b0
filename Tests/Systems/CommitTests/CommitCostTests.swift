import Foundation
import ProtocolKit
import Simulation
import Testing
import Tier

@testable import Commit

@Suite("Costs of commit protocols")
struct CommitCostTests {
    /// With three participants, operations touch one, two or all of them. `COORDBENCH_SEEDS` adds the other cluster
    /// sizes.
    static let participants: [Int] =
        ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"] == nil ? [1, 3] : Array(1...8)

    /// Audits a variant with `others` nodes beside the participants.
    static func check(_ text: String, others: Int) throws {
        let variant = try Variant(parsing: text)
        let system = try #require(CommitSystems.all[variant.system])
        for nodes in participants.map({ $0 + others }) {
            let rows = try CostAudit.run(system, variant: variant.options, nodes: [nodes])
            #expect(rows.count == 5)
            for row in rows { #expect(row.isEqual, "\(text) on \(nodes) nodes: \(row)") }
        }
    }

    @Test(
        "two-phase commit: exactly what the papers say", .slow,
        arguments: [
            "2pc", "2pc[presumed=nothing]", "2pc[presumed=commit]", "2pc[last-agent=on]", "2pc[acknowledge=at-once]",
            "2pc[presumed=nothing,acknowledge=at-once]", "2pc[presumed=commit,acknowledge=at-once]",
            "2pc[last-agent=on,acknowledge=at-once]",
        ])
    func twoPhase(variant: String) throws { try Self.check(variant, others: 1) }

    @Test("three-phase commit: five messages for each participant")
    func threePhase() throws { try Self.check("3pc", others: 1) }

    @Test(
        "long-lived transactions: exactly the derived costs",
        arguments: ["saga", "saga[first=payees]", "tcc", "outbox"])
    func longLived(variant: String) throws { try Self.check(variant, others: 1) }

    @Test("Paxos Commit matches the paper's formulas, and two-phase commit's for F = 0", .slow, arguments: 0...2)
    func paxos(faults: Int) throws {
        for learning in ["leader", "direct"] {
            try Self.check("paxos-commit[faults=\(faults),learn=\(learning)]", others: 2 * faults + 1)
        }
    }
}
