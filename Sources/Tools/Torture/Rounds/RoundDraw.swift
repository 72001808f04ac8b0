import Harness
import ProtocolKit
import Records
import Workload

/// Draws the rounds of one system, and learns from their outcomes.
struct RoundDraw {
    /// One round in this many sends commands, if the system has players.
    private static let commandPeriod = 8

    /// One in this many has a long outage, if the search has the time for it.
    private static let longOutagePeriod = 32

    private let subject: TortureSubject
    private let options: TortureOptions
    private var random: SeededGenerator
    private var load: LoadDraw
    private var novelty = Novelty()
    private(set) var recoveries = Recoveries()
    private(set) var count = 0
    private var drawnKinds: [FaultKind: Int] = [:]
    private(set) var showsLeader: Bool
    private var hasSeenLeader = false
    private var hasWaitedLong = false
    /// Whether a loss of power has worked. Syncs can then be held, and made slow too.
    private var hasCutPower = false
    private var syncs = SyncAllowance()
    /// Whether only clients have links to the nodes.
    private(set) var hasIndependentNodes: Bool

    init(_ subject: TortureSubject, _ options: TortureOptions) {
        self.subject = subject
        self.options = options
        random = SeededGenerator(seed: options.seed)
        load = LoadDraw(plain: subject.plain, service: subject.entry.service, given: subject.flags)
        showsLeader = subject.hasLeader && !options.isUniform
        hasIndependentNodes = subject.plain.nodes == 1
        recoveries.toleratesOutages = subject.tolerance.model?.tolerated != 0
    }

    mutating func next(with kinds: [FaultKind]) throws -> Round {
        count += 1
        let general = kinds.filter(FaultKind.general.contains)
        let isTurn = (count + subject.place) % Self.commandPeriod == 6 && !options.isUniform
        if subject.hasPlayers, isTurn || general.isEmpty { return try commandRound(with: kinds) }
        if count % Self.longOutagePeriod == 7, let round = longOutage(with: general) { return round }
        // An election takes several round trips, which must fit into its timeout.
        let bearable = Int(recoveries.electionNanoseconds / .milliseconds(6))
        load.mostRoundTripMilliseconds = count > 1 && kinds.contains(.delay) ? bearable : 0
        let emphasis = emphasis(with: general)
        let own =
            options.isUniform
            ? general.filter { $0 != .holder } : emphasis?.kinds(among: general) ?? swarm(from: general)
        load.mostSyncMilliseconds = own.contains(.powerOff) && hasCutPower ? syncs.milliseconds : 0
        let openings = emphasis?.openings(&random) ?? openings(for: own.first)
        for _ in 0..<(options.isUniform ? 0 : 12) {
            let flags = load.flags(for: emphasis, pausingHolder: own == [.holder], &random)
            // Some operations exclude each other, and some systems take no slow links.
            let bare = Round(system: variant(isTight: emphasis == .slowLinks), flags: flags)
            guard var round = try? withFaults(bare, of: own, openings: openings) else { continue }
            // Further faults could repair what the first episode has broken.
            if emphasis == .bulk { round.episodes = Array(round.episodes.prefix(1)) }
            return round
        }
        return try withFaults(Round(system: subject.name, flags: subject.flags), of: own)
    }

    /// A light load with clients on both sides of one long outage; nil if the system or the time allows none.
    private mutating func longOutage(with kinds: [FaultKind]) -> Round? {
        let stops = kinds.filter(\.takesNodeOut)
        guard !options.isUniform, subject.plain.nodes > 1, !stops.isEmpty, options.nanoseconds >= .seconds(30) else {
            return nil
        }
        let longest = Int(min(45, max(12, options.nanoseconds / .seconds(15))))
        let seconds = UInt64(longest - random.below(longest / 4))
        var setting = EpisodeWriter.Setting(
            nodes: subject.plain.nodes, kinds: stops, mostDown: 1, showsLeader: showsLeader)
        setting.longOutageNanoseconds = .seconds(seconds)
        // Neighbouring clients use neighbouring nodes, so one of these is at the node that is cut off.
        setting.cutClients = Array(0..<setting.nodes)
        var flags = load.lightFlags()
        // Connections that have backed off for this long need about as long again.
        flags[.duration] = [DurationText.write(max(recoveries.windowNanoseconds, .seconds(12 * seconds)))]
        flags[.seed] = ["\(options.seed &+ UInt64(count - 1))"]
        let episode = Tactic.longOutage.episode(in: setting, seed: random.next())
        let round = Round(system: subject.name, flags: flags, episodes: [episode])
        return (try? round.plan(in: options.catalogue)) == nil ? nil : round
    }

    private func emphasis(with kinds: [FaultKind]) -> Emphasis? {
        guard !options.isUniform, subject.entry.service.profile.overwrites != nil,
            let emphasis = Emphasis.of(round: count), !emphasis.kinds(among: kinds).isEmpty
        else { return nil }
        return emphasis == .bulk || (subject.plain.nodes >= 3 && !hasIndependentNodes) ? emphasis : nil
    }

