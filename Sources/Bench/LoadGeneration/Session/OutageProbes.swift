/// A driver whose servers may lose a request in silence, and serve later ones on the same connection.
package protocol ProbingDriver {
    /// Sends an operation that is like the load's, and changes nothing that the load reads. It has no deadline.
    ///
    /// - Parameter onService: runs if it is served.
    func probe(by client: Int, at now: UInt64, onService: @escaping (_ now: UInt64) -> Void)
}

/// Decides when the clients on one side probe their servers.
///
/// A user whose request was lost waits for its timeout. If all do, no user would notice that the servers are back.
struct OutageProbes {
    /// The time between two looks. It is shorter than any outage that is reported.
    static let tickNanoseconds: UInt64 = 20_000_000
    static let usualPatienceNanoseconds: UInt64 = 100_000_000
    private static let mostUnserved = 10_000

    private let clients: [Int]
    private let patience: UInt64
    private var turn = 0
    private var unserved = 0
    /// When the latest probe was sent; nil if one has been served since.
    private var sent: UInt64?

    init(clients: [Int], patienceNanoseconds: UInt64) { (self.clients, patience) = (clients, patienceNanoseconds) }

    /// The client that is to probe now, if any. Clients take turns until one is served.
    ///
    /// - Parameter stalled: the time since which users have waited, and none has sent anything.
    mutating func prober(stalledSince stalled: UInt64, at now: UInt64) -> Int? {
        guard now >= max(stalled, sent ?? 0) + patience, unserved < Self.mostUnserved else { return nil }
        if sent != nil { turn += 1 }
        (sent, unserved) = (now, unserved + 1)
        return clients[turn % clients.count]
    }

    mutating func noteService() { (sent, unserved) = (nil, unserved - 1) }
}
