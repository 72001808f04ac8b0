extension LatencyHistogram {
    /// The histogram without a part of its values, which was counted in the same layout.
    package func subtracting(_ part: LatencyHistogram) -> LatencyHistogram {
        guard part.layout == layout else { return self }
        var removed = part
        removed.unpack()
        var rest = LatencyHistogram(layout: layout)
        forEachCounter { index, count in
            let value = Swift.min(layout.highestValue(ofCounter: index), largest)
            rest.record(value, count: count - Swift.min(count, removed.counts[index]))
        }
        return rest.packed
    }

    /// The counts from each of some rising bounds up to the next, to the layout's precision.
    ///
    /// The first and the last bucket also take the values beyond them, so the counts add up to ``totalCount``.
    package func counts(between bounds: [UInt64]) -> [UInt64] {
        precondition(bounds.count > 1, "a bucket has two bounds")
        var buckets = [UInt64](repeating: 0, count: bounds.count - 1)
        var bucket = 0
        forEachCounter { index, count in
            let value = Swift.min(layout.highestValue(ofCounter: index), largest)
            while bucket + 1 < buckets.count, value >= bounds[bucket + 1] { bucket += 1 }
            buckets[bucket] &+= count
        }
        return buckets
    }
}
