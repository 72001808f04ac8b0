import ByteCoding
import Deployments
import RESP
import RESPServers

extension RedisNodes: ReplicatedServers {
    /// A key for each of the ``holders``.
    private var markKeys: [String] { holders.indices.compactMap { keys(named: "mark", on: $0).first } }

    func write(mark: Int, among running: [Int], _ control: Control) throws {
        let found = topology.value
        guard found.mode != .independent else { return }
        if found.mode == .cluster { try askForPrimaries(control) }
        for (primary, key) in zip(holders, markKeys) {
            guard try pipeline([["SET", key, "\(mark)"]], to: primary, control) == [.ok] else {
                throw DeploymentError("\(primary.endpoint.address) refuses a write")
            }
        }
    }

    func servers(lacking mark: Int, among running: [Int], _ control: Control) throws -> [String] {
        let mode = topology.value.mode
        guard mode != .independent else { return [] }
        let commands = (mode == .cluster ? [["READONLY"]] : []) + markKeys.map { ["GET", $0] }
        func lacksMark(_ node: RedisNode) -> Bool {
            let answers = (try? pipeline(commands, to: node, control)) ?? []
            return !answers.contains { $0.text == "\(mark)" }
        }
        guard mode == .sentinel else { return running.filter { lacksMark(node($0)) }.map { "node \($0)" } }
        // The nodes' addresses are those of Sentinels, and a killed node may have taken any replica with it.
        let lacking = try replicas(knownTo: node(running[0]), control).filter(lacksMark)
        guard lacking.count > endpoints.count - running.count else { return [] }
        return [lacking.map { "\($0.endpoint.address)" }.joined(separator: " or ")]
    }

    private func replicas(knownTo sentinel: RedisNode, _ control: Control) throws -> [RedisNode] {
        let answer = try ask(["SENTINEL", "REPLICAS", topology.value.name ?? ""], of: sentinel, control)
        guard case .array(let replicas) = answer else { throw DeploymentError("the Sentinel doesn't list them") }
        return replicas.map(ServerState.pairs).compactMap { facts in
            node(host: facts["ip"] ?? "", port: Int64(facts["port"] ?? "") ?? -1, namedBy: sentinel.endpoint)
        }
    }
}
