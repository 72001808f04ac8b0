import Deployments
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
