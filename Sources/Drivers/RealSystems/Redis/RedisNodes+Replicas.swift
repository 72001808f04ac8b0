import ByteCoding
import Deployments
import LoopbackRuntime
import ProtocolKit
import RESP
import RESPServers

extension RedisNodes: ReplicatedServers {
    /// A key for each of the ``holders``.
    private func keys(of mark: Int) -> [String] {
        holders.indices.flatMap { keys(named: "mark\(mark)-", on: $0) }
    }

    func write(mark: Int, _ control: Control) throws {
        let mode = topology.value.mode
        guard mode != .independent else { return }
        if mode == .cluster { try askForPrimaries(control) }
        for (primary, key) in zip(holders, keys(of: mark)) { try write(["SET", key, "1"], to: primary, control) }
        for node in try holders + replicas(control) { dataNodes.update { $0[ServerPlace(node.endpoint)] = node } }
    }

    func read(mark: Int, _ control: Control) -> [ServerPlace: Bool] {
        let marks = keys(of: mark)
        return dataNodes.value.mapValues { shows("1", underOneOf: marks, on: $0, control) }
    }

    func write(_ command: [String], to primary: RedisNode, _ control: Control) throws {
        guard case .error(let line)? = try pipeline([command], to: primary, control).first else { return }
        throw DeploymentError("\(primary.endpoint.address): \(ServerLogin.shown(line.text, login: login))")
    }

    /// Reads from the node itself, even if it is a replica.
    func shows(_ value: String, underOneOf keys: [String], on node: RedisNode, _ control: Control) -> Bool {
        let commands = (topology.value.mode == .cluster ? [["READONLY"]] : []) + keys.map { ["GET", $0] }
        let answers = (try? pipeline(commands, to: node, control)) ?? []
        return answers.contains { $0.text == value }
    }

    func followers(of places: [ServerPlace], _ control: Control) -> [ServerPlace] {
        places.compactMap { dataNodes.value[$0] }.flatMap { (try? replicas(of: $0, onlyOnline: true, control)) ?? [] }
            .map { ServerPlace($0.endpoint) }
    }

    func findServers(in layout: Layout, _ control: Control) -> Bool {
        guard topology.value.mode == .sentinel else { return true }
        for (endpoint, ports) in zip(endpoints, layout.ports) {
            for port in ports.dropFirst() {
                guard let node = node(host: "", port: Int64(port), namedBy: endpoint),
                    dataNodes.value[ServerPlace(node.endpoint)] == nil,
                    let facts = try? facts(["INFO", "server"], of: node, control), !facts.values.contains("sentinel")
                else { continue }
                dataNodes.update { $0[ServerPlace(node.endpoint)] = node }
            }
        }
        // On hosts, a server may have a port that the file doesn't name.
        for node in holders + ((try? replicas(control)) ?? []) {
            dataNodes.update { $0[ServerPlace(node.endpoint)] = node }
        }
        let found = dataNodes.value.keys.map { layout.member(atHost: $0.host, port: $0.port) }
        return layout.members.allSatisfy { found.contains($0) }
    }

    func unlistedServers(_ control: Control) -> [(address: String, look: ServerLook)] {
        let primaries = topology.value.guides.isEmpty ? [] : holders
        let named = primaries + primaries.flatMap { (try? replicas(of: $0, control)) ?? [] }
        let unlisted = named.filter { node in !endpoints.contains { $0.address == node.endpoint.address } }
        return unlisted.map { node in
            let look: ServerLook = { [self] seat, call in
                route(seat, to: node, for: .guide).use(call) { $0.ask(["PING"], call) { _ in call.answer(true) } }
            }
            return ("\(node.endpoint.address)", look)
        }
    }

    private func replicas(_ control: Control) throws -> [RedisNode] {
        let given = endpoints.indices.map(node)
        switch topology.value.mode {
        // A primary without slots has no keys.
        case .cluster: return given.filter { (try? facts(of: $0, control))?["role"] != "master" }
        // The given addresses are those of Sentinels, which may learn of a replica only after ten seconds.
        case .sentinel: return try holders.flatMap { try replicas(of: $0, control) }
        default: return given
        }
    }

    func replicas(of primary: RedisNode, onlyOnline: Bool = false, _ control: Control) throws -> [RedisNode] {
        let facts = try facts(["INFO", "replication"], of: primary, control)
        guard !facts.isEmpty else {
            guard !onlyOnline, let named = replicasNamedByGuides(of: primary, control) else {
                throw DeploymentError("\(primary.endpoint.address) doesn't list its replicas")
            }
            return named
        }
        let lines = facts.values.filter { !onlyOnline || $0.contains(",state=online") }
        return lines.compactMap { $0.prefixMatch(of: /ip=([^,]*),port=(\d+)/) }.compactMap {
            node(host: String($0.1), port: Int64($0.2) ?? -1, namedBy: primary.endpoint)
        }
    }
}
