import Testing
import Verification
import Workload

@Suite("The operations of a store's counter-example are a violation by themselves")
struct ShownOperationsTests {
    private static func violation(_ history: [KeyValueOperation], _ model: ConsistencyModel = .linearizable)
        -> ConsistencyViolation?
    {
        if case .violated(let found) = ConsistencyChecker.judge(history: history, model: model) { found } else { nil }
    }

    /// Checks the shown operations by brute force. Leaving out the write of a value makes its readers look wrong. So the
    /// violation must also remain when any of the hidden writes are added back.
    private static func expectProof(_ found: ConsistencyViolation, of history: [KeyValueOperation], seed: UInt64) throws
    {
        let example = found.counterexample()
        let comment: Comment = "seed \(seed): \(example.text)\n\(history)"
        try #require(
            example.events.count == found.operations.count && found.operations.allSatisfy(history.contains), comment)
        try #require(example.events.count { $0.isOffender == true } == 1, comment)
        try #require(!BruteForceConsistency.holds(found.model, found.operations), comment)
        let hidden = history.filter { $0.kind != .get && $0.outcome != .mismatch && !found.operations.contains($0) }
        try #require(!hasExcuse(found, among: hidden[...], with: []), comment)
    }

    private static func hasExcuse(
        _ found: ConsistencyViolation, among hidden: ArraySlice<KeyValueOperation>, with added: [KeyValueOperation]
    ) -> Bool {
        guard let next = hidden.first else { return BruteForceConsistency.holds(found.model, found.operations + added) }
        return [added, added + [next]].contains { hasExcuse(found, among: hidden.dropFirst(), with: $0) }
    }

    @Test(
        "the shown operations aren't linearizable",
        arguments: LinearizabilityPropertyTests.mixes + [
            .init(kinds: [.get, .put, .compareAndSet, .compareAndSet, .compareAndSet], hasDistinctValues: true)
        ])
    func linearizability(mix: LinearizabilityPropertyTests.Mix) throws {
        var violations = 0
        for seed in 0..<400 as Range<UInt64> {
            var random = RandomHistory(seed: seed, kinds: mix.kinds, hasDistinctValues: mix.hasDistinctValues)
            var history = random.correct(count: 3 + Int(seed % 6), overlap: 1 + Int(seed % 5 / 3))
            for _ in 0..<4 { history = random.mutated(history) }
            guard let found = Self.violation(history) else { continue }
            try Self.expectProof(found, of: history, seed: seed)
            violations += 1
        }
        #expect(violations > 20)
    }

    @Test("the shown operations break the weaker model", arguments: ConsistencyPropertyTests.mixes)
    func weakerModel(mix: ConsistencyPropertyTests.Mix) throws {
        var violations = 0
        for seed in 0..<200 as Range<UInt64> {
            var random = WeakHistory(seed: seed, kinds: mix.kinds, hasDistinctValues: mix.hasDistinctValues)
            let history = random.history(count: 3 + Int(seed % 6))
            guard let found = Self.violation(history, mix.model) else { continue }
            try Self.expectProof(found, of: history, seed: seed)
            violations += 1
        }
        #expect(violations > 0)
    }

    @Test("a lost compare-and-set is shown, however many came before it", arguments: [1, 500] as [UInt64])
    func lostUpdate(count: UInt64) throws {
        var history: [KeyValueOperation] = [.put(0, 1, by: 0, (1, 2))]
        history += (1...count).map { .compareAndSet(0, from: $0, to: $0 + 1, .ok, by: 1, (10 * $0, 10 * $0 + 1)) }
        history.append(.get(0, returning: count, by: 2, (9_000, 9_001)))
        let found = try #require(Self.violation(history))
        #expect(found.operations == history.suffix(3) && found.offender == history.last)
    }

    @Test("a lost increment is shown as two increments with the same answer")
    func lostIncrement() throws {
        let history: [KeyValueOperation] = (1...200 as ClosedRange<UInt64>).map {
            .increment(0, returning: Int64(min($0, 199)), by: 0, (10 * $0, 10 * $0 + 1))
        }
        let found = try #require(Self.violation(history))
        #expect(found.operations == history.suffix(2) && found.offender == history.last)
    }

    @Test("a read that contradicts the recorded order is shown with the write before it")
    func recordedOrder() throws {
        var history: [KeyValueOperation] = [.put(0, 1, by: 0, (1, 2))]
        history += (1...20 as ClosedRange<UInt64>).map {
            .get(0, returning: $0 < 20 ? 1 : 0, by: 1, (10 * $0, 10 * $0 + 1))
        }
        let verdict = OrderWitness.check(history: history, positions: Array(1...21))
        let events = try #require(verdict.counterexample).events
        #expect(events.first?.label == "put k0 #1" && events.last?.isOffender == true)
    }
}
