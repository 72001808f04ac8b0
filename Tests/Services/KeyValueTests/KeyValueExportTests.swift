import ProtocolKit
import Testing
import Verification
import Workload

@testable import KeyValue

@Suite("The exported history of a store")
struct KeyValueExportTests {
    @Test("the listed history names clients as faults do, and shows no answer to a read that failed")
    func listing() throws {
        var judge = KeyValueJudge(options: WorkloadOptions(mix: try OperationMix(parsing: "get=1")))
        let read = KeyValueNote(.get, .register, 0, argument: 0)
        judge.record(client: 2, user: 2, read, .failed, result: 0, sent: 1, received: 2)
        let naming = ClientNaming(of: judge, .interleaved(clients: 3, usersPerClient: 1))
        let event = try #require(naming.applied(toHistory: judge.events).first)
        #expect(event.actor == "c2" && event.label.hasSuffix("→ ? failed") && event.endNanoseconds == 2)
    }

    @Test("random histories keep their verdict", arguments: ConsistencyModel.allCases)
    func random(model: ConsistencyModel) throws {
        let options = WorkloadOptions(mix: try OperationMix(parsing: "get=1"))
        var violations = 0
        for seed in 0..<200 as Range<UInt64> {
            var random = SeededGenerator(seed: seed)
            var judge = KeyValueJudge(options: options, promise: model)
            for step in 1...5 as ClosedRange<UInt64> {
                let kind: KeyValueOperation.Kind =
                    step == 1 ? .put : [.get, .put, .delete, .compareAndSet][random.below(4)]
                let outcomes: [KeyValueOperation.Outcome] = [
                    .ok, .ok, .failed, .indeterminate, kind == .compareAndSet ? .mismatch : .ok,
                ]
                judge.record(
                    client: 0, user: Int(step % 2), KeyValueNote(kind, .register, 0, argument: step),
                    outcomes[random.below(5)],
                    result: random.below(3 as UInt64), sent: 10 * step, received: 10 * step + random.below(15 as UInt64)
                )
            }
            var chunks: ArraySlice<[UInt8]> = []
            judge.jepsenHistory().write { chunks.append($0) }
            let read = try HistoryReader(model: .kv, failedCompareAndSet: .mismatch).read { chunks.popFirst() ?? [] }
            let before = judge.verdicts(budgetNanoseconds: .seconds(60))[0].verdict
            let after = ConsistencyChecker.check(history: read.operations, model: model)
            try #require(before.isViolated == after.isViolated, "seed \(seed): \(judge.history)")
            if before.isViolated { violations += 1 }
        }
        #expect((20...180).contains(violations))
    }
}
