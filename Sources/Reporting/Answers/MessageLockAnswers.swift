import ProtocolKit
import Records

/// Summarises message-passing locks: grant rates, messages per entry, hand-over time, and the effect of a crash.
enum MessageLockAnswers {
    /// The systems whose clients are co-located with the nodes; all other cluster locks are services.
    static let systems: Set<String> = [
        "lamport", "ricart-agrawala", "maekawa", "token-ring", "suzuki-kasami", "raymond",
    ]

    /// Returns the sentences that the trials have data for.
    static func sentences(for trials: [TrialRecord]) -> [String] {
        let own = trials.filter { $0.plan.subject == .cluster && $0.plan.family == .locks && $0.plan.nodes > 1 }
        let contests = ClusterLockContest.all(of: own.filter { $0.plan.faults.isEmpty })
        // The costs per critical-section entry differ most under the highest contention.
        let hardest = contests.max { $0.clients < $1.clients }
        return contests.compactMap(\.mostTaken)
            + [hardest?.fewestMessages, hardest?.fastestHandOver, crashes(own)].compactMap(\.self)
    }

    /// Which locks were still granted after a node had been killed.
    private static func crashes(_ trials: [TrialRecord]) -> String? {
        var stopped: [String] = []
        var served: [String] = []
        for trial in trials {
            guard let after = trial.availability.last(where: { $0.since.hasPrefix("kill") }),
                let share = after.servedShare
            else { continue }
            // Requests that were in flight when the node was killed may still have been answered.
            if share < 0.05 { stopped.append(trial.plan.variant) } else { served.append(trial.plan.variant) }
        }
        guard !stopped.isEmpty || !served.isEmpty else { return nil }
        func list(_ names: [String]) -> String {
            names.uniqued().listed()
        }
        guard !stopped.isEmpty else { return "After a node was killed, \(list(served)) still granted locks." }
        let others = served.isEmpty ? "" : "; \(list(served)) still did"
        return "After a node was killed, \(list(stopped)) granted no lock any more\(others)."
    }
}
