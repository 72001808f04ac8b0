import ProtocolKit
import Testing
import Tier

@testable import Placement

@Suite("Lookups on several threads", .takingTurns)
struct ConcurrentLookupTests {
    private struct NoSink: LookupSink {
        func record(batchNanoseconds: UInt64, lookups: Int) {}
    }

    /// Goes on placing keys on a node that has left.
    private struct Forgetful: PlacementFunction {
        static var facts: PlacementFacts { Modulo.facts }
        var roster: PlacementRoster
        var table: [PlacementNodeID]
        var memoryBytes: Int { 0 }
        var shares: ShareModel { .exact }

        init(nodes: [PlacementNode], configuration: Void) throws(PlacementError) {
            roster = try PlacementRoster(nodes, for: Self.facts)
            table = nodes.map(\.id)
        }

        func node(forKeyHash hash: UInt64) -> PlacementNodeID { table[Int(hash % UInt64(table.count))] }
        mutating func add(_ node: PlacementNode) throws(PlacementError) { try roster.add(node) }
        mutating func remove(_ id: PlacementNodeID) throws(PlacementError) { try roster.remove(id) }
    }

    private static let plan = PlacementPlan(keys: 1_000, repetitions: 1, windowNanoseconds: 5_000_000)

    @Test(
        "every answer is a member while nodes join and leave",
        arguments: PlacementCatalogue.entries.filter(\.isShareable).map(\.facts.name))
    func honest(name: String) throws {
        var sink = NoSink()
        let run = try PlacementTrial.run(
            try PlacementCatalogue.entry(named: name), VariantOptions([("churn-ms", "1")]), plan: Self.plan, threads: 2,
            sink: &sink)
        let outcome = try #require(run.concurrent)
        #expect(outcome.wrongBatches == 0 && outcome.batches > 0 && outcome.changes > 4)
        #expect(
            outcome.lookupsByThread.count == 2 && outcome.lookupsByThread.reduce(0, +) == outcome.latency.totalCount)
    }

    @Test("a function that still names a node that has left is caught, also without changes in the window")
    func forgetful() throws {
        let roster = Self.plan.roster
        let first = PlacementVersion(
            try Forgetful(nodes: roster.initial, configuration: ()), Membership(count: 10), roster)
        let outcome = try ConcurrentLookups.run(first, Array(0..<1_000), .init(name: "", plan: Self.plan, threads: 2))
        #expect(outcome.wrongBatches > 0)
    }
}
