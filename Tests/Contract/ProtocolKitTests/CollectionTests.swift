import ProtocolKit
import Testing

@Suite("The queue and the heap")
struct CollectionTests {
    @Test("both agree with an array through insertions and removals")
    func orders() {
        var (queue, heap) = (Queue([7]), Heap<Int>())
        var (arrived, sorted) = ([7], [Int]())
        for round in 0..<300 {
            for value in (0..<round % 13).map({ ($0 + round) * 7919 % 101 }) {
                queue.append(value)
                heap.insert(value)
                (arrived, sorted) = (arrived + [value], (sorted + [value]).sorted())
            }
            #expect(queue.popFirst { _ in false } == nil)
            for _ in 0..<round % 14 {
                #expect(queue.popFirst() == (arrived.isEmpty ? nil : arrived.removeFirst()))
                #expect(heap.popFirst() == (sorted.isEmpty ? nil : sorted.removeFirst()))
            }
            #expect(queue.count == arrived.count)
        }
    }
}
