import ByteCoding
import ProtocolKit
import Testing
import Workload

@testable import FileSystem

@Suite("The blocks of the file system")
struct BlockTests {
    private func contents(_ store: BlockStore) -> [BlockID: [Piece]] {
        store.replicas.mapValues { $0.pieces.map(\.piece) }
    }

    @Test(
        "after a crash at any record, the log gives the replicas as they were before or after the step",
        arguments: 1...4)
    func recovery(seed: Int) throws {
        var (store, random) = (BlockStore(), SeededGenerator(seed: UInt64(seed)))
        var (log, longest, rewritten) = ([LogRecord](), 0, UInt64(0))
        for step in 1...UInt64(150) {
            var effects = Effects<FileNode>()
            let before = contents(store)
            // Block 0 is never dropped, so the log can only be cleaned by moving it.
            let block = BlockID(rawValue: step < 4 ? 0 : 1 + random.below(UInt64(3)))
            if step % 5 == 0 {
                store.clean(slackBytes: 100, effects: &effects)
            } else if step > 3, random.chance(0.3) {
                store.drop(block, effects: &effects)
            } else {
                let ends = [0] + (store.replicas[block]?.pieces.map(\.end) ?? [])
                let start = Version(
                    stamp: Stamp(rawValue: step), length: ends[max(0, ends.count - 1 - random.below(2))])
                store.write([Piece(Bytes("piece \(step)"))], to: block, from: start, effects: &effects)
            }
            for effect in effects.list {
                if case .append(let record) = effect { log.append(record) }
                if case .discardPrefix(let index) = effect { log.removeAll { $0.index <= index } }
                var recovered = BlockStore()
                try recovered.recover(log)
                #expect(contents(recovered) == before || contents(recovered) == contents(store))
            }
            var recovered = BlockStore()
            try recovered.recover(log)
            #expect(contents(recovered) == contents(store) && recovered.usedBytes == store.usedBytes)
            longest = max(longest, log.count)
            rewritten += effects.ownCounts[SystemEvent.replicaRewritten.name] ?? 0
        }
        #expect(rewritten > 0 && longest < 150)
    }

    @Test("a read spans pieces, and fails only if one that it touches is damaged")
    func reading() {
        var replica = BlockReplica(stamp: .zero, firstIndex: .zero)
        replica.write([Piece("abc"), Piece("def"), Piece(data: "ghi", sum: Piece("ghj").sum)], at: 0)
        #expect([1..<5, 3..<6, 5..<7].map { replica.read($0)?.data } == ["bcde", "def", nil])
    }

    @Test("a block's replicas are in different zones, also when a node is dead")
    func zones() {
        var placement = BlockPlacement(nodes: 9, options: FileSystemOptions())
        var used: Set<NodeID> = []
        for number in 1...UInt64(100) {
            let eligible = number % 2 == 0 ? placement.all : placement.all.subtracting(NodeSet(4))
            let nodes = placement.nodes(of: Stamp(lease: number), among: eligible)
            #expect(Set(nodes.map { $0.rawValue % 3 }).count == 3 && eligible.isSuperset(of: NodeSet(nodes)))
            used.formUnion(nodes)
        }
        #expect(used.count == 6)
    }
}
