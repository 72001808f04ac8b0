import ByteCoding
import Testing
import Workload

@testable import Database

@Suite("The ordered table")
struct OrderedTableTests {
    private func listed(_ table: OrderedTable<PlainValue>, from key: Bytes = "") -> [[Bytes]] {
        var items: [[Bytes]] = []
        table.visit(from: Partitioning.range.position(of: key), key) {
            items.append([$0.key, Bytes($0.value.bytes)])
            return true
        }
        return items
    }

    @Test("it holds what a sorted dictionary holds, also after a split", arguments: 1...4 as ClosedRange<UInt64>)
    func model(seed: UInt64) throws {
        var (random, table, model) = (SeededGenerator(seed: seed), OrderedTable<PlainValue>(), [Bytes: Bytes]())
        for step in 0..<2_000 {
            // Half of the keys share their first eight bytes.
            let key = Bytes((random.chance(0.5) ? "5-shared-" : "") + "\(random.below(400))")
            let position = Partitioning.range.position(of: key)
            #expect(table.value(at: position, key)?.bytes == model[key]?.array)
            model[key] = random.chance(0.7) ? Bytes("\(step)") : nil
            if let value = model[key] {
                table.set(PlainValue(value), at: position, key)
            } else {
                table.remove(at: position, key)
            }
        }
        let all = model.sorted { $0.key < $1.key }.map { [$0.key, $0.value] }
        #expect(listed(table) == all && listed(table, from: "5-shared-2") == all.filter { !($0[0] < "5-shared-2") })
        let (weight, median) = (table.weight, try #require(table.median))
        let upper = table.split(at: median)
        #expect(listed(upper) == all.filter { !($0[0] < Partitioning.firstKey(at: median)) })
        #expect(listed(table) + listed(upper) == all && table.weight + upper.weight == weight)
        #expect(table.count == listed(table).count && upper.count == listed(upper).count)
    }
}
