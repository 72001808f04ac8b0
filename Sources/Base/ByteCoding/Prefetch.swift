import CLinux

/// Asks the processor to load some bytes into its cache. It reads nothing, so they may lie beyond an allocation.
@usableFromInline @_effects(releasenone)
package func prefetch(_ start: UnsafeRawPointer, bytes: Int) {
    var offset = 0
    while offset < bytes {
        clinux_prefetch(start + offset)
        offset &+= 64
    }
}

extension ContiguousArray {
    /// Asks the processor to load an element into its cache, if there is one at that place.
    @inlinable @inline(__always)
    package func prefetch(_ place: Int) {
        withUnsafeBufferPointer {
            guard place < $0.count, let base = $0.baseAddress else { return }
            ByteCoding.prefetch(base + place, bytes: MemoryLayout<Element>.stride)
        }
    }
}
