import Deployments
import ProtocolKit
import Records
import Workload

/// Draws the load of a round. A defect may need one kind of operation, many keys, or a client that gives up early.
struct LoadDraw {
    /// The trial with the user's flags alone.
    let plain: PlannedTrial
    let service: ServiceFacts
    let given: Round.Flags
    /// The latency of the fastest round so far; nil before the first has ended.
    var medianNanoseconds: UInt64?
    /// The longest round trip of the links; 0 if they mustn't be slow.
    var mostRoundTripMilliseconds = 0
    /// The same for the delay of a sync.
    var mostSyncMilliseconds = 0
    /// It grows if the system has been too slow for it.
    var leastTimeoutMilliseconds = 300

    /// The flags of a load. The plan may refuse them.
    func flags(for emphasis: Emphasis?, pausingHolder: Bool, _ random: inout SeededGenerator) -> Round.Flags {
        guard emphasis != .bulk else { return bulkFlags(&random) }
        var drawn = users(needingReaders: emphasis == .staleReads, &random)
        let wanted = Self.delays(for: emphasis, &random)
        let roundTrip = plain.nodes > 1 ? min(mostRoundTripMilliseconds, wanted.roundTrip) : 0
        if roundTrip > 0 {
            drawn[.rtt] = ["\(roundTrip)ms"]
            if random.chance(0.5) { drawn[.jitter] = ["\(roundTrip / 4)ms"] }
        }
        let sync = min(mostSyncMilliseconds, wanted.sync)
        if sync > 0 { drawn[.syncLatency] = ["\(sync)ms"] }
        let median = Int((medianNanoseconds ?? .milliseconds(50)) / 1_000_000)
        let short = max(leastTimeoutMilliseconds, 15 * roundTrip + 30 * (median + sync)) / 100 * 100
        // Locks and transactions wait for each other, so some of them exceed a short timeout in a sound system too.
        let mayBeShort = service.profile.overwrites != nil && !service.hasHolders
        let least = mayBeShort ? Self.leastTimeout(for: emphasis, &random) : 2_000
        drawn[.timeout] = ["\(max(short, least))ms"]
        if service.hasHolders {
            drawn[.keyCount] = [random.pick(pausingHolder ? ["1", "2"] : ["2", "3"])]
            drawn[.hold] = [random.pick(["1ms", "5ms", "20ms"])]
            drawn[.lease] = [pausingHolder ? random.pick(["300ms", "1s"]) : random.pick(["2s", "4s"])]
        } else if service.profile.overwrites != nil {
            drawn[.keyCount] = [random.pick(Self.keyCounts(for: emphasis))]
            // Small values put off the snapshot that would repair a node.
            if emphasis == .slowLinks || emphasis == .slowSyncs { drawn[.valueSize] = ["32"] }
            // The checker can't place a great many unanswered writes to one key.
            if random.chance(roundTrip > 10 ? 0.6 : 0.25), drawn[.keyCount] != ["4"] {
                drawn[.inFlight] = [emphasis == .slowLinks ? "2" : "3"]
            }
        }
        return drawn.filter { $0.key.matters(to: plain) }.merging(given) { $1 }
    }

    /// In milliseconds. A slow sync widens the moment in which a node may have said more than its disk knows.
    private static func delays(for emphasis: Emphasis?, _ random: inout SeededGenerator) -> (roundTrip: Int, sync: Int)
    {
        switch emphasis {
        case .slowLinks: (28, random.pick([0, 0, 10]))
        case .slowSyncs: (0, 20)
        case .staleReads: (0, 0)
        case .bulk, nil:
            (
                random.chance(0.55) ? random.pick([4, 12, 20, 28, 28]) : 0,
                random.chance(0.7) ? random.pick([5, 10, 20]) : 0
            )
        }
    }

    /// In milliseconds. Operations queue for a slow link, and a short timeout would then keep a sound system overloaded.
    private static func leastTimeout(for emphasis: Emphasis?, _ random: inout SeededGenerator) -> Int {
        switch emphasis {
        case .slowLinks: 1_200
        case .staleReads: 0
        case .slowSyncs, .bulk, nil: random.chance(0.7) ? 0 : 2_000
        }
    }

