import ProtocolKit
import Records

// A node may destroy data while it takes over from a dead one. A crash there is a second fault, which a system need
// tolerate only if the user's own faults have two nodes down at once.
extension QuietRepeat {
    /// - Parameter loaded: a repeat with the load that best shows a crash's damage; nil if the service needs none.
    static func ofTakeovers(after seen: Observations, like loaded: QuietRepeat?) -> [QuietRepeat] {
        let trial = seen.measured.plan
        guard !trial.losesPower, !trial.hasCommands, trial.repetition == 1, seen.load?.isShortOfNodes == false else {
            return []
        }
        let nodes = nodesDownTogether(in: seen)
        guard nodes.count > 1, let faults = try? round(killing: nodes[0], and: nodes[1]) else { return [] }
        var base = loaded ?? QuietRepeat(of: trial, .eachFault)
        base.isUnderLoad = true
        var series = base.repeating(faults, leastRounds: nodes.count, aimedAt: .takeovers(among: nodes))
        // Each node dies first in turn. Unless another takes over, the one that has just been restarted follows it.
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

    /// The killed nodes that were down together with another. Where faults name roles, any node may have one.
    private static func nodesDownTogether(in seen: Observations) -> [Int] {
        var down: Set<NodeID> = []
        var together: Set<NodeID> = []
        for fault in seen.faults.compactMap(\.form) {
            if fault.isPlainKill { down.formUnion(fault.nodes) }
            if fault.isRestart { down.subtract(fault.nodes) }
            if down.count > 1 { together.formUnion(down) }
        }
        let trial = seen.measured.plan
        let namesRoles = trial.faults.contains {
            $0.form?.isPlainKill == true && !FaultResolver.roles(in: $0.text).isEmpty
        }
        return namesRoles && !together.isEmpty ? Array(0..<trial.nodes) : together.map { Int($0.rawValue) }.sorted()
    }
}
