/// When any member has called a sync. A write can be durable only if one lies between its request and its answer.
struct SyncTimes: Sendable {
    private static let most = 200_000

    private var times: [UInt64] = []
    /// Syncs until then may be missing.
    private var start: UInt64 = 0

    mutating func note(_ time: UInt64) {
        if times.count == Self.most { forget(until: times[Self.most / 2]) }
        times.append(time)
    }

    mutating func forget(until time: UInt64) {
        start = max(start, time)
        times.removeAll { $0 <= time }
    }

    /// - Parameter writes: when each was sent and answered.
    func countUnsynced(_ writes: [Range<UInt64>]) -> Int {
        var later = times[...]
        return writes.filter { $0.lowerBound > start }.sorted { $0.lowerBound < $1.lowerBound }.count { write in
            later = later.drop { $0 < write.lowerBound }
            return later.first ?? .max > write.upperBound
        }
    }
}
