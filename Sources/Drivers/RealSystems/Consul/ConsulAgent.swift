import ByteCoding
import Foundation

/// The facts of `/v1/agent/self`. A token needs `agent:read` for them.
struct ConsulAgent: Sendable {
    let name: String
    let version: String
    let datacenter: String?
    /// The address under which Raft knows a server; nil for a client agent.
    let peer: String?
    let isInMemory: Bool
    /// The figures of a server's Raft.
    let raft: [String: String]

    init?(_ body: Bytes) {
        guard let all = try? JSONSerialization.jsonObject(with: Data(body.array)) as? [String: Any],
            let configuration = all["Config"] as? [String: Any], let member = all["Member"] as? [String: Any],
            let tags = member["Tags"] as? [String: String], let host = member["Addr"] as? String
        else { return nil }
        (name, version) = (configuration["NodeName"] as? String ?? host, configuration["Version"] as? String ?? "")
        datacenter = tags["dc"]
        peer = tags["role"] == "consul" ? "\(host.contains(":") ? "[\(host)]" : host):\(tags["port"] ?? "")" : nil
        isInMemory = (all["DebugConfig"] as? [String: Any])?["DevMode"] as? Bool == true
        raft = (all["Stats"] as? [String: Any])?["raft"] as? [String: String] ?? [:]
    }

    /// The addresses of the servers without a vote, from entries such as `{Suffrage:Nonvoter ID:… Address:…}`.
    var nonVoters: [String] {
        let entries = raft["latest_configuration"]?.split(separator: "}") ?? []
        return entries.filter { !$0.contains("Suffrage:Voter") }.compactMap { entry in
            entry.firstRange(of: "Address:").map { String(entry[$0.upperBound...]) }
        }
    }
}

/// An entry of `/v1/agent/members`.
struct ConsulGossipMember: Decodable {
    enum CodingKeys: String, CodingKey { case name = "Name", host = "Addr", status = "Status", tags = "Tags" }

    let name, host: String
    let status: Int
    let tags: [String: String]

    /// The address under which Raft would know it; nil unless it is a live server.
    var peer: String? {
        guard status == 1, tags["role"] == "consul", let port = tags["port"] else { return nil }
        return "\(host.contains(":") ? "[\(host)]" : host):\(port)"
    }
}
