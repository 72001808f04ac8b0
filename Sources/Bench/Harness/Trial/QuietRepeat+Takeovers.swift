import ProtocolKit
import Records

// A node may destroy data while it takes over from a dead one. A crash there is a second fault, which a system need
// tolerate only if the user's own faults kill two nodes at once. Between later kills, it may have copied its data.
extension QuietRepeat {
    /// - Parameter loaded: a repeat with the load that best shows a crash's damage; nil if the service needs none.
    static func ofTakeovers(after seen: Observations, like loaded: QuietRepeat?) -> [QuietRepeat] {
        let trial = seen.measured.plan
        guard !trial.hasCommands, trial.repetition == 1, seen.load?.isShortOfNodes == false else {
            return []
        }
        let nodes = nodesKilledTogether(in: seen)
        guard nodes.count > 1 else { return [] }
        var series = loaded ?? QuietRepeat(of: trial, .eachFault)
        series.isUnderLoad = true
        let focus = CrashSeries.Focus.takeovers(among: nodes)
        let rounds = (0..<focus.mostRounds).map { round(killing: nodes[$0 % nodes.count]) }
        series.plan.faults = cued(Array(rounds.joined()))
        series.plan.crashSeries = CrashSeries(faultsPerRound: rounds[0].count, leastRounds: nodes.count, focus: focus)
        return [series]
    }

    /// The schedule rewrites all but the first fault, once it knows who takes over.
    private static func round(killing node: Int) -> [TimedFault] {
        let id = NodeID(UInt32(node))
        let faults: [(FaultCue, Fault)] = [
            (FaultCue(.served, plus: .milliseconds(300)), .kill(id)), (FaultCue(plus: .milliseconds(1)), .kill(id)),
            (FaultCue(plus: .milliseconds(200)), .restart(id)), (.atOnce, .restart(id)),
        ]
        return faults.map { cue, fault in
            var timed = TimedFault(after: 0, "\(fault)", origin: nil)
            timed.cue = cue
            return timed
        }
    }

    /// The nodes of which the user's faults allow any two to be down: the most that were killed at once.
    private static func nodesKilledTogether(in seen: Observations) -> [Int] {
        let trial = seen.measured.plan
        var down: [NodeID: [String]] = [:]
        var most = down
        var time: UInt64?
        for (planned, fault) in zip(trial.faults, seen.faults) {
            if planned.afterNanoseconds != time || planned.cue?.event != nil { down = [:] }
            time = planned.afterNanoseconds
            guard let form = fault.form, let node = form.nodes.first else { continue }
            if form.isPlainKill || form.powerLoss != nil { down[node] = FaultResolver.roles(in: planned.text) }
            if form.isRestart { down[node] = nil }
            if down.count > most.count { most = down }
        }
        guard most.count > 1 else { return [] }
        if most.values.allSatisfy(\.isEmpty) || most.count == trial.nodes {
            return most.keys.map { Int($0.rawValue) }.sorted()
        }
        // Fresh nodes have other roles. Faults that spare the leader, or name some nodes, don't allow just any pair.
        let allowsAny = most.values.contains([ClusterRoles.leader]) && !most.values.contains([])
        return allowsAny ? Array(0..<trial.nodes) : []
    }
}
