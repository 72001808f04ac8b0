/// A growing set of values that gives a new value's summed distance to all in it, in logarithmic time.
///
/// It is a Fenwick tree (Fenwick 1994) of counts and sums by rank.
struct RankedValues {
    struct Value {
        /// The difference from the median, so that a constant series has no rounding errors.
        fileprivate var offset: Double
        /// The place in ascending order, from 1.
        fileprivate var rank: Int
        /// The sum of the distances to all values of the series.
        var distanceToAll: Double
    }

    private var tree: [(count: Double, sum: Double)]
    private var all = (count: 0.0, sum: 0.0)

    /// An empty set for the values of a series of this length.
    init(count: Int) { tree = Array(repeating: (0, 0), count: count + 1) }

    /// The values of a series, in its order.
    static func of(_ series: ArraySlice<Double>) -> [Value] {
        let ascending = series.indices.sorted { series[$0] < series[$1] }
        guard !ascending.isEmpty else { return [] }
        let middle = series[ascending[ascending.count / 2]]
        let sum = series.reduce(0) { $0 + ($1 - middle) }
        var values = series.map { Value(offset: $0 - middle, rank: 0, distanceToAll: 0) }
        var below = 0.0
        for (lower, index) in ascending.enumerated() {
            let offset = series[index] - middle
            values[index - series.startIndex] = Value(
                offset: offset, rank: lower + 1,
                distanceToAll: offset * Double(2 * lower - series.count) + sum - 2 * below)
            below += offset
        }
        return values
    }

    /// Adds a value, and returns the sum of its distances to those that were added before.
    mutating func insert(_ value: Value) -> Double {
        var below = (count: 0.0, sum: 0.0)
        var node = value.rank
        while node > 0 {
            below = (below.count + tree[node].count, below.sum + tree[node].sum)
            node &= node - 1
        }
        let distance = value.offset * (2 * below.count - all.count) + all.sum - 2 * below.sum
        node = value.rank
        while node < tree.count {
            tree[node] = (tree[node].count + 1, tree[node].sum + value.offset)
            node += node & -node
        }
        all = (all.count + 1, all.sum + value.offset)
        return distance
    }
}
