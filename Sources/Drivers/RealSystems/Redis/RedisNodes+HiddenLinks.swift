import Deployments
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import RESP
import RESPServers

// Who follows whom, for a login that may not ask for `INFO`.
extension RedisNodes {
    /// A line of `CLUSTER NODES`.
    private struct ClusterLine {
        let id: Substring
        let node: RedisNode?
        let isOwn: Bool
        let idOfPrimary: Substring
    }

    private func clusterLines(of asked: RedisNode, _ control: Control) -> [ClusterLine] {
        let text = (try? ask(["CLUSTER", "NODES"], of: asked, control))?.text ?? ""
        return text.split(whereSeparator: \.isNewline).compactMap { line in
            let words = line.split(separator: " ")
            guard words.count > 3, let address = words[1].prefixMatch(of: /([^@,]*):(\d+)/) else { return nil }
            return ClusterLine(
                id: words[0],
                node: node(host: String(address.1), port: Int64(address.2) ?? -1, namedBy: asked.endpoint),
                isOwn: words[2].contains("myself"), idOfPrimary: words[3])
        }
    }

    /// Nil if the node is a primary itself.
    func primaryInCluster(of replica: RedisNode, _ control: Control) throws -> RedisNode? {
        let lines = clusterLines(of: replica, control)
        guard let own = lines.first(where: \.isOwn) else {
            throw DeploymentError("it answers neither INFO nor CLUSTER NODES for this login")
        }
        return lines.first { $0.id == own.idOfPrimary }?.node
    }

    /// Lets each replica that hides its link show a new write of its primary instead.
    func addingHiddenLinks(to copies: [(node: RedisNode, digest: DataDigest)], _ control: Control) -> [DataDigest] {
        var digests = copies.map(\.digest)
        let hidden = digests.indices.filter { !digests[$0].hasToldRole && digests[$0].refusal == nil }
        for (shard, places) in hidden.orderedGroups(by: { digests[$0].shard }) {
            let primary = copies.first { $0.digest.shard == shard && $0.digest.identityOfPrimary != nil }?.node
            let replicas = places.map { copies[$0].node }
            let linked = primary.map { followers(among: replicas, of: $0, shard: Int(shard) ?? 0, control) }
            for place in places {
                digests[place].hasToldRole = true
                guard linked?.contains(copies[place].node.endpoint.address) != true else { continue }
                digests[place].lapse = primary == nil ? "had no primary" : "didn't show a new write of its primary"
            }
        }
        return digests
    }

    private func followers(among replicas: [RedisNode], of primary: RedisNode, shard: Int, _ control: Control) -> Set<
        SocketAddress
    > {
        // `clean` knows such names, and the watch over the memory uses the first ones.
        guard let key = keys(named: "room", on: shard, count: RedisRoom.keysNeeded + 1).last else { return [] }
        let value = "\(UInt64.random(in: 0 ... .max))"
        _ = try? pipeline([["SET", key, value, "PX", "10000"]], to: primary, control)
        defer { _ = try? pipeline([["DEL", key]], to: primary, control) }
        let read = (topology.value.mode == .cluster ? [["READONLY"]] : []) + [["GET", key]]
        let patience = Patience(nanoseconds: .seconds(2), isCancelled: control.isCancelled)
        var behind = replicas
        while !behind.isEmpty, !patience.isOver {
            Pause.milliseconds(20)
            behind.removeAll { (try? pipeline(read, to: $0, control))?.last?.text == value }
        }
        return Set(replicas.map(\.endpoint.address)).subtracting(behind.map(\.endpoint.address))
    }

    /// Nil if neither the cluster nor a Sentinel says.
    func replicasNamedByGuides(of primary: RedisNode, _ control: Control) -> [RedisNode]? {
        let found = topology.value
        if found.mode == .cluster {
            let lines = clusterLines(of: primary, control)
            guard let own = lines.first(where: \.isOwn) else { return nil }
            return lines.filter { $0.idOfPrimary == own.id }.compactMap(\.node)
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
