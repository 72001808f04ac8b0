import Deployments
import ProtocolKit
import Records
import UserText

/// Apache ZooKeeper.
struct ZooKeeper: Product {
    static let name = "zookeeper"
    static let numbersElections = true
    static let oldestVersion = [3, 5]
    static let schemes = ["zookeeper", "zookeepers", "zk"]
    static let durabilities = [Durability.synced, .buffered]
    /// A whole request must stay below `jute.maxbuffer`, which is 1 MiB.
    static let largestValueBytes = 1_000_000
    private static let installation = "apt-get install libzookeeper-java default-jre-headless"

    /// For clients, for followers, and for elections.
    let ports = [PortUse.clients, .peers, .announcing]
    let sparesAddresses = true
    let contact: Contact
    private let tickMilliseconds: Int
    private let warmUpSeconds: Int
    private let chosenProgram: String?

    init(_ options: inout OptionReader) {
        contact = Contact(&options)
        tickMilliseconds = options.integer(
            "tick-ms", 50...60_000, default: 2_000,
            "tickTime; a silent leader is given up after 5 ticks, and a session lasts 2 to 20")
        let seconds = options.integer(
            "jvm-warm-up-s", 0...600, default: 30,
            "seconds of load on a new cluster, in which the JVM compiles its code")
        warmUpSeconds = variable("COORDBENCH_QUICK") == "1" ? 0 : seconds
        chosenProgram = ServerProgram.option(&options, "the folder of a ZooKeeper distribution")
    }

    var startNote: String? {
        warmUpSeconds < 5
            ? nil
            : "each ZooKeeper cluster first gets \(warmUpSeconds) s of load for its JVM (jvm-warm-up-s), which the "
                + "estimated times leave out"
    }

    func defence(among members: Int) -> Defence { .none }

    /// The class path.
    func program(for plan: PlannedTrial) throws -> String {
        _ = try java()
        guard let chosenProgram else {
            let jars = ["zookeeper", "slf4j-simple"].map { "/usr/share/java/\($0).jar" }
            if AtomicFile.exists(jars[0]) { return jars.joined(separator: ":") }
            throw DeploymentError("zookeeper isn't installed; install it with: \(Self.installation)")
        }
        let folder = ServerProgram.expanded(chosenProgram)
        guard AtomicFile.names(in: "\(folder)/lib").contains(where: { $0.hasPrefix("zookeeper") }) else {
            throw DeploymentError("\(chosenProgram) is no distribution of ZooKeeper: it lacks lib/zookeeper-*.jar")
        }
        return "\(folder)/lib/*"
    }

    private func java() throws -> String {
        try ServerProgram.find(
            "java", chosen: nil, folders: variable("JAVA_HOME").map { ["\($0)/bin"] } ?? [],
            installation: Self.installation)
    }

    private func configuration(_ layout: Layout) -> [String] {
        [
            "tickTime=\(tickMilliseconds)", "initLimit=\(max(10, 20_000 / tickMilliseconds))", "syncLimit=5",
            "maxClientCnxns=0", "forceSync=\(layout.durability == .synced ? "yes" : "no")",
        ]
    }

    func settings(in layout: Layout) -> [String] {
        configuration(layout) + ["-Xmx1000m", "JVM warmed up for \(warmUpSeconds) s"]
    }

    func launch(_ member: Int, in layout: Layout) throws -> Launch {
        // Servers exchange their lists of members, so all need the same. It has names, which each JVM resolves for
        // itself: its own to the real port, and the others' to the relay.
        let hosts = layout.members.map { "\($0 == member ? layout.hosts[$0] : layout.peerHost($0)) node\($0)" }
        let peers = layout.members.map { "server.\($0 + 1)=node\($0):\(layout.ports[$0][1]):\(layout.ports[$0][2])" }
        let own = [
            "dataDir=./data", "clientPort=\(layout.ports[member][0])", "clientPortAddress=\(layout.hosts[member])",
            "admin.enableServer=false",
        ]
        let words = [
            try java(), "-Xmx1000m", "-XX:-UsePerfData", "-Djdk.net.hosts.file=hosts",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-Dlogback.configurationFile=./logback.xml",
            "-Dlog4j.configuration=file:log4j.properties", "-cp", layout.program,
            "org.apache.zookeeper.server.quorum.QuorumPeerMain", "./zoo.cfg",
        ]
        let lines = [
            "zoo.cfg": configuration(layout) + own + (peers.count > 1 ? peers : []), "data/myid": ["\(member + 1)"],
            "hosts": hosts + ["127.0.0.1 localhost"],
        ]
        return Launch(
            commands: ["exec " + ShellText.text(of: words)],
            files: lines.merging(Self.logging) { $1 }.mapValues { $0.joined(separator: "\n") + "\n" })
    }

    /// Files that keep the log to errors. A distribution has logback from 3.8 on, and log4j before. Without a file, both
    /// format a line for each request.
    private static let logging = [
        "logback.xml": [
            "<configuration>", #"<appender name="out" class="ch.qos.logback.core.ConsoleAppender">"#,
            "<encoder><pattern>%level %logger: %message%n</pattern></encoder>", "</appender>",
            #"<root level="ERROR"><appender-ref ref="out"/></root>"#, "</configuration>",
        ],
        "log4j.properties": [
            "log4j.rootLogger=ERROR, out", "log4j.appender.out=org.apache.log4j.ConsoleAppender",
            "log4j.appender.out.layout=org.apache.log4j.SimpleLayout",
        ],
    ]

    func servers(in layout: Layout, for plan: PlannedTrial, tls: TLSContext?) -> ZooKeeperServers {
        ZooKeeperServers(layout.endpoints(), plan)
    }

    func warmUp(_ servers: ZooKeeperServers, _ control: Control) throws {
        if warmUpSeconds > 0 { try servers.warmUp(nanoseconds: .seconds(UInt64(warmUpSeconds)), control) }
    }
}
