import ByteCoding
import KeyValue
import ProtocolKit
import Simulation
import Testing

@testable import LockServices

@Suite("Optimistic updates")
struct OptimisticUpdateTests {
    private func run(_ seeds: ClosedRange<UInt64>, mutation: String?) throws -> SimulationCampaign.Summary {
        var options = SimulationOptions.chaos(for: OptimisticUpdateSystem.self)
        options.mutation = mutation
        options.operations = 100
        options.workload.keyCount = 2
        options.thinkNanoseconds = .milliseconds(2)
        return try SimulationCampaign.run(
            OptimisticUpdateSystem.self, seeds: seeds, options: options, workers: 2, stopsAtFailure: true)
    }

    @Test("no update is lost under faults")
    func keeps() throws {
        let summary = try run(1...3, mutation: nil)
        let wrong = summary.failures + summary.unknown
        #expect(summary.passed == 3, "\(wrong.first.map { "seed \($0.seed): \($0.outcome)" } ?? "")")
        #expect(summary.coverage.crashes > 0)
    }

    @Test(
        "an answer of the wrong type to its read or its write is malformed",
        arguments: [[.done], [.absent, .done], [.absent, .integer(2)]] as [[KeyValueResponse]])
    func misfit(answers: [KeyValueResponse]) throws {
        let (node, now) = (NodeID(0), Now(monotonic: 1, wall: 1))
        var client = try OptimisticUpdateSystem(options: VariantOptions(), mutation: nil)
            .makeClient(number: 0, members: [node], preferred: node, timeoutNanoseconds: 100)
        var effects = ClientEffects<OptimisticClient>()
        client.step(.invoke(OperationID(1), .increment(key: "c", by: 1)), at: now, effects: &effects)
        for answer in answers {
            guard case .request(_, let id, _)? = effects.list.last else { break }
            client.step(.response(answer, to: id, from: node), at: now, effects: &effects)
        }
        #expect(effects.list.contains { if case .complete(_, let end) = $0 { end.isMalformed } else { false } })
    }

    @Test("blind writes are detected")
    func planted() throws {
        #expect(try run(1...8, mutation: "blind-write").failureCount > 0)
    }

    @Test("an update costs exactly a read and a compare-and-set")
    func costs() throws {
        let rows = try CostAudit.run(OptimisticUpdateSystem.self, nodes: [3, 5])
        #expect(rows.count == 4)
        for row in rows { #expect(row.isEqual, "\(row)") }
    }
}
