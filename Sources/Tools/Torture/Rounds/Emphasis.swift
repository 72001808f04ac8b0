import Records
import Workload

/// What a round on a replicated store is made for. Some tactics work only under a load that chance rarely draws.
enum Emphasis {
    /// Many writes to many keys, which a node misses.
    case bulk
    /// Slow links leave time for a fault between two messages.
    case slowLinks
    /// Slow syncs leave time for a loss of power between a message and its sync.
    case slowSyncs
    /// Readers stay with a deposed leader, while writers turn to the new one.
    case staleReads

    /// The rounds take turns. Those without an emphasis draw everything.
    private static let turns: [Emphasis?] = [
        .slowSyncs, nil, nil, .bulk, .staleReads, .slowLinks, nil, nil,
        .slowSyncs, nil, .bulk, .staleReads, .slowLinks, .bulk, nil, nil,
    ]

    static func of(round number: Int) -> Emphasis? { turns[number % turns.count] }

    /// The kinds of fault that it uses; empty if it can't do with these.
    func kinds(among possible: [FaultKind]) -> [FaultKind] {
        switch self {
        case .bulk, .slowLinks: possible.filter(\.takesNodeOut)
        case .slowSyncs: possible.contains(.powerOff) ? possible.filter { $0.takesNodeOut && $0 != .kill } : []
        case .staleReads: possible.filter { [.pause, .partition, .delay].contains($0) }
        }
    }

    /// The tactics of its first episodes.
    func openings(_ random: inout SeededGenerator) -> [Tactic] {
        switch self {
        case .bulk: [random.pick([.laggard, .flapping])]
        case .slowLinks: random.shuffled([.comeback, .rivals, random.pick([.relay, .comeback])])
        case .slowSyncs: random.shuffled([.comeback, .lostTail])
        case .staleReads: random.shuffled([.fading, .idleLeader, .idleLeader])
        }
    }
}
