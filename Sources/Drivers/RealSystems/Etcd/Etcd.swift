import ProtocolKit
import Records
import UserText

/// etcd, by its API version 3.
struct Etcd: Product {
    static let name = "etcd"
    static let numbersElections = true
    static let oldestVersion = [3, 4]
    static let schemes = ["etcd", "etcds", "http", "https"]
    static let durabilities = [Durability.synced, .buffered]
    /// A whole request may have 1.5 MiB, and a compare-and-set carries two values.
    static let largestValueBytes = 760 << 10
    /// Gives HTTP a port of its own. Versions before 3.4.25 and 3.5.8 refuse it.
    private static let httpFlag = "--listen-client-http-urls"

    /// For gRPC, for Raft, and for HTTP beside gRPC with TLS.
    let ports = [PortUse.clients, .peers, .clients]
    let sparesAddresses = true
    let contact: Contact
    let asksForCertificate: Bool
    private let electionMilliseconds: Int
    private let heartbeatMilliseconds: Int
    private let chosenProgram: String?
    /// The free quota of a running cluster as the user states it; 0 if the user doesn't.
    let freeMebibytes: Int

    static func advice(onElection milliseconds: Int) -> String? {
        "That is --election-timeout=\(milliseconds) with --heartbeat-interval=\(milliseconds / 10)."
            + (milliseconds < 1_000
                ? " Its default of 1000 ms also survives stalls that these trials didn't have." : "")
    }

    init(_ options: inout OptionReader) {
        contact = Contact(&options)
        electionMilliseconds = options.integer("election-ms", 100...50_000, default: 1_000, "election timeout")
        let heartbeat = options.integer(
            "heartbeat-ms", 0...10_000, default: 0, "time between heartbeats; 0 for a tenth of the election timeout")
        if heartbeat > electionMilliseconds / 5 {
            let valid = "0...\(electionMilliseconds / 5), since etcd takes at most a fifth of election-ms"
            options.refuse(.invalidValue(option: "heartbeat-ms", value: "\(heartbeat)", valid: valid))
        }
        heartbeatMilliseconds = heartbeat == 0 ? electionMilliseconds / 10 : heartbeat
        asksForCertificate = ClusterCertificate.option(&options)
        chosenProgram = ServerProgram.option(&options)
        freeMebibytes = options.integer(
            "free-mib", 0...1_048_576, default: 0,
            "MiB that are free of a running cluster's quota; 0 to ask the cluster")
    }

    func defence(among members: Int) -> Defence { .certificate }

    func requireLibraries() throws { try Library.nghttp2.require() }

    func program(for plan: PlannedTrial) throws -> String {
        try ServerProgram.find("etcd", chosen: chosenProgram, installation: "apt-get install etcd-server")
    }

    func settings(in layout: Layout) -> [String] {
        flags(in: layout) + (layout.certificate == nil ? [] : ["\(Self.httpFlag) if the version has it"])
    }

    private func flags(in layout: Layout) -> [String] {
        [
            "--election-timeout=\(electionMilliseconds)", "--heartbeat-interval=\(heartbeatMilliseconds)",
            // By default all history stays, and writes end when it has 2 GiB.
            "--quota-backend-bytes=\(8 << 30)", "--auto-compaction-retention=1m",
        ] + (layout.durability == .buffered ? ["--unsafe-no-fsync"] : [])
    }

    func launch(_ member: Int, in layout: Layout) -> Launch {
        let hasTLS = layout.certificate != nil
        let (scheme, host) = (hasTLS ? "https" : "http", layout.hosts[member])
        let client = "\(scheme)://\(host):\(layout.ports[member][0])"
        let peers = layout.members.map { "\(scheme)://\(layout.peerHost($0)):\(layout.ports[$0][1])" }
        let tls = (hasTLS ? ["--", "--peer-"] : []).flatMap { side in
            [
                "cert-file=\(ClusterCertificate.file)", "key-file=\(ClusterCertificate.keyFile)",
                "trusted-ca-file=\(ClusterCertificate.file)", "client-cert-auth",
            ].map { side + $0 }
        }
        let cluster = peers.enumerated().map { "node\($0)=\($1)" }.joined(separator: ",")
        let words = [
            layout.program, "--name=node\(member)", "--data-dir=data", "--logger=zap", "--log-level=error",
            "--listen-client-urls=\(client)", "--advertise-client-urls=\(client)",
            "--listen-peer-urls=\(scheme)://\(host):\(layout.ports[member][1])",
            "--initial-advertise-peer-urls=\(peers[member])", "--initial-cluster=\(cluster)",
            "--initial-cluster-token=\(layout.ports.joined().map { "\($0)" }.joined(separator: "-"))",
        ]
        let command = "exec " + ShellText.text(of: words + tls + flags(in: layout))
        guard hasTLS else { return Launch(commands: [command]) }
        // With TLS on a shared port, gRPC passes Go's HTTP server, which is slower and can starve watches.
        let knowsFlag = "\(ShellText.text(of: [layout.program])) --help 2>&1 | grep -q -e \(Self.httpFlag)"
        let http = "\(Self.httpFlag)=https://\(host):\(layout.ports[member][2])"
        return Launch(commands: ["\(command) $(\(knowsFlag) && echo \(http))"])
    }

    func servers(in layout: Layout, for plan: PlannedTrial, tls: TLSContext?) -> EtcdServers {
        EtcdServers(layout.endpoints(tls: tls), plan, login: nil)
    }
}
