import ProtocolKit

/// A queue of elements that wait for a counter to reach a value. Effects wait for a ticket, and notices for the
/// preceding responses.
///
/// The queue is FIFO. An element behind one with a higher number waits for that one, so it may leave late but never
/// early.
struct DueQueue<Element> {
    private var entries = Queue<(element: Element, number: UInt64)>()

    var isEmpty: Bool { entries.isEmpty }

    var count: Int { entries.count }

    mutating func append(_ element: consuming Element, until number: UInt64) { entries.append((element, number)) }

    /// Removes the first element if it waits for `number` or a lower one.
    mutating func popDue(_ number: UInt64) -> Element? { entries.popFirst { $0.number <= number }?.element }
}
