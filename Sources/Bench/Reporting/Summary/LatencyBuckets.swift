import Measurement
import Records

/// Round bounds on a logarithmic axis, in nanoseconds.
enum LatencyBuckets {
    /// The bounds within a power of ten, in tenths, from fine to coarse.
    private static let ladders: [[UInt64]] = [
        [10, 12, 15, 20, 25, 30, 40, 50, 60, 80], [10, 15, 20, 30, 50, 70], [10, 20, 50], [10, 30], [10],
    ]

    /// The bounds of the finest ladder that needs at most `most` buckets for a range.
    static func bounds(around range: ClosedRange<UInt64>, most: Int = .max) -> [UInt64] {
        var bounds: [UInt64] = []
        for ladder in ladders {
            let powers = sequence(first: UInt64(1)) { $0 * 10 }.prefix(17)
            let all = [0] + powers.flatMap { power in ladder.map { $0 * power / 10 } }.uniqued() + [.max]
            let first = all.lastIndex { $0 <= range.lowerBound } ?? 0
            let last = all.firstIndex { $0 > range.upperBound } ?? all.count - 1
            bounds = Array(all[first...last])
            if bounds.count - 1 <= most { break }
        }
        return bounds
    }
}
