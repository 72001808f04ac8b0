import ProtocolKit
import Testing
import Tier
import Workload

@testable import Placement

/// Sums the recorded times and lookups.
struct LookupTally: LookupSink {
    var nanoseconds: UInt64 = 0
    var lookups = 0

    mutating func record(batchNanoseconds: UInt64, lookups: Int) {
        nanoseconds += batchNanoseconds
        self.lookups += lookups
    }
}

extension PlacementPlan {
    /// Small enough for a debug build.
    static let small = PlacementPlan(nodes: 10, keys: 4_000, repetitions: 1, seed: 11)
}

extension PlacementTrial {
    /// Runs the function that `text` names.
    static func run(_ text: String, _ plan: PlacementPlan = .small) throws -> PlacementResult {
        var tally = LookupTally()
        return try run(function: text, plan: plan, sink: &tally)
    }
}

@Suite("Trials of placement functions")
struct PlacementTrialTests {
    @Test(
        "every function of the catalogue meets its guarantees", .slow,
        arguments: PlacementCatalogue.entries.map(\.facts.name) + ["ring[vnodes=1]", "maglev[table=1009]"], [2, 30])
    func promises(text: String, nodes: Int) throws {
        var plan = PlacementPlan.small
        plan.nodes = nodes
        plan.zones = 3
        var tally = LookupTally()
        let result = try PlacementTrial.run(function: text, plan: plan, sink: &tally)
        #expect(result.isUpheld, "\(result.violations)")
        #expect(result.function == text)
        #expect(tally.lookups == plan.keys)
        #expect(result.balance.keysByNode.reduce(0, +) == plan.keys)
        #expect(result.add.keysMoved > 0 && result.remove.keysMoved > 0)
        #expect(result.memoryBytes > 0)
    }

    @Test(
        "weighted functions distribute keys by weight",
        arguments: PlacementCatalogue.entries.filter(\.facts.takesWeights).map(\.facts.name))
    func weights(name: String) throws {
        let result = try PlacementTrial.run("\(name)[weights=1/2/4]")
        #expect(result.isUpheld, "\(result.violations)")
        let counts = result.balance.keysByNode
        #expect(counts[2] > 2 * counts[0] && counts[5] > 2 * counts[3])
    }

    @Test("over many names, a ring's scaled χ² has the mean of its degrees of freedom")
    func calibration() throws {
        var total = 0.0
        for seed in 1...40 as ClosedRange<UInt64> {
            let plan = PlacementPlan(nodes: 10, keys: 2_000, replicas: 1, repetitions: 1, seed: seed)
            total += try PlacementTrial.run("ring[vnodes=20]", plan).balance.scaledChiSquare
        }
        // 40 × χ² with 9 degrees of freedom: mean 360, standard deviation about 27.
        #expect((250...470).contains(total), "\(total)")
    }

    @Test("the same plan gives the same placement")
    func repeatable() throws {
        let first = try PlacementTrial.run("ring")
        let second = try PlacementTrial.run("ring")
        var other = PlacementPlan.small
        other.seed = 12
        let third = try PlacementTrial.run("ring", other)
        #expect(first.checksum == second.checksum && first.balance == second.balance)
        #expect(first.balance != third.balance)
    }

    @Test("popular keys are looked up more often, cold lookups are timed, and a window is filled")
    func lookups() throws {
        var plan = PlacementPlan.small
        plan.distribution = .zipfian(theta: 0.99, scrambled: false)
        plan.coldRounds = 1
        plan.windowNanoseconds = 20_000_000
        var tally = LookupTally()
        let result = try PlacementTrial.run(function: "jumpback", plan: plan, sink: &tally)
        #expect(tally.nanoseconds > 0 && tally.lookups >= plan.keys && tally.lookups % plan.keys == 0)
        #expect((result.coldLookupNanoseconds ?? 0) > 0)
        let keys = try PlacementKeys(plan, count: 1_000)
        #expect(keys.lookups.count { $0 == keys.hashes[0] } > 50)
    }

    @Test("the bound on χ² is within 4 % of the table's", arguments: [(1, 10.83), (9, 27.88), (99, 148.23)])
    func quantile(freedom: Int, atOneInAThousand: Double) {
        let value = ChiSquareTail.quantile(degreesOfFreedom: freedom, deviate: 3.0902)
        #expect(abs(value - atOneInAThousand) < 0.04 * atOneInAThousand)
    }

    @Test(
        "errors name the invalid part of a variant",
        arguments: [
            ("ring[vnodes]", .options(.malformed("ring[vnodes]"))),
            ("jump[vnodes=1]", .options(.unknownOption("vnodes", system: "jump", valid: ["zones", "churn-ms"]))),
            ("ring[vnodes=x]", .options(.invalidValue(option: "vnodes", value: "x", valid: "1...65536"))),
        ] as [(String, PlacementError)])
    func errors(text: String, expected: PlacementError) {
        #expect(throws: expected) { try PlacementTrial.run(text) }
    }

    @Test("the error for an invalid plan names the parameter")
    func badPlan() {
        #expect(throws: PlacementError.planOutOfRange(name: "nodes", value: 1, allowed: 2...100_000)) {
            try PlacementTrial.run("jump", PlacementPlan(nodes: 1))
        }
    }
}
