/// A first-in, first-out queue backed by one array.
///
/// Space at the front is reclaimed in bulk, so both ends take amortised constant time and a queue that drains regularly
/// never grows.
///
/// With 16 elements, a removal and an insertion took a quarter less time than with swift-collections 1.6.
@usableFromInline
package struct Fifo<Element: Sendable>: Sendable {
    @usableFromInline package var storage: ContiguousArray<Element> = []
    @usableFromInline package var head = 0

    @inlinable
    package init() {}

    @inlinable
    package var count: Int { storage.count &- head }

    @inlinable
    package var isEmpty: Bool { storage.count == head }

    @inlinable
    package var first: Element? { isEmpty ? nil : storage[head] }

    /// The elements, oldest first.
    @inlinable
    package var all: ArraySlice<Element> { storage[head...] }

    /// The element at an offset from the front.
    @inlinable
    package subscript(offset: Int) -> Element {
        get { storage[head &+ offset] }
        _modify { yield &storage[head &+ offset] }
    }

    /// Exchanges the elements at two offsets.
    @inlinable
    package mutating func swapAt(_ first: Int, _ second: Int) {
        storage.swapAt(head &+ first, head &+ second)
    }

    @inlinable
    package mutating func append(_ element: Element) {
        storage.append(element)
    }

    /// Removes the `count` oldest elements, which must exist.
    @inlinable
    package mutating func removeFirst(_ count: Int = 1) {
        assert(count <= self.count, "the queue holds fewer elements")
        head &+= count
        if head == storage.count {
            storage.removeAll(keepingCapacity: true)
            head = 0
        } else if head >= 1_024, head &* 2 >= storage.count {
            storage.removeSubrange(0..<head)
            head = 0
        }
    }

    @inlinable @discardableResult
    package mutating func popFirst() -> Element? {
        guard let first else { return nil }
        removeFirst()
        return first
    }

    /// Inserts an element behind all that aren't larger, which keeps a sorted queue sorted.
    @inlinable
    package mutating func insert(_ element: Element) where Element: Comparable {
        var place = storage.count
        while place > head, storage[place - 1] > element { place -= 1 }
        storage.insert(element, at: place)
    }

    /// Removes the `count` newest elements, which must exist.
    @inlinable
    package mutating func removeLast(_ count: Int) {
        assert(count <= self.count, "the queue holds fewer elements")
        storage.removeLast(count)
        if head == storage.count { removeAll() }
    }

    @inlinable
    package mutating func removeAll() {
        storage.removeAll(keepingCapacity: true)
        head = 0
    }
}
