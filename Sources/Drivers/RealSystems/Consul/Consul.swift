import Foundation
import ProtocolKit
import Records
import UserText

/// HashiCorp Consul, with server agents only.
struct Consul: Product {
    static let name = "consul"
    static let oldestVersion = [1, 7]
    static let schemes = ["consul", "consuls", "http", "https"]
    static let durabilities = [Durability.synced]
    static let largestValueBytes = 512 << 10
    /// The parts of the HTTP API with which another user could control an agent, or make it connect elsewhere.
    private static let blockedPaths = [
        "agent/check", "agent/service", "agent/join", "agent/leave", "agent/force-leave", "agent/maintenance",
        "agent/reload", "agent/token", "agent/monitor", "agent/host", "event", "operator", "snapshot",
    ]

    /// For HTTP, for Raft and forwarded requests, and for gossip.
    let ports = [PortUse.clients, .peers, .gossip]
    let sparesAddresses = true
    let contact: Contact
    let asksForCertificate: Bool
    private let raftMultiplier: Int
    private let chosenProgram: String?

    init(_ options: inout OptionReader) {
        contact = Contact(&options)
        raftMultiplier = options.integer(
            "raft-multiplier", 1...10, default: 1,
            "election timeout in seconds; Consul's default is 5, and it recommends 1 for production")
        asksForCertificate = ClusterCertificate.option(&options)
        chosenProgram = ServerProgram.option(&options)
    }

    func defence(among members: Int) -> Defence { .certificate }

    func program(for plan: PlannedTrial) throws -> String {
        try ServerProgram.find(
            "consul", chosen: chosenProgram, installation: "micromamba install -c conda-forge consul")
    }

    func settings(in layout: Layout) -> [String] {
        [
            "raft_multiplier=\(raftMultiplier)", "http_max_conns_per_client=\(connectionLimit(layout))",
            "cleanup_dead_servers=false",
        ]
    }

    private func connectionLimit(_ layout: Layout) -> Int { max(200, 4 * layout.connections) }

    func launch(_ member: Int, in layout: Layout) -> Launch {
        let own = layout.ports[member]
        let others = layout.members.filter { $0 != member }.map { "\"\(layout.peerHost($0)):\(layout.ports[$0][2])\"" }
        let file = ClusterCertificate.file
        let defence = """
            verify_incoming = true
            verify_outgoing = true
            ca_file = "\(file)"
            cert_file = "\(file)"
            key_file = "\(ClusterCertificate.keyFile)"
            encrypt = "\(Data(layout.secret.utf8).base64EncodedString())"
            """
        let web = layout.certificate == nil ? "http" : "http = -1, https"
        // Autopilot would remove a member that a fault keeps down, and later faults would hit a smaller cluster.
        let configuration = """
            server = true
            node_name = "node\(member)"
            data_dir = "data"
            bootstrap_expect = \(layout.members.count)
            bind_addr = "\(layout.hosts[member])"
            client_addr = "\(layout.hosts[member])"
            advertise_addr = "\(layout.peerHost(member))"
            ports { \(web) = \(own[0]), server = \(own[1]), serf_lan = \(own[2]), serf_wan = -1, dns = -1, grpc = -1 }
            retry_join = [\(others.joined(separator: ", "))]
            retry_interval = "200ms"
            disable_update_check = true
            log_level = "warn"
            performance { raft_multiplier = \(raftMultiplier) }
            limits { http_max_conns_per_client = \(connectionLimit(layout)) }
            autopilot { cleanup_dead_servers = false }
            http_config { block_endpoints = [\(Self.blockedPaths.map { "\"/v1/\($0)\"" }.joined(separator: ", "))] }
            \(layout.certificate == nil ? "" : defence)

            """
        // From version 1.14 on, each server also listens on port 8503. Older ones refuse the setting that prevents it.
        let program = ShellText.text(of: [layout.program])
        let command = """
            \(program) validate -quiet consul.hcl newer.hcl >/dev/null 2>&1 || echo 'ports {}' >newer.hcl
            exec \(program) agent -config-file=consul.hcl -config-file=newer.hcl
            """
        return Launch(
            commands: [command], files: ["consul.hcl": configuration, "newer.hcl": "ports { grpc_tls = -1 }\n"])
    }

    func servers(in layout: Layout, for plan: PlannedTrial, tls: TLSContext?) -> ConsulServers {
        ConsulServers(layout.endpoints(tls: tls), plan, token: nil)
    }
}
