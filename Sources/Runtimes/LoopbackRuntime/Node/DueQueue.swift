/// A queue of elements that wait for a counter to reach a value. Effects wait for a ticket, and notices for the
/// preceding responses.
///
/// The queue is FIFO. An element behind one with a higher number waits for that one, so it may leave late but never
/// early.
struct DueQueue<Element> {
    private typealias Entries = [(element: Element, number: UInt64)]

    private var arrived: Entries = []
    /// The oldest elements in reverse order, so that removing one moves it out and leaves nothing to destroy.
    private var leaving: Entries = []

    var isEmpty: Bool { leaving.isEmpty && arrived.isEmpty }

    var count: Int { leaving.count + arrived.count }

    mutating func append(_ element: consuming Element, until number: UInt64) {
        arrived.append((element, number))
    }

    /// Removes the first element if it waits for `number` or a lower one.
    mutating func popDue(_ number: UInt64) -> Element? {
        if leaving.isEmpty {
            swap(&leaving, &arrived)
            leaving.reverseByMoving()
        }
        guard !leaving.isEmpty, leaving[leaving.count - 1].number <= number else { return nil }
        return leaving.removeLast().element
    }
}
