import ProtocolKit
import Simulation
import Testing

@testable import Consensus

@Suite("Dynamo's costs")
struct DynamoCostTests {
    @Test("with as many replicas as nodes a write and a read cost 2(N−1) messages")
    func messages() throws {
        let system = try DynamoSystem(options: VariantOptions([("n", "7")]))
        for nodes in [3, 5, 7] {
            #expect(system.costs(nodes: nodes).map(\.messages) == Array(repeating: 2 * (nodes - 1), count: 3))
        }
    }

    @Test("a forwarded request costs 6 delays and 2N messages, and no extra syncs")
    func forwarded() throws {
        let rows = try CostAudit.run(
            DynamoSystem.self, variant: Variant(parsing: "dynamo[n=2,routing=server]").options, nodes: [9])
        for row in rows {
            // With nine nodes, each replicates few keys, so most requests are forwarded.
            #expect(row.measured?.messageDelays == 6, "\(row)")
            #expect(row.measured?.messages == 4)
            #expect(row.measured?.syncDelays == row.expected.syncDelays)
        }
    }
}
