import ProtocolKit
import Testing

@Suite("The queue, the heap and the owned array")
struct CollectionTests {
    @Test("the queue and the heap agree with an array through insertions and removals")
    func orders() {
        var (queue, heap) = (Fifo<Int>(), Heap<Int>())
        var (arrived, sorted) = ([Int](), [Int]())
        for round in 0..<300 {
            for value in (0..<round % 13).map({ ($0 + round) * 7919 % 101 }) {
                queue.append(value)
                heap.insert(value)
                (arrived, sorted) = (arrived + [value], (sorted + [value]).sorted())
            }
            if !sorted.isEmpty {
                heap.replaceFirst(by: round % 101)
                sorted = (sorted.dropFirst() + [round % 101]).sorted()
            }
            for _ in 0..<round % 14 {
                #expect(queue.popFirst() == (arrived.isEmpty ? nil : arrived.removeFirst()))
                #expect(heap.popFirst() == (sorted.isEmpty ? nil : sorted.removeFirst()))
            }
            #expect(queue.count == arrived.count)
        }
    }

    @Test("an owned array keeps its elements through growth, and releases each once")
    func owned() {
        final class Object {}
        var object = Object()
        do {
            var array = OwnedArray([(0, object)])
            for number in 1..<100 { array.append((number, object)) }
            array[7].0 = -7
            let (last, numbers) = (array.popLast()?.0, array.indices.map { array[$0].0 })
            #expect(last == 99 && numbers == (0..<99).map { $0 == 7 ? -7 : $0 })
        }
        let isAlone = isKnownUniquelyReferenced(&object)
        #expect(isAlone)
    }
}
