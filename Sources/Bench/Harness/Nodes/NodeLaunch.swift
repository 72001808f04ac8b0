import Builds
import LoopbackRuntime
import ProtocolKit

/// How nodes in processes of their own are started: `coordbench node` under its parent's control.
package struct NodeLaunch: Sendable, Codable {
    package var executable: String
    package var system: String
    package var nodes: Int
    package var durability: Durability
    /// The folder under which each node's folder lies.
    package var dataFolder: String
    package var cluster: UInt64
    package var seed: UInt64
    package var host = "127.0.0.1"
    /// The first node's client port, followed consecutively by the others; 0 picks free ports.
    package var clientPort: UInt16 = 0
    /// Bytes of a log segment; nil for the usual size.
    package var segmentBytes: Int?
    /// A planted fault of the log, for tests.
    package var skipsSync = false
    /// A planted fault of the protocol, for tests.
    package var mutation: String?
    /// The nodes that first start as replacements.
    package var replaced: [Int] = []
    /// Whether the other nodes leave the first election to node 0.
    package var favoursFirstNode = false
    /// The word that peers and clients must know. A node reads it from its input.
    package var secret: ClusterSecret?
    /// Extra arguments, such as a planted slowdown.
    package var moreArguments: [String] = []

    package init(
        executable: String, system: String, nodes: Int, durability: Durability, dataFolder: String, cluster: UInt64,
        seed: UInt64
    ) {
        self.executable = executable
        self.system = system
        self.nodes = nodes
        self.durability = durability
        self.dataFolder = dataFolder
        self.cluster = cluster
        self.seed = seed
    }

    /// Keeps the machine's other users out of the nodes. A login costs one command for each connection.
    ///
    /// - Parameter mayBeOlder: whether the program may be an earlier build, which is asked whether it takes a secret.
    mutating func drawSecret(mayBeOlder: Bool) {
        func takesSecret() -> Bool {
            let version = try? NodeInterface.check(
                executable, title: system, system: system, nodes: nodes, arguments: ["--secret-file", "-"])
            return version != nil
        }
        if !mayBeOlder || takesSecret() { secret = ClusterSecret() }
    }

    package func folder(of node: Int) -> String { "\(dataFolder)/node-\(node)" }

    package var processes: ProcessCluster.Launch {
        var launch = ProcessCluster.Launch(executable: executable) { [self] in arguments($0, $1, earlierStarts: $2) }
        launch.secret = secret
        return launch
    }

    private func arguments(_ node: Int, _ former: MemberAddress?, earlierStarts: Int) -> [String] {
        var words = [
            "node", "--system", system, "--id", "\(node)", "--nodes", "\(nodes)", "--durability",
            durability.rawValue, "--data", folder(of: node), "--cluster", "\(cluster)", "--seed",
            "\(seed &+ UInt64(node) &* 0x1000_0000_01B3)", "--memory-incarnation", "\(earlierStarts + 1)",
        ]
        let port = clientPort == 0 ? 0 : Int(clientPort) + node
        words += ["--client-address", former?.client.description ?? "\(host):\(port)"]
        words += ["--peer-address", former?.peer.description ?? "\(host):0"]
        if let segmentBytes { words += ["--segment-bytes", "\(segmentBytes)"] }
        if secret != nil { words += ["--secret-file", "-"] }
        if skipsSync { words.append("--skip-sync") }
        if earlierStarts == 0, replaced.contains(node) { words.append("--replacement") }
        if earlierStarts == 0, favoursFirstNode { words.append("--yield-to-first-node") }
        if let mutation { words += ["--mutation", mutation] }
        return words + moreArguments
    }
}
