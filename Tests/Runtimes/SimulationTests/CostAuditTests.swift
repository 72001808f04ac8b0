import ProtocolKit
import Simulation
import Synchronization
import Testing

@Suite("Cost audit")
struct CostAuditTests {
    @Test("operations cost what is stated, and the time they take is that of the delays and syncs counted")
    func equal() throws {
        let rows = try CostAudit.run(TallySystem.self, nodes: [1, 2, 3])
        #expect(rows.map(\.nodes) == [1, 1, 1, 2, 2, 2])
        for row in rows {
            #expect(row.isEqual, "\(row)")
            #expect(row.samples > 5)
        }
    }

    @Test("allocations are attributed to their operation, and are nil without a counter")
    func allocations() throws {
        final class Allocator: Sendable {
            let given = Atomic<UInt64>(0)
        }
        let allocator = Allocator()
        // A step lies between two readings, so that each seems to take eight bytes.
        let rows = try CostAudit.run(TallySystem.self, nodes: [1, 2]) {
            allocator.given.wrappingAdd(8, ordering: .relaxed).newValue
        }
        for row in rows {
            let bytes = try #require(row.allocatedBytes)
            #expect(bytes >= 8 && bytes.truncatingRemainder(dividingBy: 8) == 0, "\(row)")
        }
        for cost in rows.filter({ $0.nodes == 1 }).map(\.expected) {
            let byNodes = rows.filter { $0.expected.kind == cost.kind && $0.expected.outcome == cost.outcome }
                .compactMap(\.allocatedBytes)
            #expect(byNodes.count == 2 && byNodes[1] > byNodes[0], "two nodes take more steps than one")
        }
        #expect(try CostAudit.run(TallySystem.self, nodes: [1]).allSatisfy { $0.allocatedBytes == nil })
    }

    @Test("operations are told apart by their outcome, and the overhead of reliable links doesn't count")
    func outcomes() throws {
        let adds = try CostAudit.run(TallySystem.self, nodes: [2]).filter { $0.expected.kind == "add" }
        #expect(adds.map(\.expected.outcome) == ["odd", "even"])
        #expect(abs(adds[0].samples - adds[1].samples) <= 1)
        for row in try CostAudit.run(CourierSystem.self, nodes: [3, 5]) {
            #expect(row.isEqual && row.samples > 5, "\(row)")
        }
    }

    @Test("any deviation from the stated cost is detected")
    func unequal() throws {
        let row = try #require(try CostAudit.run(TallySystem.self, nodes: [2]).first)
        var wrong = Array(repeating: row, count: 6)
        wrong[0].expected.messageDelays += 1
        wrong[1].expected.messages -= 1
        wrong[2].expected.clientMessages = 6
        wrong[3].expected.syncDelays = 0
        wrong[4].agreeing -= 1
        wrong[5].measured?.nanoseconds += 1
        for changed in wrong { #expect(!changed.isEqual, "\(changed)") }
    }
}
