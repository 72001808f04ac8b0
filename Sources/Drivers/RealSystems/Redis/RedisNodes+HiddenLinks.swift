import Deployments
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import RESP
import RESPServers

// The links between primaries and replicas, for a login that may not ask for `INFO`.
extension RedisNodes {
    private func clusterEntries(of asked: RedisNode, _ control: Control) -> [RedisClusterEntry] {
        RedisClusterEntry.all(in: (try? ask(["CLUSTER", "NODES"], of: asked, control))?.text ?? "")
    }

    private func node(of entry: RedisClusterEntry, namedBy asked: RedisNode) -> RedisNode? {
        node(host: entry.host, port: Int64(entry.port), namedBy: asked.endpoint)
    }

    /// Nil if the node is a primary itself.
    func primaryInCluster(of replica: RedisNode, _ control: Control) throws -> RedisNode? {
        let entries = clusterEntries(of: replica, control)
        guard let own = entries.first(where: \.isSelf) else {
            throw DeploymentError("it answers neither INFO nor CLUSTER NODES for this login")
        }
        return entries.first { $0.id == own.primary }.flatMap { node(of: $0, namedBy: replica) }
    }

    /// Lets each replica that hides its link show a new write of its primary instead.
    func addingHiddenLinks(to copies: [(node: RedisNode, digest: DataDigest)], _ control: Control) -> [DataDigest] {
        var digests = copies.map(\.digest)
        let hidden = digests.indices.filter { !digests[$0].hasToldRole && digests[$0].refusal == nil }
        for (shard, places) in hidden.orderedGroups(by: { digests[$0].shard }) {
            let primary = copies.first { $0.digest.shard == shard && $0.digest.identityOfPrimary != nil }?.node
            let lapses = lapses(of: places.map { copies[$0].node }, behind: primary, shard: Int(shard) ?? 0, control)
            for (place, lapse) in zip(places, lapses) {
                digests[place].hasToldRole = true
                digests[place].lapse = lapse ?? digests[place].lapse
            }
        }
        return digests
    }

    /// Why each replica isn't known to follow; nil for one that does.
    private func lapses(of replicas: [RedisNode], behind primary: RedisNode?, shard: Int, _ control: Control)
        -> [String?]
    {
        guard let primary else { return replicas.map { _ in "had no primary" } }
        // `clean` knows such names, and the watch over the memory uses the first ones.
        let key = keys(named: "room", on: shard, count: RedisRoom.keysNeeded + 1).last ?? ""
        let value = "\(UInt64.random(in: 0 ... .max))"
        defer { _ = try? pipeline([["DEL", key]], to: primary, control) }
        do {
            try write(["SET", key, value, "PX", "10000"], to: primary, control)
        } catch {
            return replicas.map { _ in "couldn't be checked, because its primary took no write (\(error))" }
        }
        let patience = Patience(nanoseconds: .seconds(2), isCancelled: control.isCancelled)
        var behind = Array(replicas.indices)
        while !behind.isEmpty, !patience.isOver {
            Pause.milliseconds(20)
            behind.removeAll { shows(value, underOneOf: [key], on: replicas[$0], control) }
        }
        return replicas.indices.map { behind.contains($0) ? "didn't show a new write of its primary" : nil }
    }

    /// Nil if neither the cluster nor a Sentinel says.
    func replicasNamedByGuides(of primary: RedisNode, _ control: Control) -> [RedisNode]? {
        let found = topology.value
        if found.mode == .cluster {
            let entries = clusterEntries(of: primary, control)
            guard let own = entries.first(where: \.isSelf) else { return nil }
            return entries.filter { $0.primary == own.id }.compactMap { node(of: $0, namedBy: primary) }
        }
        for guide in found.guides {
            let question = ["SENTINEL", "REPLICAS", found.name ?? ""]
            guard case .array(let replicas)? = try? ask(question, of: guide, control) else { continue }
            return replicas.map(ServerState.pairs).compactMap {
                node(host: $0["ip"] ?? "", port: Int64($0["port"] ?? "") ?? -1, namedBy: guide.endpoint)
            }
        }
        return nil
    }
}
