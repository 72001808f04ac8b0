import ArgumentParser
import Builds
import Glibc
import Harness
import InputFiles
import LoopbackRuntime
import ProtocolKit
import Records

/// `coordbench node`
struct NodeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "node",
        abstract: "Runs one node of a cluster as a process of its own.",
        discussion: """
            Normally started by 'run' and 'serve'. You can also start it by hand, for example for a cluster that spans \
            machines. It prints 'ready PEER-ADDRESS CLIENT-ADDRESS', reads a line 'members PEER,CLIENT PEER,CLIENT \
            ...' with every node's addresses in order (again whenever one has moved), and stops when its standard \
            input ends.

              coordbench node --system raft --id 0 --nodes 3 --durability synced --data /var/tmp/node0

            Give all nodes the same --system, --nodes and --cluster. A node with --durability memory needs \
            --replacement at each restart. This runs three nodes for ten minutes:

              h=127.0.0.1
              members="members $h:7100,$h:7000 $h:7101,$h:7001 $h:7102,$h:7002"
              for id in 0 1 2; do
                { echo "$members"; sleep 600; } | coordbench node --system raft \\
                  --nodes 3 --id $id --data /var/tmp/node$id \\
                  --peer-address $h:710$id --client-address $h:700$id &
              done
            """)

    @Option(help: "The system, with options in brackets.")
    var system: String

    @Option(help: "The node's ID, starting at 0.")
    var id: UInt32

    @Option(help: "How many nodes the cluster has.")
    var nodes: Int

    @Option(help: "Where it listens for the other nodes; port 0 takes a free one.")
    var peerAddress = "127.0.0.1:0"

    @Option(help: "Where it listens for clients; port 0 takes a free one.")
    var clientAddress = "127.0.0.1:0"

    @Option(help: "How durable its log is: memory, buffered or synced.")
    var durability = Durability.synced

    @Option(help: "The node's own log folder. Not needed with --durability memory.", completion: .directory)
    var data: String?

    @Option(help: "The cluster's number: nodes and logs of different clusters refuse each other.")
    var cluster: UInt64 = 1

    @Option(help: "The seed of its time-outs.")
    var seed: UInt64 = 1

    @Flag(
        help: """
            Start as a replacement, because this node's data is lost or damaged. Its old files are kept in a \
            subfolder, and the other nodes bring it up to date.
            """)
    var replacement = false

    @OptionGroup var access: SecretFlag

    @Flag(help: ArgumentHelp("A planted fault: say that writes are synced without syncing.", visibility: .private))
    var skipSync = false

    @Option(help: ArgumentHelp("A planted fault: the disk is full after this many writes.", visibility: .private))
    var diskFullAfter: UInt64?

    @Option(help: ArgumentHelp("An in-memory node's number of starts, including this one.", visibility: .hidden))
    var memoryIncarnation: UInt64?

    @Option(help: ArgumentHelp("The size of a log segment, which is zero-filled in advance.", visibility: .hidden))
    var segmentBytes = WriteAheadLog.defaultSegmentBytes

    @Flag(help: ArgumentHelp("Leave the first election to node 0.", visibility: .hidden))
    var yieldToFirstNode = false

    @Option(help: ArgumentHelp("A planted fault of the protocol.", visibility: .private))
    var mutation: String?

    @Option(help: ArgumentHelp("A planted slowdown: 500ns a request, or 2ms/500.", visibility: .private))
    var plantedDelay: PlantedDelay?

    @Flag(help: ArgumentHelp("Print the version of the control interface and exit.", visibility: .private))
    var interface = false

    func validate() throws {
        guard id < nodes else {
            throw ValidationError("--id \(id) is out of range for \(nodes) nodes; IDs start at 0.")
        }
        guard durability == .memory || data != nil else {
            throw ValidationError("--durability \(durability.rawValue) needs --data FOLDER for the log.")
        }
    }

    func run() throws {
        let variant = try SystemCatalogue.offered.variant(system)
        let entry = try SystemCatalogue.offered.cluster(named: variant.system)
        let algorithm = try entry.make(variant.options, mutation: mutation)
        guard entry.descriptor.nodeRange.contains(nodes) else {
            let range = entry.descriptor.nodeRange
            throw ScenarioError(
                "\(variant.system) can't run on \(nodes) nodes; it takes \(range.lowerBound) to \(range.upperBound)",
                at: .commandLine("--nodes"))
        }
        try algorithm.check(nodes: nodes)
        try entry.checkReplacement(
            of: replacement ? [Int(id)] : [], nodes: nodes, variant.options, flag: "--replacement")
        if interface { return try Terminal.write(NodeInterface.greeting) }
        var configuration = NodeConfiguration(
            id: NodeID(id), members: (0..<nodes).map { NodeID(UInt32($0)) }, cluster: cluster, durability: durability,
            dataFolder: data, seed: seed, peerAddress: try SocketAddress(parsing: peerAddress),
            clientAddress: try SocketAddress(parsing: clientAddress),
            logFaults: LogFaults(skipsSync: skipSync, writesUntilFull: diskFullAfter))
        configuration.memoryIncarnation = min(max(1, memoryIncarnation ?? 1), 1 << 20)
        if durability == .memory, replacement, memoryIncarnation == nil {
            let starts = LostStarts(cluster: cluster, node: id)
            configuration.memoryIncarnation = starts.bound + 1
            starts.note(configuration.memoryIncarnation)
        }
        configuration.segmentBytes = max(4096, segmentBytes)
        configuration.yieldsToFirstNode = yieldToFirstNode
        configuration.secret = try access.secret()
        // `serve` has warned for its nodes.
        if AtomicFile.linkTarget("/proc/\(getppid())/exe") != Terminal.executable {
            access.warnIfOpen(at: [configuration.peerAddress.host, configuration.clientAddress.host])
        }
        configuration.plantedDelay = plantedDelay
        configuration.isReplacement = replacement
        configuration.allocations = JemallocCounter.allocationCounter
        var request = NodeRequest(options: variant.options, configuration: configuration, mutation: mutation)
        request.note = { Terminal.note($0) }
        let reason = try entry.runNode(request)
        if let reason { throw RuntimeError.nodeFailed(node: id, reason: reason) }
    }
}

extension PlantedDelay: ExpressibleByArgument {
    /// Reads the text form.
    public init?(argument: String) { self.init(parsing: argument) }
}