    /// A round must use its first kind, which most tactics may have no use for.
    private mutating func openings(for kind: FaultKind?) -> [Tactic] {
        switch kind {
        case .oneWay: [.badLinks]
        case .delay: [random.pick([.badLinks, .fading, .lateNews])]
        default: []
        }
    }

    mutating func shortRound(of kind: FaultKind) throws -> Round {
        guard FaultKind.general.contains(kind) else { return try commandRound(with: [kind]) }
        load.mostSyncMilliseconds = 0
        let drawn = Round(system: subject.name, flags: load.flags(for: nil, pausingHolder: kind == .holder, &random))
        let plain = Round(system: subject.name, flags: subject.flags)
        var round = try (try? withFaults(drawn, of: [kind])) ?? withFaults(plain, of: [kind])
        round.episodes = Array(round.episodes.prefix(1))
        return round
    }

    /// One round that waits for as long as the search has left, up to a minute, if no shorter wait has seen a failover.
    mutating func slowFailover(with kinds: [FaultKind], within nanoseconds: UInt64) -> Round? {
        guard recoveries.seemsToLackFailover, showsLeader, !hasWaitedLong, nanoseconds > .seconds(20) else {
            return nil
        }
        hasWaitedLong = true
        var writer = EpisodeWriter(
            .init(nodes: subject.plain.nodes, kinds: kinds, mostDown: 1, showsLeader: true), seed: random.next())
        writer.stop([writer.leader], by: Array(writer.stops.prefix(1)))
        writer.awaitService()
        writer.release(writer.all)
        let flags: Round.Flags = [.think: ["20ms"], .duration: ["\(10 * min(60, nanoseconds / .seconds(1)))s"]]
        return Round(system: subject.name, flags: flags.merging(subject.flags) { $1 }, episodes: [writer.steps])
    }

    mutating func learn(from outcome: RoundOutcome) {
        if outcome.error != nil || outcome.defect?.kind == .noService {
            load.leastTimeoutMilliseconds = min(2_000, load.leastTimeoutMilliseconds + 200)
        }
        if let delay = outcome.round.duration(of: .syncLatency) {
            syncs.note(
                milliseconds: Int(delay / 1_000_000), roundNanoseconds: outcome.nanoseconds, isProved: outcome.isProved)
        }
        guard let record = outcome.record else { return }
        if outcome.isProved, outcome.faults.contains(where: { $0.form?.powerLoss != nil }) { hasCutPower = true }
        var records = outcome.faults[...]
        let hasOneLeader = Set(outcome.leaders.map(\.node)).count == 1
        for episode in outcome.round.episodes {
            var happened = episode.count
            for (place, step) in episode.enumerated() {
                guard let own = records.first else { return }
                records = records.dropFirst(step.count)
                if own.failure != nil || own.missedCue == true { happened = min(happened, place) }
                guard let outage = step.outage, place <= happened else { continue }
                // A leader that is cut off may go on serving, which is no failover.
                if !(outage.hitsLeader && hasOneLeader) || own.missedCue == true { recoveries.note(outage, own) }
            }
            novelty.note(episode.prefix(happened))
        }
        if let median = record.allOperations.latency.value(atPercentile: 50), record.arrivals.completed > 0 {
            load.medianNanoseconds = min(median, load.medianNanoseconds ?? .seconds(1))
        }
        if !outcome.leaders.isEmpty { hasSeenLeader = true }
        if !hasSeenLeader { showsLeader = false }
        if outcome.faults.contains(where: { $0.failure?.hasPrefix(ServerObservation.independentNodes) == true }) {
            hasIndependentNodes = true
        }
    }

    /// A few kinds, with the one that has been drawn least. A paused holder needs a short lease, so it comes alone.
    private mutating func swarm(from kinds: [FaultKind]) -> [FaultKind] {
        guard let first = kinds.min(by: { drawnKinds[$0, default: 0] < drawnKinds[$1, default: 0] }) else { return [] }
        let stops = kinds.filter(\.takesNodeOut)
        var own = [first]
        if first != .holder, count > 1 { own = (own + random.shuffled(stops).prefix(1 + random.below(2))).uniqued() }
        drawnKinds[first, default: 0] += stops.contains(first) || first == .holder ? 1 : 2
        return own
    }

    /// One of our algorithms mostly gets options under which rare steps, such as snapshots, are frequent.
    ///
    /// - Parameter isTight: whether it takes the smallest values of several draws, so that catching up takes long.
    private mutating func variant(isTight: Bool = false) -> String {
        guard let own = subject.entry.cluster, let chosen = subject.plain.system, isTight || random.chance(0.7) else {
            return subject.name
        }
        let isElected = subject.hasLeader && subject.plain.family == .consensus
        var variant = chosen
        let draws = (0..<(isElected && isTight ? 16 : 1)).flatMap { _ in
            own.system.rareOptions(seed: random.next()).values
        }
        for option in draws.sorted(by: { Int($0.value) ?? 0 < Int($1.value) ?? 0 })
        where variant.options[option.name] == nil {
            variant.options.values.append(option)
        }
        // A safeguard, such as a trial vote before an election, hides defects of the rules behind it.
        if isElected {
            let switches = subject.entry.descriptor.options.filter { $0.kind == .toggle && $0.defaultValue == "on" }
            for option in switches where variant.options[option.name] == nil && random.chance(0.6) {
                variant.options.values.append((option.name, "off"))
            }
        }
        return "\(variant)"
    }

