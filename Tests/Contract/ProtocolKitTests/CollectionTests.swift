import ProtocolKit
import Testing

@Suite("The queue and the heap")
struct CollectionTests {
    @Test("both agree with an array through insertions and removals")
    func orders() {
        var (queue, heap) = (Fifo<Int>(), Heap<Int>())
        var (arrived, sorted) = ([Int](), [Int]())
        for round in 0..<300 {
            for value in (0..<round % 13).map({ ($0 + round) * 7919 % 101 }) {
                queue.append(value)
                heap.insert(value)
                (arrived, sorted) = (arrived + [value], (sorted + [value]).sorted())
            }
            for _ in 0..<round % 14 {
                #expect(queue.popFirst() == (arrived.isEmpty ? nil : arrived.removeFirst()))
                #expect(heap.popFirst() == (sorted.isEmpty ? nil : sorted.removeFirst()))
            }
            #expect(queue.count == arrived.count)
        }
    }
}
