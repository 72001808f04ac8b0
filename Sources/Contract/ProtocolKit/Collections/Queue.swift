/// A FIFO queue that moves its elements and never copies them. It allocates only while it grows.
@usableFromInline
package struct Queue<Element> {
    @usableFromInline var arrived: [Element]
    /// The oldest elements in reverse order, so that removing one leaves nothing to destroy.
    @usableFromInline var leaving: [Element] = []

    @inlinable package init(_ elements: [Element] = []) { arrived = elements }

    @inlinable package var isEmpty: Bool { leaving.isEmpty && arrived.isEmpty }

    @inlinable package var count: Int { leaving.count + arrived.count }

    @inlinable package mutating func append(_ element: consuming Element) { arrived.append(element) }

    /// Removes the first element, if it meets a condition.
    @inlinable
    package mutating func popFirst(if isDue: (borrowing Element) -> Bool = { _ in true }) -> Element? {
        if leaving.isEmpty {
            swap(&leaving, &arrived)
            leaving.reverseByMoving()
        }
        return !leaving.isEmpty && isDue(leaving[leaving.count - 1]) ? leaving.removeLast() : nil
    }
}
