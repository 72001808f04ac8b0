import Foundation
import ProtocolKit
import Simulation
import Testing

@testable import Commit

/// A run in which the first node is killed at a named point and returns two seconds later.
struct Blocking: CustomStringConvertible {
    static let absence = UInt64.seconds(2)

    let variant: String
    let point: String
    let result: SimulationResult

    init(_ variant: String, at point: String, seed: UInt64 = 3) throws {
        let parsed = try Variant(parsing: variant)
        let system = try #require(CommitSystems.all[parsed.system])
        var options = SimulationOptions(for: system, seed: seed)
        options.variant = VariantOptions([("vote-timeout", "200")] + parsed.options.values)
        options.workload.keyCount = 600
        options.operations = 400
        options.faults = .script([
            ScheduledFault(at: .milliseconds(100), .killAt(NodeID(0), point: point)),
            ScheduledFault(at: .milliseconds(100) + Self.absence, .restart(NodeID(0))),
        ])
        (self.variant, self.point) = (variant, point)
        result = try Simulation(system, options: options).run()
    }

    /// The number of prepared branches that were blocked while holding their locks.
    var blocked: UInt64 { result.coverage[.participantBlocked] }
    /// How long each of them waited on average, in nanoseconds.
    var wait: UInt64 { .milliseconds(result.coverage[.blockedMilliseconds]) / max(1, blocked) }
    /// The average part of that wait that came after the first node's restart.
    var waitAfterReturn: UInt64 { .milliseconds(result.coverage[.blockedAfterReturnMilliseconds]) / max(1, blocked) }

    var description: String {
        "| \(variant) | \(point) | \(blocked) | \(wait / 1_000_000) ms | \(waitAfterReturn / 1_000_000) ms | "
            + "\(result.coverage[.accountBlocked]) | \(result.coverage[.blockedLockMet]) | \(result.answered) | "
            + "\(result.failed) | \(result.outcome) |"
    }
}

@Suite("A coordinator that is killed")
struct BlockingTests {
    @Test("a coordinator crash blocks 2PC until the restart, and the other protocols only until they detect it")
    func votesIn() throws {
        let rows = try ["2pc", "3pc", "paxos-commit"].map { try Blocking($0, at: "votes-in") }
        for row in rows {
            #expect(row.result.outcome == .passed, "\(row)")
            #expect(row.result.coverage.crashesAtPoints == 1 && row.blocked > 0, "\(row)")
            #expect(row.result.coverage[.accountBlocked] >= row.blocked, "\(row)")
        }
        #expect(rows[0].wait > Blocking.absence * 3 / 4, "\(rows)")
        #expect(rows[1].wait < Blocking.absence / 2 && rows[2].wait < Blocking.absence / 2, "\(rows)")
        #expect(rows[0].waitAfterReturn < .milliseconds(50), "it asks as soon as it can")
    }

    /// Prints the table of all points: `COORDBENCH_BLOCKING=1 Tests/run --filter BlockingTests`.
    @Test(
        "the protocols survive a coordinator crash at every crash point",
        .enabled(if: ProcessInfo.processInfo.environment["COORDBENCH_BLOCKING"] != nil))
    func table() throws {
        print(
            "| protocol | killed at | blocked | for | after its return | accounts | locks met | answered | failed | |")
        for variant in ["2pc", "2pc[presumed=commit]", "2pc[last-agent=on]", "3pc", "paxos-commit"] {
            let system = try #require(CommitSystems.all[try Variant(parsing: variant).system])
            for point in system.crashPoints where !point.meaning.hasPrefix("participant") {
                let row = try Blocking(variant, at: point.name)
                print(row)
                #expect(!row.result.outcome.isViolated, "\(row)")
            }
        }
    }
}
