/// Counts how often each kind of staked write has had its turn before a loss of power.
struct StakeTurns {
    private(set) var complete = 0
    private var start: UInt64
    private var latest: UInt64 = 0

    init(since start: UInt64) { self.start = start }

    /// Takes when the latest ended write of each kind was sent, and returns whether one has ended since the last call.
    mutating func note(_ sent: [UInt64]) -> Bool {
        guard let newest = sent.max(), newest > latest else { return false }
        latest = newest
        if sent.allSatisfy({ $0 > start }) {
            complete += 1
            start = newest
        }
        return true
    }
}
