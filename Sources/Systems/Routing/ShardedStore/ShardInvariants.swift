import ByteCoding
import ProtocolKit

/// Every version that a client was told of is on a majority of its key's replicas, by the latest epoch's placement. A
/// replica that is down or awaits its repair counts as holding it, and is checked afterwards.
///
/// At rest, every change has ended and no node holds a key that isn't its own.
struct MajorityHolds: RestingInvariant {
    var name: String { "majority-holds" }

    /// The keys in the order of their first acknowledgement, and each one's newest acknowledged version.
    private var keys: [Bytes] = []
    private var versions: [Bytes: Version] = [:]
    private var placements: Placements?
    private var epoch = UInt64(0)
    private var incarnations = GrowingArray(of: UInt64(0))

    mutating func check(_ nodes: NodeStates<ShardNode>, changed: Int) -> String? {
        var touched: [Bytes] = []
        for item in nodes[changed].acknowledged where item.version > versions[item.key] ?? .none {
            if versions.updateValue(item.version, forKey: item.key) == nil { keys.append(item.key) }
            touched.append(item.key)
        }
        // The authority's epoch counts once it is durable, and the other nodes learn of none before that.
        let isDurable = nodes[changed].layoutTicket <= nodes[changed].disk.persistedThrough
        if placements == nil || (nodes[changed].epoch > epoch && (changed > 0 || isDurable)) {
            (placements, epoch, touched) = (nodes[changed].placements, nodes[changed].epoch, keys)
        }
        if incarnations[changed] != nodes.incarnation(changed) {
            (incarnations[changed], touched) = (nodes.incarnation(changed), keys)
        }
        return touched.lazy.compactMap { [self] in shortage(of: $0, nodes) }.first
    }

    private func shortage(of key: Bytes, _ nodes: NodeStates<ShardNode>) -> String? {
        guard let placements, let version = versions[key] else { return nil }
        var sets = ReplicaSets()
        placements.find(key, into: &sets)
        let replicas = sets.current.map { NodeID($0).place }
        let lacking = replicas.filter {
            nodes.isUp($0) && !nodes[$0].hasLostData && nodes[$0].state.version(of: key) < version
        }
        guard placements.copies - lacking.count < placements.quorum else { return nil }
        return "version \(version) of key \(key) was acknowledged, and in epoch \(epoch) nodes \(lacking) of its "
            + "replicas \(replicas) lack it"
    }

    func atRest(_ nodes: NodeStates<ShardNode>) -> RestingState {
        // A change may wait for any node, and only the authority can repair one.
        guard nodes.indices.allSatisfy({ nodes.isUp($0) }), !nodes[0].hasLostData else { return .reached }
        // No repair ends after more members have lost their data than the store tolerates.
        guard nodes[0].placements.sparedSources >= 0 else { return .reached }
        let last = UInt64(2 * nodes[0].state.accepted.count)
        var sets = ReplicaSets()
        for node in nodes.indices {
            guard !nodes[node].hasLostData else { return .pending("node \(node) awaits its repair") }
            guard nodes[node].epoch == last else {
                return .pending("node \(node) is in epoch \(nodes[node].epoch) of \(last)")
            }
            for item in nodes[node].state.table.items {
                nodes[node].placements.find(item.key, into: &sets)
                if !sets.current.contains(nodes[node].id.placed) {
                    return .pending("node \(node) still holds key \(item.key)")
                }
            }
        }
        return .reached
    }
}

/// While a node runs, it never replaces a version by an older one. The first keys of its table are followed.
struct VersionsGrow: Invariant {
    var name: String { "versions-grow" }

    private static let followed = 16
    private var seen = GrowingArray(of: (incarnation: UInt64(0), epoch: UInt64(0), versions: [(Bytes, Version)]()))
    private var records = GrowingArray(of: LogIndex.zero)

    mutating func check(_ nodes: NodeStates<ShardNode>, changed: Int) -> String? {
        guard records[changed] != nodes[changed].disk.lastIndex else { return nil }
        records[changed] = nodes[changed].disk.lastIndex
        let before = seen[changed]
        let versions = nodes[changed].state.table.items.prefix(Self.followed).map { ($0.key, $0.content.version) }
        seen[changed] = (nodes.incarnation(changed), nodes[changed].epoch, versions)
        guard before.incarnation == nodes.incarnation(changed), before.epoch == nodes[changed].epoch else { return nil }
        for (key, old) in before.versions {
            guard let new = nodes[changed].state.held(key)?.version, new < old else { continue }
            return "node \(changed) has replaced version \(old) of key \(key) by the older \(new)"
        }
        return nil
    }
}
