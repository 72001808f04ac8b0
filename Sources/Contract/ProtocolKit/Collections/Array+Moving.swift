extension Array {
    /// Reverses the order by moving elements. The library's `reverse()` copies them, and copying a generic effect costs
    /// more than executing it.
    @inlinable
    package mutating func reverseByMoving() {
        withUnsafeMutableBufferPointer { elements in
            guard var first = elements.baseAddress, elements.count > 1 else { return }
            var last = first + (elements.count - 1)
            withUnsafeTemporaryAllocation(of: Element.self, capacity: 1) { room in
                guard let spare = room.baseAddress else { return }
                while first < last {
                    spare.moveInitialize(from: first, count: 1)
                    first.moveInitialize(from: last, count: 1)
                    last.moveInitialize(from: spare, count: 1)
                    first += 1
                    last -= 1
                }
            }
        }
    }
}
