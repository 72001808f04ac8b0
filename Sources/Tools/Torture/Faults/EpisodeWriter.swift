import ProtocolKit
import Records
import Workload

/// Writes the steps of one episode with the kinds of fault that its round has. Node 0 leads at first.
struct EpisodeWriter {
    /// The facts about a round that all its episodes share.
    struct Setting {
        var nodes: Int
        var kinds: [FaultKind]
        var mostDown: Int
        /// Whether the nodes say who leads.
        var showsLeader: Bool
        var recoveries = Recoveries()
        var hasSlowLinks = false
        /// The clients that a partition cuts off together with its nodes.
        var cutClients: [Int] = []
        /// The clients that only read, and the others. Both are empty unless the load has these two groups.
        var readers: [Int] = []
        var writers: [Int] = []
        var leaseNanoseconds: UInt64 = 0
        var killsHolders = false
        var longOutageNanoseconds: UInt64 = 0
    }

    let setting: Setting
    var random: SeededGenerator
    private(set) var steps: Episode = []
    private(set) var state = FaultState()
    /// The node that should lead by now.
    private(set) var leader = 0
    private var next: (cue: FaultCue, outage: Outage?)

    init(_ setting: Setting, seed: UInt64) {
        self.setting = setting
        random = SeededGenerator(seed: seed)
        next = (
            FaultCue(
                .served, plus: random.milliseconds(30...400), leader: setting.showsLeader ? NodeLetters.all[0] : nil),
            nil
        )
        // Any node may lead.
        if !setting.showsLeader { leader = random.below(setting.nodes) }
    }

    var all: [Int] { Array(0..<setting.nodes) }
    var free: [Int] { all.filter { !state.struck.contains($0) } }
    var crashes: [FaultKind] { setting.kinds.filter(\.isCrash) }
    /// The kinds that take a node out.
    var stops: [FaultKind] { setting.kinds.filter(\.takesNodeOut) }

    // MARK: Faults

    mutating func add(_ wanted: FaultStep.Action) {
        guard let action = state.apply(wanted) else { return }
        steps.append(FaultStep(cue: next.cue, action: action, outage: next.outage))
        next = (.atOnce, nil)
    }

    /// Takes nodes out by one of these kinds, or by any. A partition ends an earlier one.
    mutating func stop(_ wanted: [Int], by kinds: [FaultKind]? = nil) {
        let nodes = Array(wanted.prefix(setting.mostDown))
        let possible = (kinds ?? stops).filter { $0 != .partition || nodes.count < setting.nodes }
        guard !possible.isEmpty, !nodes.isEmpty else { return }
        if state.struck.union(nodes).count > setting.mostDown {
            release(all)
            awaitService(500...1_500)
        }
        let kind = random.pick(possible)
        guard kind != .partition else { return add(.partition(nodes, clients: setting.cutClients)) }
        add(.stop(kind, nodes, isTorn: kind == .powerOff && random.chance(0.4)))
    }

    /// Lets nodes take part again.
    mutating func release(_ nodes: [Int]) {
        if state.isolated.isSubset(of: nodes) { add(.heal) }
        add(.resume(nodes))
        add(.restart(nodes))
    }

    // MARK: Waits

    private var outage: Outage {
        Outage(hitsLeader: state.struck.contains(leader) || !setting.showsLeader, isSilent: state.struck != state.dead)
    }

    private var mayServe: Bool {
        let hasOnlyPartition = !state.isCut || !state.isolated.isEmpty
        return 2 * state.struck.count < setting.nodes && hasOnlyPartition && setting.recoveries.servesDuring(outage)
    }

    mutating func wait(for event: FaultCue.Event? = nil, nanoseconds: UInt64) {
        guard !steps.isEmpty else { return }
        next = (FaultCue(event, plus: nanoseconds / 1_000_000 * 1_000_000), nil)
    }

    mutating func wait(for event: FaultCue.Event? = nil, _ milliseconds: ClosedRange<Int>) {
        wait(for: event, nanoseconds: random.milliseconds(milliseconds))
    }

    /// Waits for a multiple of the time of a failover.
    mutating func wait(failovers: ClosedRange<Double>) {
        let factor = failovers.lowerBound + random.unitInterval() * (failovers.upperBound - failovers.lowerBound)
        wait(nanoseconds: min(.seconds(12), UInt64(factor * Double(setting.recoveries.failoverNanoseconds))))
    }

    /// Waits until writes have been served for some time, if the cluster can serve any.
    mutating func awaitService(_ milliseconds: ClosedRange<Int> = 30...400) {
        guard state != FaultState() else { return wait(for: .served, milliseconds) }
        guard mayServe else { return wait(failovers: 0.3...2) }
        wait(for: .served, milliseconds)
        next.outage = outage
    }

    /// Waits until the moment in which a node that isn't struck has won an election, and makes it ``leader``.
    mutating func awaitElection() {
        guard state.struck.contains(leader) else { return wait(failovers: 0...1) }
        awaitElection(within: random.chance(0.6) ? 0...0 : 2...80)
    }

    /// - Parameters:
    ///   - favourite: the node that is likely to win.
    ///   - milliseconds: the time from the election until the next step.
    mutating func awaitElection(of favourite: Int? = nil, within milliseconds: ClosedRange<Int>) {
        guard !free.isEmpty else { return wait(failovers: 0...1) }
        let winner = favourite ?? random.pick(free)
        if setting.showsLeader, mayServe {
            let delay = milliseconds == 0...0 ? 0 : random.milliseconds(milliseconds)
            next = (FaultCue(.elected, plus: delay, leader: NodeLetters.all[winner]), outage)
        } else {
            wait(failovers: 0.4...1.2)
        }
        leader = winner
    }

    /// Notes that only this node can have won the last election.
    mutating func expect(leader node: Int) { leader = node }
}
