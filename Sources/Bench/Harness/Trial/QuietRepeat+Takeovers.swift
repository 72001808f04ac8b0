import ProtocolKit
import Records

// A node may destroy data while it takes over from a dead one. A crash there is a second fault, which a system need
// tolerate only if the user's own faults kill two nodes at once. Between later kills, it may have copied its data.
extension QuietRepeat {
    /// - Parameter loaded: a repeat with the load that best shows a crash's damage; nil if the service needs none.
    static func ofTakeovers(after seen: Observations, like loaded: QuietRepeat?) -> [QuietRepeat] {
        let trial = seen.measured.plan
        guard !trial.losesPower, !trial.hasCommands, trial.repetition == 1, seen.load?.isShortOfNodes == false else {
            return []
        }
        let nodes = nodesKilledTogether(in: seen)
        guard nodes.count > 1, let faults = try? round(killing: nodes[0], and: nodes[1]) else { return [] }
        var base = loaded ?? QuietRepeat(of: trial, .eachFault)
        base.isUnderLoad = true
        var series = base.repeating(faults, leastRounds: nodes.count, aimedAt: .takeovers(among: nodes))
        // Each node dies first in turn. The schedule chooses the second.
        let rounds = (0..<series.plan.faults.count / faults.count).compactMap {
            try? round(killing: nodes[($0 + 1) % nodes.count], and: nodes[$0 % nodes.count])
        }
        series.plan.faults = cued(Array(rounds.joined()))
        return [series]
    }

    private static func round(killing first: Int, and second: Int) throws -> [TimedFault] {
        let faults = [
            "served+300ms kill \(first)", "+1ms kill \(second)", "+200ms restart \(first)", "+0s restart \(second)",
        ]
        return cued(try faults.map(TimedFault.init(parsing:)))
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
            if form.isPlainKill { down[node] = FaultResolver.roles(in: planned.text) }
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
