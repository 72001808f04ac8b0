import ProtocolKit
import Testing
import Workload

@testable import Database

@Suite("Options against the partitions that are stored")
struct StoredPartitionsTests {
    /// Starts the first of three nodes, and returns the records that it writes and the reason why it halts.
    private func start(_ options: String, log: [LogRecord] = []) throws -> (log: [LogRecord], halt: String?) {
        let system = try ShardedDatabaseSystem(options: try Variant(parsing: "s[\(options)]").options, mutation: nil)
        var node = system.makeNode(NodeID(0), members: [NodeID(0), NodeID(1), NodeID(2)])
        var (effects, records, halt) = (Effects<DatabaseNode>(), [LogRecord](), String?.none)
        node.step(
            .start(Recovery(incarnation: 1, seed: 1, log: log)), at: Now(monotonic: 1, wall: 1), effects: &effects)
        for effect in effects.list {
            if case .append(let record) = effect { records.append(record) }
            if case .halt(let reason) = effect { halt = reason }
        }
        return (records, halt)
    }

    @Test("other partitions or replicas are refused without a write, and the same or none are taken")
    func changed() throws {
        let log = try start("partitions=8").log
        for options in ["partitions=8", "by=hash", "partitions=8,replicas=3"] {
            #expect(try start(options, log: log).halt == nil)
        }
        for (options, words) in [
            ("partitions=4", "began with partitions=8, not partitions=4"), ("partitions=64", "not partitions=64"),
            ("replicas=1", "didn't begin with replicas=1"),
        ] {
            let refused = try start(options, log: log)
            #expect(refused.halt?.contains(words) == true && refused.log.isEmpty, "\(options)")
        }
    }

    @Test("after any splits and moves only the first number fits, and it fits while a split is half entered")
    func reshaped() {
        func first(_ count: Int) -> PartitionMap { PartitionMap(count: count, replicas: 2, nodes: 3) }
        for seed in UInt64(0)..<40 {
            var random = SeededGenerator(seed: seed)
            let count = 1 + random.below(8)
            var map = first(count)
            for _ in 0..<30 {
                let old = map.partitions[random.below(map.partitions.count)]
                var (state, outbox) = (GroupState(partition: old, partitioning: .hash), [Command]())
                // Even halves begin where the partitions of a larger cluster would.
                let middle = old.id.start + (old.last - old.id.start) / 2 + 1
                let members: [NodeID]? = random.chance(0.5) ? old.members.reversed() : nil
                _ = state.apply(.reshape(position: middle, members: members), fault: nil, outbox: &outbox)
                var entries = [state.partition, state.child?.partition].compactMap(\.self)
                random.shuffle(&entries)
                for entry in entries {
                    map.learn(entry)
                    #expect(map.mayDescend(from: first(count)), "seed \(seed)")
                }
                #expect((1...16).filter { map.mayDescend(from: first($0)) } == [count], "seed \(seed)")
            }
        }
    }
}
