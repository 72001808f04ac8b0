import ByteCoding

/// An array with a single owner, for tables that change in every step.
///
/// An `Array` asks the runtime before each change whether it is shared. This one can't be copied, so it needn't ask.
/// Every index is checked.
@usableFromInline
package struct OwnedArray<Element>: ~Copyable {
    /// The first `count` places are initialised.
    @usableFromInline package var base: UnsafeMutablePointer<Element>
    @usableFromInline package var capacity: Int
    @usableFromInline package var count = 0

    @inlinable
    package init() { (base, capacity) = (.allocate(capacity: 8), 8) }

    @inlinable
    package init(_ elements: [Element]) {
        (base, capacity) = (.allocate(capacity: max(1, elements.count)), max(1, elements.count))
        for element in elements { append(element) }
    }

    @inlinable
    deinit {
        base.deinitialize(count: count)
        base.deallocate()
    }

    @inlinable package var indices: Range<Int> { 0..<count }

    @inlinable
    package subscript(place: Int) -> Element {
        @inline(__always) unsafeAddress { UnsafePointer(address(of: place)) }
        @inline(__always) unsafeMutableAddress { address(of: place) }
    }

    @inlinable @inline(__always)
    package func address(of place: Int) -> UnsafeMutablePointer<Element> {
        precondition(UInt(bitPattern: place) < UInt(bitPattern: count), "index out of range")
        return base + place
    }

    /// Asks the processor to load an element into its cache, if there is one at that place.
    @inlinable @inline(__always)
    package func prefetch(_ place: Int) {
        if place < count { ByteCoding.prefetch(base + place, bytes: MemoryLayout<Element>.stride) }
    }

    @inlinable @inline(__always)
    package mutating func append(_ element: consuming Element) {
        if count == capacity { grow() }
        (base + count).initialize(to: consume element)
        count &+= 1
    }

    @inlinable @inline(__always)
    package mutating func popLast() -> Element? {
        guard count > 0 else { return nil }
        count &-= 1
        return (base + count).move()
    }

    @inlinable @inline(never)
    package mutating func grow() {
        let larger = UnsafeMutablePointer<Element>.allocate(capacity: 2 * capacity)
        larger.moveInitialize(from: base, count: count)
        base.deallocate()
        (base, capacity) = (larger, 2 * capacity)
    }
}
