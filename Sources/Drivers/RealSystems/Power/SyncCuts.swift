/// Plans losses of power between the syncs of one write. A loss at an answer never shows how a half-done write is recovered.
struct SyncCuts {
    private static let most = 4

    /// The kind of write that takes the most syncs, and their number.
    let kind: Int
    let syncs: Int
    /// Whether the syncs of all members count together. Otherwise each member only has a copy of the write.
    private let spansKeys: Bool
    private var done = 0

    /// Nil if one sync is enough for each kind.
    init?(_ writes: [FollowedWrite], spansKeys: Bool) {
        let counts = Dictionary(grouping: writes, by: \.kind).mapValues {
            Self.usualSyncs(of: $0, spansKeys: spansKeys)
        }
        // Among equals, a write to an old key has most to lose.
        let kinds = counts.keys.filter { counts[$0] == counts.values.max() }.sorted()
        guard let kind = kinds.first(where: { $0 > 0 }) ?? kinds.first, let syncs = counts[kind], syncs > 1 else {
            return nil
        }
        self.kind = kind
        self.syncs = syncs
        self.spansKeys = spansKeys
    }

    /// Work in the background adds syncs to some writes. Of transactions, only some may span several members.
    private static func usualSyncs(of writes: [FollowedWrite], spansKeys: Bool) -> Int {
        guard spansKeys else { return writes.flatMap(\.passes.values).min() ?? 0 }
        let totals = writes.map { $0.passes.values.reduce(0, +) }.sorted()
        return totals[3 * (totals.count - 1) / 4]
    }

    var neededLosses: Int { min(syncs - 1, Self.most) - done }

    /// Whether a member may sync before the next loss. The first comes before the last sync, and each further one earlier.
    func allowsSync(of member: Int, after passes: [Int: Int]) -> Bool {
        let passed = spansKeys ? passes.values.reduce(0, +) : passes[member, default: 0]
        return passed < syncs - 1 - done
    }

    mutating func noteLoss() { done += 1 }
}
