import LoopbackRuntime

/// One Sentinel's answers about a primary.
struct SentinelView {
    let map: RedisMap
    /// The answer to `SENTINEL MASTER`; empty if the user may not ask.
    let facts: [String: String]
    /// The answer to `SENTINEL SENTINELS`; nil if the user may not ask.
    let peers: [[String: String]]?

    var primary: SocketAddress { map.primaries[0].endpoint.address }
    var isFailingOver: Bool { facts["flags"]?.contains("failover_in_progress") == true }

    /// The number of the primary's Sentinels, with this one; nil if the user may not ask.
    var sentinels: Int? {
        (peers?.count ?? facts["num-other-sentinels"].flatMap { UInt16($0) }.map(Int.init)).map { $0 + 1 }
    }

    /// The number of Sentinels that this one reaches, with itself.
    var reached: Int { 1 + (peers ?? []).count(where: Self.isReached) }

    /// Sentinels ping each other every second. The flag `s_down` comes too late: by default after 30 s.
    static func isReached(_ peer: [String: String]) -> Bool {
        peer["flags"]?.contains("disconnected") == false
            && peer["last-ok-ping-reply"].flatMap { Int($0) } ?? .max < 2_000
    }
}

/// The views of all Sentinels that answer, which name one primary.
struct SentinelAgreement {
    private let views: [SentinelView]

    /// Fails if there is no view, if they differ, or if one shows a failover.
    init?(_ views: [SentinelView]) {
        guard let first = views.first, views.allSatisfy({ $0.primary == first.primary && !$0.isFailingOver }) else {
            return nil
        }
        self.views = views
    }

    var map: RedisMap { views[0].map }
    var primary: SocketAddress { views[0].primary }

    /// Whether every Sentinel has said that it leads no failover.
    var isOfAll: Bool { views.allSatisfy { !$0.facts.isEmpty && $0.sentinels ?? .max <= views.count } }

    /// Says why other Sentinels may have elected another primary unnoticed; nil if they lack the majority for that.
    var doubt: String? {
        let reached = views.map(\.reached).reduce(views.count, max)
        let total = views.compactMap(\.sentinels).max()
        if let total, 2 * reached >= total { return nil }
        guard let total, views.contains(where: { $0.peers != nil }) else {
            return "the login may not ask whether the Sentinels reach each other (it needs +sentinel|sentinels)"
        }
        return "\(total - reached) of the \(total) Sentinels are out of reach"
    }
}
