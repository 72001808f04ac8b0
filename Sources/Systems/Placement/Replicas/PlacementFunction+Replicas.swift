extension PlacementFunction {
    /// Replaces `replicas` by the `count` distinct nodes that hold the key's copies, or by all nodes if there are
    /// fewer. The first is `node(forKeyHash:)`. If nodes have zones, the copies are in as many zones as possible.
    ///
    /// Each further replica is the next node in the key's preference order whose zone has the fewest copies so far.
    public func replicas(forKeyHash hash: UInt64, count: Int, into replicas: inout [PlacementNodeID]) {
        replicas.removeAll(keepingCapacity: true)
        let wanted = min(count, roster.nodes.count)
        guard wanted > 0 else { return }
        replicas.append(node(forKeyHash: hash))
        while replicas.count < wanted {
            guard let next = nextReplica(forKeyHash: hash, after: replicas) else { return }
            replicas.append(next)
        }
    }

    private func nextReplica(forKeyHash hash: UInt64, after chosen: [PlacementNodeID]) -> PlacementNodeID? {
        let zones = roster.zones
        if !zones.matter { return firstNode(forKeyHash: hash) { !chosen.contains($0) } }
        let most = zones.mostCopies(after: chosen.count)
        return firstNode(forKeyHash: hash) { !chosen.contains($0) && zones.admits($0, beside: chosen, most: most) }
    }

    /// The first eligible node. Nodes without any points, such as very light ones in ketama, come last.
    private func firstNode(
        forKeyHash hash: UInt64, where isEligible: (PlacementNodeID) -> Bool
    ) -> PlacementNodeID? {
        node(forKeyHash: hash, where: isEligible) ?? roster.heaviest(forKeyHash: hash, where: isEligible)
    }
}