    /// Few keys are soon read after a write. Many keep a wrong value for long.
    private static func keyCounts(for emphasis: Emphasis?) -> [String] {
        switch emphasis {
        case .staleReads: ["4"]
        case .slowLinks, .slowSyncs: ["200"]
        case .bulk, nil: ["4", "16", "200", "200"]
        }
    }

    /// Two clients for each node, which leave few operations unanswered in a long outage.
    func lightFlags() -> Round.Flags {
        var drawn: Round.Flags = [.clients: ["\(2 * plain.nodes)"], .think: ["exponential:25ms"], .timeout: ["2s"]]
        if service.hasHolders {
            drawn[.keyCount] = ["2"]
            drawn[.hold] = ["5ms"]
            drawn[.lease] = ["2s"]
        } else if service.profile.overwrites != nil {
            drawn[.keyCount] = ["16"]
        }
        return drawn.filter { $0.key.matters(to: plain) }.merging(given) { $1 }
    }

    /// Many writes to many keys. A node that is out then misses a compaction, and a key that it gets wrong stays so.
    private func bulkFlags(_ random: inout SeededGenerator) -> Round.Flags {
        var drawn: Round.Flags = [
            .clients: ["12"], .think: ["exponential:4ms"], .mix: [mix(&random, readShare: 30, chance: 0.8)],
            .keyCount: [random.pick(["200", "1000"])],
        ]
        if mostRoundTripMilliseconds >= 12, plain.nodes > 1, random.chance(0.4) {
            drawn[.rtt] = ["12ms"]
            drawn[.inFlight] = ["3"]
        }
        let sync = random.chance(0.4) ? min(mostSyncMilliseconds, random.pick([2, 5])) : 0
        if sync > 0 { drawn[.syncLatency] = ["\(sync)ms"] }
        drawn[.timeout] = [
            "\(max(1_000, 3 * leastTimeoutMilliseconds, 100 * Int((medianNanoseconds ?? 0) / 1_000_000)))ms"
        ]
        return drawn.merging(given) { $1 }
    }

    /// Clients pause between operations, which leaves the processors to the nodes and to other rounds.
    private func users(needingReaders: Bool, _ random: inout SeededGenerator) -> Round.Flags {
        let count = min(max(3, plain.nodes), 9)
        let think = "exponential:" + random.pick(["3ms", "10ms", "10ms", "25ms"])
        let mix = mix(&random)
        guard let read = service.profile.readingKinds.first, given[.mix] == nil, given[.clients] == nil,
            needingReaders || random.chance(0.6)
        else {
            return [.clients: ["\(2 * count)"], .mix: [mix], .think: [think]]
        }
        // A client that only reads isn't held up by a write that a deposed leader can't finish.
        // Under few writes, a node that is behind stays so for longer.
        let writersThink = random.chance(0.25) ? "exponential:60ms" : think
        let readersThink = needingReaders ? "exponential:4ms" : think
        return [
            .population: [
                "\(count) mix \(read) think \(readersThink)", "\(count + 1) mix \(mix) think \(writersThink)",
            ]
        ]
    }

    /// Each round leaves some kinds out, as in swarm testing (Groce et al., ISSTA 2012).
    private func mix(_ random: inout SeededGenerator, readShare: Int = 100, chance: Double = 0.5) -> String {
        let usual = plain.workload.mix.shares
        let total = usual.reduce(0) { $0 + Int($1.weight) }
        let kept = usual.enumerated().filter { $0.offset < 2 || random.chance(0.7) }.map(\.element)
        let others = service.kinds.filter { !plain.workload.mix.kinds.contains($0) && random.chance(chance) }
        let shares = kept.map { share in
            let most = service.profile.readingKinds.contains(share.kind) ? readShare : 100
            return "\(share.kind)=\(min(most, max(10, 100 * Int(share.weight) / total)))"
        }
        return (shares + others.map { "\($0)=20" }).joined(separator: ",")
    }
}
