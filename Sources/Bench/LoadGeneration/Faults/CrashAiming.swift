import ProtocolKit
import Records

/// Aims the kills of a ``CrashSeries``. It rewrites the faults that a ``FaultSchedule`` has left, and ends them early.
struct CrashAiming {
    /// A checkpoint may happen to come before the first.
    private static let closingRounds = 2

    private var rounds: CrashRounds
    /// Whether a node waits in its recovery or its takeover for the next fault.
    private var isAimed = false
    /// Whether the last rounds have begun, which strike at once. A recovery may lose what is written after it, and
    /// an aimed round would wait until a checkpoint has mended that.
    private var isClosing = false
    /// The position of the latest round that has been admitted.
    private var admitted = 0
    /// When a round first struck without a sign that the restarted nodes had their data again.
    private(set) var timeOfGuess: UInt64?

    init(_ series: CrashSeries) { rounds = CrashRounds(series) }

    /// What the crashes have left untested.
    var omission: CrashSeries.Omission? { rounds.omission }

    /// Before a further round, waits for the restarted nodes that it spares at first. The others may hold the last copy.
    ///
    /// - Returns: false if one doesn't get ready.
    mutating func admits(_ left: ArraySlice<TimedFault>, after records: [FaultRecord], _ target: any FaultTarget)
        -> Bool
    {
        guard records.count.isMultiple(of: rounds.faultsPerRound), records.count > admitted, !isAimed,
            let first = left.first
        else { return true }
        admitted = records.count
        var restarted: Set<NodeID> = []
        for fault in records.suffix(rounds.faultsPerRound).compactMap(\.form) {
            if fault.isRestart { restarted.formUnion(fault.nodes) }
            if let node = fault.killedNode { restarted.remove(node) }
        }
        let kills = left.prefix { $0.strikesTogether(with: first) }.filter { FaultResolver.roles(in: $0.text).isEmpty }
        if rounds.nodesOfTakeovers == nil { restarted.subtract(kills.compactMap(\.form?.killedNode)) }
        guard !restarted.isEmpty else { return true }
        let readiness = target.awaitReadiness(of: restarted.sorted())
        if readiness == .guessed { timeOfGuess = timeOfGuess ?? target.now }
        return readiness != .lacking
    }

    /// The first kill of a round of takeovers, if the leader may get it.
    func kill(ofLeader leader: NodeID?, after records: [FaultRecord]) -> String? {
        guard let leader, rounds.nodesOfTakeovers?.contains(Int(leader.rawValue)) == true else { return nil }
        return records.count.isMultiple(of: rounds.faultsPerRound) ? "\(Fault.kill(leader))" : nil
    }

    /// Waits until one of the nodes that are to die together is between two steps, unless one is held already.
    mutating func aim(at nodes: [NodeID], _ target: any FaultTarget) {
        guard !isAimed, !isClosing, rounds.nodesOfTakeovers == nil else { return }
        rounds.note(target.aimCrash(at: nodes, inRecovery: false))
    }

    /// Takes the latest fault, and decides on those that are left.
    ///
    /// - Parameter elapsed: the time since the series began.
    mutating func follow(
        _ records: [FaultRecord], _ left: inout ArraySlice<TimedFault>, elapsed: UInt64, _ target: any FaultTarget
    ) {
        isAimed = false
        guard !isClosing else { return }
        if rounds.hasIdleRecoveries { target.setUsers(areWaiting: true) }
        if rounds.nodesOfTakeovers != nil, records.count % rounds.faultsPerRound == 1,
            let dead = records.last?.form?.killedNode
        {
            aimAtTakeover(from: dead, &left, target)
        }
        guard let sequel = rounds.sequel(afterFaults: records.count, elapsed: elapsed) else { return }
        if sequel.aimsAtRecovery { aimAtRecovery(after: records, &left, target) }
        if rounds.hasIdleRecoveries, !isAimed { target.setUsers(areWaiting: false) }
        guard !isAimed, !sequel.goesOn else { return }
        isClosing = true
        left = left.prefix(rounds.testsRecoveries ? Self.closingRounds * rounds.faultsPerRound : 0)
    }

    /// Gives the round's second kill to the node that takes over, if any does.
    private mutating func aimAtTakeover(
        from dead: NodeID, _ left: inout ArraySlice<TimedFault>, _ target: any FaultTarget
    ) {
        let held = target.awaitTakeover()
        rounds.note(held == nil ? .none : .newStep)
        // The kill of any other node could move the lead, so that no later round would strike it first.
        let rest: [Fault] =
            held.map { [.kill($0), .restart(dead), .restart($0)] } ?? [.restart(dead), .kill(dead), .restart(dead)]
        for (place, fault) in zip(left.indices, rest) { left[place].text = "\(fault)" }
        if held == nil { left[left.startIndex + 1].cue = FaultCue(.up) }
        isAimed = true
    }

    /// Holds one of the nodes that have just been restarted, and lets the next round kill those at once.
    private mutating func aimAtRecovery(
        after records: [FaultRecord], _ left: inout ArraySlice<TimedFault>, _ target: any FaultTarget
    ) {
        let nodes = records.reversed().prefix { $0.form?.isRestart == true }.flatMap { $0.form?.nodes ?? [] }
        let kills = left.prefix { $0.form?.isPlainKill == true }
        let restarts = left[kills.endIndex...].prefix { $0.form?.isRestart == true }
        guard let first = kills.first, kills.count == nodes.count, restarts.count == nodes.count,
            kills.allSatisfy({ $0.strikesTogether(with: first) }),
            restarts.endIndex - kills.startIndex == rounds.faultsPerRound
        else { return }
        var point = target.aimCrash(at: nodes, inRecovery: true)
        if point == .none, rounds.hasIdleRecoveries { point = target.aimCrashAtLazyWork(of: nodes) }
        rounds.note(inRecovery: point)
        guard point != .none else { return }
        // A role may have passed to another node.
        for (place, node) in nodes.reversed().enumerated() {
            left[kills.startIndex + place].text = "\(Fault.kill(node))"
            left[restarts.startIndex + place].text = "\(Fault.restart(node))"
        }
        left[kills.startIndex].cue = .atOnce
        isAimed = true
    }
}
