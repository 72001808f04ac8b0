import ByteCoding
import Deployments
import KeyValue
import LoopbackRuntime
import ProtocolKit
import RESP

// What each primary and each replica has of the load's data.
extension RedisNodes {
    private static let mostKeys = 100_000
    private static let lackOfSlots = "it has no slots, and follows no primary that has"
    private static let hiddenReplicas = "this login can't list its replicas, so grant it +info"

    func digests(_ control: Control) -> [DataDigest] {
        guard topology.value.mode != .independent else { return [] }
        // Locks leave no data, and only a command can break a private replica's link for good.
        guard plan.family != .locks || plan.hasCommands else { return [] }
        let (found, secretive) = nodesWithData(control)
        let nodes = (found + comparedNodes.value).orderedGroups(by: \.endpoint.address).map(\.members[0])
        comparedNodes.set(nodes)
        let refusals = secretive.map { DataDigest(server: $0.endpoint, refusal: Self.hiddenReplicas) }
        guard nodes.count > 1 else { return refusals }
        let keys = plan.subject.sharesServers ? possibleKeys : nil
        let copies = nodes.compactMap { node in digest(of: node, keys: keys, control).map { (node: node, digest: $0) } }
        return refusals + (keys == nil ? copies.map(\.digest) : addingHiddenLinks(to: copies, control))
    }

    /// Nil if the server is down.
    ///
    /// - Parameter keys: nil if the server may be searched.
    private func digest(of node: RedisNode, keys: [String]?, _ control: Control) -> DataDigest? {
        var greeting = outcome(of: [["PING"]], at: node, control)
        // The connection may be from before a restart.
        if case .failure(let failure) = greeting, failure.error == .disconnected {
            greeting = outcome(of: [["PING"]], at: node, control)
        }
        if case .failure(let failure) = greeting { return DataDigest(server: node.endpoint, failure: failure) }
        do {
            let facts = try facts(["INFO", "replication"], of: node, control)
            var found =
                try keys.map { try digest(ofRunning: node, facts, keys: $0, control) }
                ?? digest(ofPrivate: node, facts, control)
            let isPrimary = addingRole(to: facts, of: node, control)["role"] == "master"
            // Only `INFO` shows a replica's link.
            found.hasToldRole = isPrimary || facts["role"] != nil
            if Self.isUnlinked(facts) { found.lapse = "had no link to its primary" }
            if isPrimary {
                found.identityOfPrimary = facts["master_replid"] ?? "\(node.endpoint.address)"
            }
            return found
        } catch {
            let refusal = ServerLogin.shown("\(error)", login: login)
            return DataDigest(server: node.endpoint, refusal: refusal, isSpare: refusal == Self.lackOfSlots)
        }
    }

    /// The servers that have had marks. Without marks, those that are listed, and the ones that their guides name.
    ///
    /// - Returns: also the running primaries whose replicas can't be listed.
    private func nodesWithData(_ control: Control) -> (nodes: [RedisNode], secretive: [RedisNode]) {
        guard dataNodes.value.isEmpty else { return (dataNodes.value.sorted { $0.key < $1.key }.map(\.value), []) }
        let found = topology.value
        if found.mode == .cluster { try? notingFailover { try askForPrimaries(control) } }
        // Sentinel discards the data of a deposed primary, but only after many seconds.
        let listed = found.mode == .sentinel ? [] : endpoints.indices.map(node)
        var nodes = holders + listed
        var secretive: [RedisNode] = []
        for primary in holders where !found.guides.isEmpty {
            do {
                nodes += try replicas(of: primary, control)
            } catch {
                if (try? facts(of: primary, control))?.isEmpty == true { secretive.append(primary) }
            }
        }
        return (nodes, secretive)
    }

    /// A search would visit all keys of others. The heartbeat stands in for a load that leaves no keys.
    private var possibleKeys: [String] {
        guard plan.writesData else { return [heartbeat.text] }
        return KeyValueSource.possibleKeys(options: plan.workload, with: plan.extraWrites ?? [], sample: Self.mostKeys)
    }

    private func digest(ofPrivate node: RedisNode, _ facts: [String: String], _ control: Control) throws -> DataDigest {
        let isCluster = topology.value.mode == .cluster
        guard let shard = isCluster ? replicationID(of: node, facts, control) : "",
            case .array(let listed)? = try pipeline([["KEYS", "*"]], to: node, control).first
        else { throw DeploymentError("it doesn't answer INFO or KEYS") }
        // Locks expire at any moment.
        let keys = plan.family == .locks ? [] : listed.compactMap(\.text).filter { $0.hasPrefix(ownPrefix) }.sorted()
        let isHolder = holders.contains { ServerPlace($0.endpoint) == ServerPlace(node.endpoint) }
        if isCluster, facts["role"] == "master", keys.isEmpty, !isHolder { throw DeploymentError(Self.lackOfSlots) }
        let values = try digest(of: keys.evenSample(of: Self.mostKeys), at: node, control)
        return DataDigest(server: node.endpoint, shard: shard, text: "\(keys.hashValue) \(values)")
    }

    /// A replica gets the replication ID of its primary once they are linked.
    private func replicationID(of node: RedisNode, _ own: [String: String], _ control: Control) -> String? {
        let primary = Self.isUnlinked(own) ? primary(of: node, own) : nil
        let others = primary.flatMap { try? facts(["INFO", "replication"], of: $0, control) }
        return (others ?? own)["master_replid"]
    }

    private func digest(
        ofRunning node: RedisNode, _ facts: [String: String], keys: [String], _ control: Control
    ) throws -> DataDigest {
        let found = topology.value
        let isHidden = found.mode == .cluster && facts.isEmpty
        let followed = isHidden ? try primaryInCluster(of: node, control) : primary(of: node, facts)
        let address = (followed ?? node).endpoint.address
        guard let shard = found.mode == .cluster ? holders.firstIndex(where: { $0.endpoint.address == address }) : 0
        else { throw DeploymentError(Self.lackOfSlots) }
        let own = keys.filter { found.map.place(of: Bytes($0)) == shard }
        return DataDigest(server: node.endpoint, shard: "\(shard)", text: try digest(of: own, at: node, control))
    }

    private func primary(of replica: RedisNode, _ facts: [String: String]) -> RedisNode? {
        let port = facts["master_port"].flatMap { Int64($0) }
        return port.flatMap { node(host: facts["master_host"] ?? "", port: $0, namedBy: replica.endpoint) }
    }

    private static func isUnlinked(_ facts: [String: String]) -> Bool {
        facts["role"] == "slave" && facts["master_link_status"] == "down"
    }

    private func digest(of keys: [String], at node: RedisNode, _ control: Control) throws -> String {
        let opening = topology.value.mode == .cluster ? [["READONLY"]] : []
        // The answers to one batch wait in the server's memory.
        let batch = min(500, 1 + (1 << 20) / max(1, plan.valueBytes.upperBound))
        var hasher = Hasher()
        for start in stride(from: 0, to: keys.count, by: batch) {
            guard !control.isCancelled() else { throw DeploymentError("the run was stopped") }
            let reads = keys[start...].prefix(batch).map { ["GET", $0] }
            for answer in try pipeline(opening + reads, to: node, control) {
                if case .error(let line) = answer { throw DeploymentError(line.text) }
                hasher.combine(answer)
            }
        }
        return "\(hasher.finalize())"
    }
}
