/// A bounded sample of the keys whose writes one user has had acknowledged, for reading them back after the load.
///
/// It is spread evenly over the run. A failover loses the newest writes, so it also has the last before each failure.
struct WrittenKeys {
    private static let most = (spread: 64, beforeFailures: 16)

    private var spread: [UInt32] = []
    private var beforeFailures: [UInt32] = []
    private var last: UInt32?
    private var count = 0
    /// One in this many writes is kept. It is a power of two.
    private var interval = 1

    var all: [UInt32] { spread + beforeFailures + (last.map { [$0] } ?? []) }

    mutating func noteWrite(of key: UInt32) {
        (last, count) = (key, count + 1)
        guard count & (interval - 1) == 0 else { return }
        spread.append(key)
        guard spread.count == Self.most.spread else { return }
        for place in 0..<spread.count / 2 { spread[place] = spread[2 * place + 1] }
        spread.removeLast(spread.count / 2)
        interval *= 2
    }

    mutating func noteFailure() {
        if beforeFailures.count < Self.most.beforeFailures, let key = last.take() { beforeFailures.append(key) }
    }
}
