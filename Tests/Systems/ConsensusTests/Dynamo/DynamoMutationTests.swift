import ByteCoding
import ProtocolKit
import Simulation
import Testing
import Workload

@testable import Consensus

/// Exposes planted faults with hand-written schedules, which the correct protocol passes.
@Suite("Dynamo's planted faults")
struct DynamoMutationTests {
    @Test(
        "without per-key ordering, a read sees a later write of its connection",
        arguments: [nil, DynamoFault.readOvertakesWrite])
    func readOvertakesWrite(mutation: DynamoFault?) {
        let cluster = DynamoCluster(options: DynamoOptions.with { $0.fault = mutation })
        let tokens = (0..<2 as Range<UInt64>).map { RequestToken(connection: ConnectionID(99), sequence: $0) }
        cluster.step(0, .request(.read("k"), tokens[0]))
        cluster.step(0, .request(.set("k", "v"), tokens[1]))
        // The newest message arrives first.
        while let newest = cluster.network.indices.last { cluster.deliver(newest) }
        let read: DynamoResponse = mutation == nil ? .absent : .value("v")
        #expect(cluster.answer(to: tokens[0]) == read)
        #expect(cluster.answer(to: tokens[1]) == .done)
    }

    @Test(
        "replicas don't converge if anti-entropy skips half of the partitions",
        arguments: [nil, DynamoFault.skipRange])
    func skipRange(mutation: DynamoFault?) throws {
        var options = DynamoOptions()
        options.hasHints = false
        options.hasReadRepair = false
        options.fault = mutation
        let cluster = DynamoCluster(3, options: options)
        cluster.kill(2)
        for number in 0..<20 { _ = cluster.call(.set(Bytes("k\(number)"), "v"), at: 0) }
        cluster.start(2)
        cluster.wait(.seconds(10))
        let digests = try (0..<3).map { try #require(cluster.nodes[$0]).store.valueDigest }
        #expect((Set(digests).count == 1) == (mutation == nil))
    }
}
