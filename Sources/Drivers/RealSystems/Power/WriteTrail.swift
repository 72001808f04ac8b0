/// Chooses the write after which no more syncs pass, among those that go out one at a time before a loss of power.
///
/// The next sync would make up for a write that wasn't durable. So the last write should be one that looks like that.
struct WriteTrail {
    struct Write {
        /// Whether a sync has passed between its request and its answer, or a file with `O_DSYNC` has changed.
        var hasSync: Bool
        /// Whether it has left changes in a file that is synced at other times, or no majority has synced it.
        var isDoubtful: Bool
    }

    /// How many writes are needed, and how many are possible.
    private let bounds: ClosedRange<Int>
    private(set) var count = 0
    private var hasCleanWrite = false
    private var hasDoubtfulWrite = false
    /// Whether each kind of write has had a turn, or one has lacked a sync.
    private(set) var isTelling = false

    init(_ bounds: ClosedRange<Int>) { self.bounds = bounds }

    /// Takes a write that has ended, and returns whether another should follow.
    ///
    /// - Parameter timeShare: how much of the usual time for all writes has passed.
    mutating func goesOn(after write: Write, timeShare: Double) -> Bool {
        count += 1
        if !write.hasSync || 2 * count >= bounds.lowerBound { isTelling = true }
        guard write.hasSync, count < bounds.upperBound else { return false }
        // A sound store may leave changes that no answer depends on. So only the second half of the writes can end by one.
        let isLate = 2 * count > bounds.lowerBound && (2 * count > bounds.upperBound || timeShare > 0.5)
        if write.isDoubtful, hasCleanWrite, isLate { return false }
        if write.isDoubtful { hasDoubtfulWrite = true } else { hasCleanWrite = true }
        guard isTelling else { return timeShare < 10 }
        guard count >= bounds.lowerBound else { return timeShare < 3 }
        // A doubtful write may come again with the next turn of its kind.
        return timeShare < (hasDoubtfulWrite && hasCleanWrite ? 2 : 1)
    }
}
