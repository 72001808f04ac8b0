import ProtocolKit

/// The latest failed handshake with each server, which stands for the attempts of all clients for a moment.
///
/// A server may start a process for each attempt. If all clients tried on their own, they would slow its recovery, and
/// so lengthen the outage that they measure.
struct FailedHandshakes {
    /// The time until the next attempt, as a multiple of the latest one's.
    private static let rest: UInt64 = 4
    private static let longestRest = UInt64.milliseconds(100)

    private var latest: [Int: (failure: Failure, rest: UInt64, until: UInt64)] = [:]

    /// Returns nil if the caller should make an attempt.
    mutating func failure(of server: Int, at now: UInt64) -> Failure? {
        guard let known = latest[server] else { return nil }
        guard now >= known.until else { return known.failure }
        latest[server]?.until = now + known.rest
        return nil
    }

    mutating func note(_ failure: Failure, of server: Int, from start: UInt64, to end: UInt64) {
        let rest = min(Self.rest * (end - start), Self.longestRest)
        latest[server] = (failure, rest, end + rest)
    }

    mutating func noteSuccess(of server: Int) { latest[server] = nil }
}
