/// The roles of a cluster's nodes, by which faults can name them.
public struct ClusterRoles: Sendable, Hashable {
    package static let leader = "leader"
    package static let follower = "follower"
    /// The role of a node that takes no part in elections, and so is no follower.
    package static let dataNode = "data-node"

    /// The roles that each node has for the whole run, the most prominent first.
    package let fixed: [[String]]
    /// Whether one node at a time leads.
    package let hasLeader: Bool
    /// The first members; nil if the system takes no orders.
    package var roster: Roster?

    /// The roles that a system declares for a cluster of this size.
    public init(of system: some ClusterSystem, nodes: Int) {
        self.init(
            fixed: (0..<nodes).map { system.roles(of: NodeID(UInt32($0)), nodes: nodes) }, hasLeader: system.hasLeader)
        roster = system.roster(nodes: nodes)
    }

    package init(fixed: [[String]], hasLeader: Bool) {
        self.fixed = fixed
        self.hasLeader = hasLeader
    }

    /// Every role that some node has.
    package var names: [String] {
        var names = hasLeader ? [Self.leader] + (fixed.count > 1 ? [Self.follower] : []) : []
        for name in fixed.joined() where !names.contains(name) { names.append(name) }
        return names
    }

    /// A node's roles, the most prominent first. While there is no leader, no node follows.
    package func roles(of node: NodeID, leader: NodeID?) -> [String] {
        guard Int(node.rawValue) < fixed.count else { return [] }
        let own = fixed[Int(node.rawValue)]
        guard hasLeader, let leader, !own.contains(Self.dataNode) else { return own }
        return [node == leader ? Self.leader : Self.follower] + own
    }

    /// The node that leads, from each node's status; a node that is down or paused has none.
    ///
    /// A deposed leader may not know it yet. Of several nodes that claim to lead, the one with most followers is taken.
    package static func leader(among statuses: [NodeStatus?]) -> NodeID? {
        func followers(_ node: NodeID) -> Int { statuses.count { $0?.leader == node } }
        return statuses.indices.filter { statuses[$0]?.isLeader == true }.map { NodeID(UInt32($0)) }
            .max { followers($0) < followers($1) }
    }
}
