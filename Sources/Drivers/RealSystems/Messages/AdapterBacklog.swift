/// Keeps new requests from an adapter that still works on several which have timed out.
///
/// Each may occupy a connection of running servers, which their application needs too.
struct AdapterBacklog: Sendable {
    /// Reads and writes count apart, since a server may stall only one kind.
    struct Lane: Hashable {
        let adapter: Int
        let isRead: Bool
    }

    static let mostOverdue = 4

    /// The requests that are overdue since the last success, and when one more may go out although they are too many.
    private var lanes: [Lane: (overdue: Int, nextProbe: UInt64)] = [:]
    private let probeNanoseconds: UInt64

    /// - Parameter probeNanoseconds: how often a request goes out anyway. The overdue ones may wait for a dead server.
    init(probeNanoseconds: UInt64) { self.probeNanoseconds = probeNanoseconds }

    mutating func admits(to lane: Lane, at now: UInt64) -> Bool {
        guard let (overdue, nextProbe) = lanes[lane], overdue >= Self.mostOverdue else { return true }
        guard now >= nextProbe else { return false }
        lanes[lane]?.nextProbe = now + probeNanoseconds
        return true
    }

    mutating func noteTimeout(in lane: Lane) { lanes[lane, default: (0, 0)].overdue += 1 }

    mutating func noteLateAnswer(in lane: Lane) {
        if lanes[lane]?.overdue ?? 0 > 0 { lanes[lane]?.overdue -= 1 }
    }

    mutating func noteSuccess(in lane: Lane) { lanes[lane] = nil }
}
