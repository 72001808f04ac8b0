/// An array that grows to include any index written; unwritten elements have the initial value. Invariants use it for
/// their state per node or slot.
public struct GrowingArray<Element: Sendable>: Sendable {
    @usableFromInline var elements: [Element] = []
    @usableFromInline let initial: Element

    /// Creates an array whose elements all have the initial value.
    @inlinable
    public init(of initial: Element) { self.initial = initial }

    /// One more than the highest index written.
    @inlinable
    public var count: Int { elements.count }

    /// The element at a non-negative index.
    @inlinable
    public subscript(place: Int) -> Element {
        // A coroutine that isn't inlined allocates its frame, and one with two yields is never inlined.
        @inline(__always) get { place < elements.count ? elements[place] : initial }
        @inline(__always) _modify {
            while elements.count <= place { elements.append(initial) }
            yield &elements[place]
        }
    }
}
