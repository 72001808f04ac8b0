import ByteCoding
import Deployments
import Foundation
import ProtocolKit
import Records

/// The agents of a Consul cluster.
final class ConsulServers: ServerGroup {
    /// The part of the answer to `/v1/agent/self` that has the limit of connections. Its form may change with any version.
    private struct Limits: Decodable {
        struct Settings: Decodable {
            enum CodingKeys: String, CodingKey { case connections = "HTTPMaxConnsPerClient" }
            let connections: Int
        }

        enum CodingKeys: String, CodingKey { case settings = "DebugConfig" }
        let settings: Settings
    }

    let endpoints: [Endpoint]
    let notes = ServerNotes()
    /// The connections that each agent takes from one host, as far as its status has shown them; 0 for any number.
    let connectionLimits = Guarded<[Int: Int]>([:])
    /// The servers whose status has shown them, by their addresses in Raft.
    let knownPeers = Guarded<[String: (server: Int, name: String)]>([:])
    /// The header field with the token; empty without one.
    let fields: Bytes
    let prefix: String
    /// The path of the load's prefix.
    let root: Bytes
    private let isShared: Bool

    init(_ endpoints: [Endpoint], _ plan: PlannedTrial, token: String?) {
        (self.endpoints, isShared) = (endpoints, !plan.connect.isEmpty)
        prefix = Consul.keyPrefix(for: plan.workload.keyPrefix ?? "")
        fields = Bytes(token.map { "X-Consul-Token: \($0)\r\n" } ?? "")
        root = Bytes(Self.path(ofPrefix: Self.cleaned(prefix)))
    }

    /// The part of a key after the load's prefix.
    func name(ofKey key: Bytes) -> Bytes { key[min(key.count, prefix.utf8.count)..<key.count] }

    func status(of member: Int, _ seat: Seat, _ call: Call<MemberStatus>) {
        let client = ConsulClient(seat, of: self, servers: [member], connections: 1)
        client.request("GET", "/v1/status/leader", expecting: [200, 404], call) { answer in
            guard let leader = Self.leader(in: answer) else {
                return call.fail(.malformed("it speaks HTTP, but doesn't serve Consul's API"))
            }
            // A token for the load needn't have the right to read the agent.
            client.request("GET", "/v1/agent/self", expecting: [200, 403], call) { answer in
                let agent = ConsulAgent(answer.body)
                if let agent, let peer = agent.peer { self.knownPeers.update { $0[peer] = (member, agent.name) } }
                if self.isShared, let limits = try? JSONDecoder().decode(Limits.self, from: Data(answer.body.array)) {
                    self.connectionLimits.update { $0[member] = max(0, limits.settings.connections) }
                }
                call.answer(
                    MemberStatus(
                        version: agent.map { "consul \($0.version)" },
                        identity: agent?.peer ?? "",
                        leader: leader.isEmpty ? nil : leader))
            }
        }
    }

    private func ask(
        _ member: Int, _ control: Control, _ body: @escaping @Sendable (ConsulClient, Call<HTTPResponse>) -> Void
    ) throws -> HTTPResponse {
        try control.ask(member) { body(ConsulClient($0, of: self, servers: [member], connections: 1), $1) }
    }

    func prepare(_ control: Control) throws {
        _ = try ask(0, control) { $0.key("PUT", "probe", "", body: "probe", $1, then: $1.answer) }
        for member in endpoints.indices {
            let probe = try ask(member, control) { $0.key("GET", "probe", "?consistent", $1, then: $1.answer) }
            guard probe.status == 200 else {
                throw DeploymentError(
                    "\(endpoints[member].address) doesn't show a key that was written at \(endpoints[0].address); they "
                        + "are agents of different clusters, or the token may not read")
            }
            guard !isShared else { continue }
            // A session needs its agent in the catalogue, which the leader fills after the election.
            let node = try ask(member, control) {
                $0.request("GET", "/v1/catalog/node/node\(member)", $1, then: $1.answer)
            }
            guard node.body.count > 5 else { throw DeploymentError("node \(member) isn't in the catalogue yet") }
        }
    }
}
