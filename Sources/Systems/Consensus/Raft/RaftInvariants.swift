import ProtocolKit
import Replication

extension Raft {
    /// The safety properties of figure 3 of the paper, configuration safety and the servers' promises, for any service.
    public static var invariants: [InvariantCheck<Self>] {
        [
            InvariantCheck(ElectionSafety<Machine>()), InvariantCheck(LogMatching(\Raft<Machine>.replica)),
            InvariantCheck(leaderCompleteness), InvariantCheck(StateMachineSafety(\Raft<Machine>.replica)),
            InvariantCheck(ConfigurationSafety<Machine>()), InvariantCheck(VotesAreKept<Machine>()),
            InvariantCheck(LeasesAreHonoured<Machine>()), InvariantCheck(JointAgreement<Machine>()),
        ]
    }

    static var leaderCompleteness: LeaderCompleteness<Self, Machine, RaftRole> {
        LeaderCompleteness(\.replica, term: \.currentTerm, role: \.role, leading: .leader)
    }
}

/// At most one leader is elected in a term (figure 3 of the Raft paper).
public struct ElectionSafety<Machine: StateMachine>: Invariant {
    /// The type of node being checked.
    public typealias Node = Raft<Machine>

    private struct Leader: Equatable {
        let id: NodeID
        /// The incarnation in which it led.
        ///
        /// A restarted server has forgotten its leadership and must not lead that term again.
        let incarnation: UInt64
    }

    /// The leader of each term in the run, including servers that have since crashed.
    private var leaders: [Term: Leader] = [:]
    /// The term in which each node last led.
    private var lastLed = GrowingArray(of: Term.zero)
    private var incarnations = GrowingArray(of: UInt64(0))

    /// Creates the invariant.
    public init() {}

    public var name: String { "election-safety" }

    /// Checks the node that took a step.
    @inline(__always)
    public mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard nodes[changed].role == .leader else { return nil }
        let term = nodes[changed].currentTerm
        guard lastLed[changed] != term || incarnations[changed] != nodes.incarnation(changed) else { return nil }
        return elected(nodes, changed: changed)
    }

    @inline(never)
    private mutating func elected(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        let term = nodes[changed].currentTerm
        lastLed[changed] = term
        incarnations[changed] = nodes.incarnation(changed)
        let leader = Leader(id: nodes[changed].replica.id, incarnation: nodes.incarnation(changed))
        if let other = leaders[term], other != leader {
            return "nodes \(other.id) and \(leader.id) both lead term \(term)"
        }
        leaders[term] = leader
        return nil
    }
}

/// Configuration changes never let two disjoint sets of servers decide (section 6 of the Raft paper).
///
/// A leader appends a configuration only after the previous one is committed. The quorums of consecutive configurations
/// intersect, because both need a majority of one common set of voters.
public struct ConfigurationSafety<Machine: StateMachine>: Invariant {
    /// The type of node being checked.
    public typealias Node = Raft<Machine>

    /// The index of each node's latest configuration at the last check.
    private var looked = GrowingArray(of: LogIndex.zero)

    /// Creates the invariant.
    public init() {}

    public var name: String { "configuration-safety" }

    /// Checks the changed node's new configuration, if any.
    @inline(__always)
    public mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard nodes[changed].configurations.latestIndex != looked[changed] else { return nil }
        return reconfigured(nodes, changed: changed)
    }

    @inline(never)
    private mutating func reconfigured(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        let index = nodes[changed].configurations.latestIndex
        let isNew = index > looked[changed]
        looked[changed] = index
        guard isNew else { return nil }
        let entries = nodes[changed].configurations.entries
        for (former, latter) in zip(entries, entries.dropFirst()) {
            if let wrong = wrongStep(from: former, to: latter) {
                return "node \(nodes[changed].replica.id) goes \(wrong)"
            }
        }
        guard nodes[changed].role == .leader else { return nil }
        let committed = nodes[changed].replica.commitIndex
        let open = entries.dropFirst().filter { $0.index > committed }
        guard open.count > 1 else { return nil }
        return "leader \(nodes[changed].replica.id) has uncommitted configurations at \(open.map(\.index)), "
            + "committed is \(committed)"
    }

    private func wrongStep(
        from former: ConfigurationHistory.Entry, to latter: ConfigurationHistory.Entry
    ) -> String? {
        let sets = Set([former.configuration.voters, former.configuration.outgoing].filter { !$0.isEmpty })
        // A server that lost its disk has no previous configuration to compare with.
        guard !sets.isEmpty else { return nil }
        if sets.contains(latter.configuration.voters) || sets.contains(latter.configuration.outgoing) { return nil }
        return "from \(former.configuration) at \(former.index) to \(latter.configuration) at \(latter.index), "
            + "which have disjoint majorities"
    }
}
