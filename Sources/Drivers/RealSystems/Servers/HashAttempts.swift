import ProtocolKit

/// Bounds how often members are asked for all their data.
struct HashAttempts {
    /// Whether all members have given the same hash, or one can give none.
    var isDone = false
    private var attempts: [UInt64] = []

    /// Counts an attempt if one is due: up to six in the first 12 s. After the first two, they are a second apart.
    mutating func begin(at now: UInt64) -> Bool {
        guard !isDone, attempts.count < 6, attempts.count < 2 || now >= (attempts.last ?? 0) + .seconds(1),
            now < (attempts.first ?? now) + .seconds(12)
        else { return false }
        attempts.append(now)
        return true
    }
}
