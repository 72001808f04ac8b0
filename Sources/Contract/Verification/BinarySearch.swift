extension RandomAccessCollection where Index == Int {
    /// The first index at which `isBeyond` holds; it must hold from there to the end.
    ///
    /// - Complexity: O(log n).
    @inlinable
    @inline(__always)
    package func partitioningIndex(where isBeyond: (Element) -> Bool) -> Int {
        var low = startIndex
        var high = endIndex
        while low < high {
            let middle = (low + high) / 2
            if isBeyond(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