    private mutating func commandRound(with kinds: [FaultKind]) throws -> Round {
        var round = Round(system: variant(), flags: subject.flags)
        if options.flags[.durability] == nil, options.faults == nil, count > Self.commandPeriod, random.chance(0.2) {
            round.flags[.durability] = [random.pick([Durability.buffered, .memory]).rawValue]
        }
        let plan = try round.plan(in: options.catalogue)
        let tolerance = try Tolerance(of: plan, in: options.catalogue)
        let own = kinds.filter { $0 != .holder && (options.faults != nil || tolerance.exclusions[$0] == nil) }
        round.commandFaults = own.filter { !FaultKind.general.contains($0) }
        round = try withFaults(round, of: own.filter(FaultKind.general.contains))
        // Nodes that can't rejoin the others can still all start again.
        guard tolerance.model?.restarts == false, plan.durability != .memory, options.faults == nil else {
            return round
        }
        let all = Array(0..<plan.nodes)
        let kind = plan.durability == .synced ? random.pick([FaultKind.kill, .powerOff]) : .kill
        round.episodes.append([
            FaultStep(cue: FaultCue(.served, plus: random.milliseconds(100...900)), action: .stop(kind, all)),
            FaultStep(cue: .atOnce, action: .restart(all)),
        ])
        return round
    }

    /// - Throws: the plan's objection to the round.
    private mutating func withFaults(_ bare: Round, of kinds: [FaultKind], openings: [Tactic] = []) throws -> Round {
        var round = bare
        let plan = try round.plan(in: options.catalogue)
        var setting = EpisodeWriter.Setting(
            nodes: plan.nodes, kinds: kinds, mostDown: subject.tolerance.mostDown, showsLeader: showsLeader,
            recoveries: recoveries, leaseNanoseconds: plan.workload.leaseNanoseconds)
        setting.hasSlowLinks = round.duration(of: .rtt) ?? 0 > .milliseconds(10)
        if kinds == [.holder] {
            round.episodes = [[FaultStep(cue: .atOnce, action: .killHolder)]]
            setting.killsHolders = (try? round.plan(in: options.catalogue)) != nil
        }
        // A player waits long for a node that is silent.
        if round.commandFaults != nil { setting.recoveries.toleratesOutages = false }
        // Without named clients, those of a system file reach both sides, and all others only the larger side.
        if plan.clients > 1, hasIndependentNodes || random.chance(plan.isUsersOwn ? 0.25 : 0.75) {
            setting.cutClients = [0, plan.nodes].filter { $0 < plan.clients - 1 }
        }
        let reads = Set(subject.entry.service.profile.readingKinds)
        let readers = (0..<plan.clients).filter { reads.isSuperset(of: plan.load(ofClient: $0).mix.kinds) }
        if !readers.isEmpty, readers.count < plan.clients {
            setting.readers = readers
            setting.writers = (0..<plan.clients).filter { !readers.contains($0) }
        }
        round.episodes = episodes(in: setting, openings: openings).filter { !$0.isEmpty }
        let delays = round.steps.reduce(0) { $0 + $1.cue.delayNanoseconds }
        round.flags[.duration] = [
            DurationText.write(max(recoveries.windowNanoseconds, .seconds(4 * delays / .seconds(1))))
        ]
        round.flags[.seed] = ["\(options.seed &+ UInt64(count - 1))"]
        _ = try round.plan(in: options.catalogue)
        return round
    }

    private mutating func episodes(in setting: EpisodeWriter.Setting, openings: [Tactic]) -> [Episode] {
        // The first round runs alone, so it is short.
        if count == 1, Tactic.brief.weight(in: setting) > 0 {
            return [Tactic.brief.episode(in: setting, seed: random.next())]
        }
        var all: [Episode] = []
        var waiting = openings.filter { $0.weight(in: setting) > 0 }[...]
        var left = Double(options.roundNanoseconds) * (0.2 + 0.6 * random.unitInterval())
        while left > 0 || !waiting.isEmpty, all.count < 50 {
            let chosen = options.isUniform ? .uniform : waiting.popFirst()
            let drawn = chosen?.episode(in: setting, seed: random.next()) ?? novelty.episode(in: setting, &random)
            guard let episode = drawn else { break }
            all.append(episode)
            left -= episode.reduce(0) {
                $0 + Double($1.cue.delayNanoseconds + ($1.cue.event == nil ? 0 : recoveries.failoverNanoseconds))
            }
        }
        // A replaced node may never vote again.
        if setting.kinds.contains(.wipe), !options.isUniform {
            all.append(Tactic.replacement.episode(in: setting, seed: random.next()))
        }
        return all
    }
}
