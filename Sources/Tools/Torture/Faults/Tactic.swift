import Records

/// The outlines of episodes. Each aims at a moment that replication has in any protocol, and that chance rarely meets.
enum Tactic: CaseIterable, Hashable {
    /// One node is out for a moment.
    case brief
    /// The leader is out until the others serve, and may have to lead again.
    case failover
    /// A node misses many writes, catches up, and has to lead.
    case laggard
    /// A follower dies again and again while it catches up.
    case flapping
    /// All nodes die at once. The leader may come back last.
    case blackout
    /// Only a bare majority gets some writes, and one node of it must hand them on.
    case bareMajority
    /// A restarted leader must hand such writes on, and is struck while it does.
    case relay
    /// A leader loses the writes that it had sent and not yet synced, and leads on without those who got them.
    case lostTail
    /// A leader with writes that no other node has is elected again, and struck at once (Raft paper, figure 8).
    case comeback
    /// The writers are cut off, so no log falls behind. The leader is then left alone with the readers.
    case idleLeader
    /// Each new leader is struck as soon as it is elected.
    case chase
    /// A paused leader wakes up behind a cut.
    case sleeper
    /// Two leaders, which never hear of each other, take turns with the same followers.
    case rivals
    /// The voters lose power during an election, and the former leader returns before the new one.
    case darkElection
    /// Some links are so slow that messages arrive in a later term.
    case lateNews
    /// A leader hears the others later and later, and then they stop hearing it.
    case fading
    /// Some links fail in one direction, or are slow.
    case badLinks
    /// Any faults overlap, at any events.
    case walk
    /// A node is out for long enough that sessions expire, members are evicted and fallbacks begin.
    case longOutage
    case holder
    case replacement
    /// Any faults overlap at random times. The search doesn't use it, but is measured against it.
    case uniform

    /// How often it is drawn, relative to the others; 0 if a round can't have it.
    func weight(in setting: EpisodeWriter.Setting) -> Int {
        let has = { (kinds: [FaultKind]) in kinds.contains(where: setting.kinds.contains) }
        let stops = setting.kinds.contains(where: \.takesNodeOut)
        let replicates = stops && setting.nodes >= 3
        let crashes = setting.kinds.contains(where: \.isCrash)
        let survivesBlackout = setting.mostDown >= setting.nodes
        // One minority may leave before the other has rejoined.
        let handsOver = setting.mostDown > (setting.nodes - 1) / 2
        // Only slow links leave the time for a fault between two messages of an election.
        let race = setting.hasSlowLinks ? 8 : 3
        switch self {
        case .brief: return stops ? 1 : 0
        case .walk: return stops ? 2 : 0
        case .laggard: return replicates ? 1 : 0
        case .failover, .bareMajority: return replicates ? 3 : 0
        case .flapping: return replicates && crashes ? 1 : 0
        case .chase: return replicates ? race : 0
        case .relay: return replicates && survivesBlackout && crashes ? 1 : 0
        case .lostTail: return replicates && survivesBlackout && has([.powerOff]) && has([.pause, .partition]) ? 1 : 0
        case .comeback: return replicates && survivesBlackout && crashes && has([.pause, .partition]) ? race - 2 : 0
        case .idleLeader: return replicates && has([.partition]) && !setting.readers.isEmpty && handsOver ? 1 : 0
        case .blackout: return crashes ? 3 : 0
        case .sleeper: return replicates && has([.pause]) ? 2 : 0
        case .rivals: return replicates && has([.pause, .partition]) && 2 * setting.mostDown > setting.nodes ? race : 0
        case .darkElection: return replicates && has([.powerOff]) && survivesBlackout ? 2 : 0
        case .lateNews: return setting.nodes >= 3 && has([.delay]) ? 2 : 0
        case .fading: return setting.nodes >= 3 && has([.delay]) ? 1 : 0
        case .badLinks: return has([.oneWay, .delay]) ? 2 : 0
        case .holder: return has([.holder]) ? 1 : 0
        case .longOutage, .replacement, .uniform: return 0
        }
    }

    func episode(in setting: EpisodeWriter.Setting, seed: UInt64) -> Episode {
        var writer = EpisodeWriter(setting, seed: seed)
        switch self {
        case .brief: writer.brief()
        case .failover: writer.failover()
        case .laggard: writer.laggard()
        case .blackout: writer.blackout()
        case .bareMajority: writer.bareMajority()
        case .relay: writer.relay()
        case .lostTail: writer.lostTail()
        case .comeback: writer.comeback()
        case .idleLeader: writer.idleLeader()
        case .chase: writer.chase()
        case .sleeper: writer.sleeper()
        case .rivals: writer.rivals()
        case .flapping: writer.flapping()
        case .darkElection: writer.darkElection()
        case .lateNews: writer.lateNews()
        case .fading: writer.fading()
        case .badLinks: writer.badLinks()
        case .walk: writer.walk(followsEvents: true)
        case .uniform: writer.walk(followsEvents: false)
        case .longOutage: writer.longOutage()
        case .holder: writer.holder()
        case .replacement: writer.replacement()
        }
        writer.release(writer.all)
        return writer.steps
    }
}
