/// A FIFO queue backed by an array, whose consumed prefix is reclaimed periodically.
struct Queue<Element: Sendable>: Sendable {
    private var elements: [Element] = []
    private var head = 0

    var count: Int { elements.count - head }
    var isEmpty: Bool { head == elements.count }
    var first: Element? { head < elements.count ? elements[head] : nil }
    /// The queued elements, first to last.
    var all: ArraySlice<Element> { elements[head...] }

    mutating func append(_ element: Element) { elements.append(element) }

    @discardableResult
    mutating func popFirst() -> Element? {
        guard head < elements.count else { return nil }
        let element = elements[head]
        head += 1
        if head == elements.count {
            elements.removeAll(keepingCapacity: true)
            head = 0
        } else if head >= 1_024, head * 2 >= elements.count {
            elements.removeSubrange(0..<head)
            head = 0
        }
        return element
    }
}

extension Queue where Element: Comparable {
    /// Inserts an element in sorted order, after any equal ones.
    mutating func insert(_ element: Element) {
        var place = elements.count
        while place > head, elements[place - 1] > element { place -= 1 }
        elements.insert(element, at: place)
    }
}
