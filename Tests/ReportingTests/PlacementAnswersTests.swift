import Records
import Testing

@testable import Reporting

@Suite("The answers about placement")
struct PlacementAnswersTests {
    /// A trial on 100 nodes, in which a joining node must get 1/101 of the keys.
    private func record(
        _ name: String, lookup: Double, fullest: Double = 1.02, memory: Double = 400, moved: Double = 0.0099,
        inVain: Double = 0, anyNode: Bool = true, weights: Bool = false, nodes: Int = 100
    ) -> TrialRecord {
        var record = Fixtures.jump
        record.plan.variant = name
        record.plan.nodes = nodes
        for (figure, value) in [
            ("lookup_ns", lookup), ("balance_max_over_mean", fullest), ("balance_max_over_mean_by_chance", 1.02),
            ("lookup_memory_bytes", memory), ("keys_moved_fraction", moved),
            ("keys_moved_fraction_minimum", 0.0099), ("keys_moved_in_vain", inVain),
            ("removes_any_node", anyNode ? 1 : 0), ("takes_weights", weights ? 1 : 0), ("has_fixed_capacity", 0),
            ("moves_least", inVain == 0 ? 1 : 0),
        ] {
            record.setExtra(figure, value)
        }
        return record
    }

    private var records: [TrialRecord] {
        [
            record("jumpback", lookup: 4, anyNode: false), record("jumpback", lookup: 4.2, anyNode: false),
            record("memento", lookup: 20), record("ring", lookup: 12, fullest: 1.27, memory: 256_000, weights: true),
            record("modulo", lookup: 6, moved: 0.99, inVain: 0.98), record("lonely", lookup: 1, nodes: 1_000),
        ]
    }

    @Test("the answers name the best function for each use case, with its measurement")
    func sentences() {
        #expect(
            PlacementAnswers.sentences(for: records) == [
                "For a fixed set of 100 nodes, jumpback is the fastest: 4.20 ns a lookup (4 ns to 4.20 ns in 2 runs). "
                    + "modulo takes 1.4 times as long.",
                "Where any of 100 nodes may fail, memento is the only suitable one measured: 20 ns a lookup (measured once).",
                "Where nodes differ in weight and any may fail, ring is the only suitable one measured: 12 ns a lookup "
                    + "(measured once).",
                "The fullest node has from 1.02 times its share of the keys with jumpback to 1.27 times with ring; keys "
                    + "thrown at random give 1.02.",
                "Lookups read from 400 B of memory with jumpback to 250 KiB with ring.",
                "When a node joins, 0.99 % of the keys must move. modulo moves 99 %; the others move a key only to or from "
                    + "the changed node.",
            ])
    }

    @Test("the capability table has a row for each function")
    func capabilities() {
        let table = PlacementAnswers.capabilities(for: records)
        #expect(table.rows.map(\.[0]) == ["jumpback", "memento", "ring", "modulo"])
        #expect(table.rows.allSatisfy { $0.count == table.titles.count })
        #expect(table.rows[0][1] == "the last only" && table.rows[2][2] == "yes" && table.rows[3][4] == "no")
    }

    @Test("the answers are empty without placement trials, and for older records that lack the figures")
    func missing() {
        #expect(PlacementAnswers.sentences(for: []).isEmpty)
        #expect(PlacementAnswers.sentences(for: [Fixtures.raft]).isEmpty)
        #expect(PlacementAnswers.sentences(for: [Fixtures.jump]).isEmpty)
    }
}
