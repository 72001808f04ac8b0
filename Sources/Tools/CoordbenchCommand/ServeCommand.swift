import ArgumentParser
import Harness
import InputFiles
import LoadGeneration
import ProtocolKit
import Records

/// `coordbench serve`
struct ServeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve",
        abstract: "Runs a cluster for interactive use, until Ctrl-C.",
        discussion: """
            Prints every node's client address, the leader marked. Node 0 gets the first chance to lead. Clients speak the Redis protocol:

              coordbench serve raft --nodes 3 --durability synced --client-port 7000
              redis-cli -p 7000 set colour blue
              redis-benchmark -p 7000 -t set,get -n 100000 -P 16

            Documentation/reference/serving.md explains how to keep the data and how to replace a node.
            """)

    @Argument(help: "The system, with options in brackets.")
    var system: String

    @Option(help: "The number of nodes. The default depends on the system.")
    var nodes: Int?

    @Option(help: "How durable the logs are: memory, buffered or synced.")
    var durability = Durability.synced

    @Option(help: "Where nodes run: processes (one each) or shared (one process).")
    var isolation = PlannedTrial.Isolation.processes

    @Option(help: "The first node's client port. The others use the following ports; 0 picks free ones.")
    var clientPort: UInt16 = 0

    @Option(help: "The address to listen on; without a secret, anyone who reaches it may write.")
    var host = "127.0.0.1"

    @Option(help: "The folder for logs. Without it, they are removed at the end.", completion: .directory)
    var data: String?

    @Option(
        help: """
            Start this node as a replacement, because its data is lost or damaged. Its old files are kept in a \
            subfolder, and the other nodes bring it up to date.
            """)
    var replace: [Int] = []

    @OptionGroup var access: SecretFlag

    func run() throws {
        let variant = try SystemCatalogue.offered.variant(system)
        let entry = try SystemCatalogue.offered.cluster(named: variant.system)
        let algorithm = try entry.make(variant.options)
        let secret = try access.secret()
        access.warnIfOpen(at: [host])
        let folder = try ServedFolder(data, serving: variant.description)
        defer { folder.release() }
        let count = try nodes ?? folder.servedNodes ?? entry.descriptor.defaultNodes
        guard entry.descriptor.nodeRange.contains(count) else {
            throw ScenarioError(
                "\(variant.system) can't run on \(count) nodes; it takes \(entry.descriptor.nodeRange.lowerBound) to "
                    + "\(entry.descriptor.nodeRange.upperBound)", at: .commandLine("--nodes"))
        }
        guard count <= ClusterEntry.mostNodesOnSockets else {
            throw ScenarioError(
                "at most \(ClusterEntry.mostNodesOnSockets) nodes are served", at: .commandLine("--nodes"))
        }
        try algorithm.check(nodes: count)
        guard entry.system.usesDisk || data == nil else {
            throw ScenarioError("\(variant.system) keeps nothing on disk; leave --data out", at: .commandLine("--data"))
        }
        if !entry.system.usesDisk, durability != .memory { Terminal.note("\(variant.system) keeps nothing on disk") }
        let durability = entry.system.usesDisk ? durability : .memory
        let interruption = Interruption()
        let watch = SignalWatch(interruption, says: "\nstopping")
        var request = ServeRequest(
            options: variant.options, nodes: count, durability: durability, isolation: isolation,
            clientPort: clientPort, host: host, dataFolder: folder.path, executable: Terminal.executable)
        (request.replaced, request.secret) = (replace, secret)
        try entry.serve(
            request, interruption,
            announce: { nodes in
                let lines = nodes.map { "\($0.id) \($0.clientAddress)\($0.isLeader ? " leader" : "")" }
                try? Terminal.write(lines.joined(separator: "\n"))
                guard !replace.isEmpty else { return }
                Terminal.note("replaced; leave --replace out next time, since each use of it replaces the node again")
            }, warn: { Terminal.note($0) })
        withExtendedLifetime(watch) {}
    }
}

extension Durability: ExpressibleByArgument {}
extension PlannedTrial.Isolation: ExpressibleByArgument {}
