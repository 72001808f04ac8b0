/// Samples of the time from a release to the next grant. Long runs keep only every second sample, then every fourth,
/// and so on.
struct HandOvers: Sendable {
    private static let limit = 1 << 16

    private var times: [UInt64] = []
    private var count = 0
    /// One sample in `stride` is kept.
    private var stride = 1

    mutating func add(_ nanoseconds: UInt64) {
        defer { count += 1 }
        guard count.isMultiple(of: stride) else { return }
        times.append(nanoseconds)
        guard times.count == Self.limit else { return }
        stride *= 2
        times = times.indices.filter { $0.isMultiple(of: 2) }.map { times[$0] }
    }

    /// The median in nanoseconds; nil if no lock went from one user to another that was waiting.
    var median: UInt64? { times.isEmpty ? nil : times.sorted()[times.count / 2] }
}
