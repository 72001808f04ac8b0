import ArgumentParser
import Harness
import InputFiles
import Placement
import ProtocolKit
import UserText

/// `coordbench place`
struct PlaceCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "place",
        abstract: "Shows which node has each key, by any placement algorithm.",
        discussion: """
            Prints one line for each key, in order: the key and its node, so that you can compare a placement with \
            that of your own client library. With more replicas the other nodes follow. For ketama a line is the key's \
            hash, the point on the ring, and the server, as its own test program prints it.

              coordbench place --algorithm jump --nodes 100 --key-type integer --keys numbers.txt
              coordbench place --algorithm 'ring[vnodes=64]' --node a --node b=2 --node c --keys keys.txt
              coordbench place --algorithm ketama --node 10.0.1.1:11211=600 --node 10.0.1.2:11211=300 --keys -
              coordbench place --algorithm memento --nodes 10 --remove 3 --keys keys.txt
              coordbench place --algorithm kafka --nodes 12 --to-nodes 16 --keys keys.txt

            With --to-node or --to-nodes it prints how many of the keys move to that second set of nodes, and what each \
            node gains and loses.

            Algorithms: \(PlacementCatalogue.entries.map(\.facts.name).joined(separator: ", ")). 'coordbench list \
            NAME' shows the options of each. kafka is modulo with the hash of Kafka's default partitioner.

            A key is a line of UTF-8 without control characters. Text is hashed with xxhash64, for ketama with md5 and \
            for slots with crc16, unless --hash names another function. With --key-type integer each line is a number \
            below 2^64. jump, jumpback, modulo and slots take it as it is, and the others hash its eight little-endian \
            bytes.

            Exit codes: 0 done, 64 wrong nodes or options, 65 invalid key file.
            """)

    @Option(help: "The algorithm and its options, such as jump or 'ring[vnodes=64]'.")
    var algorithm: String

    @Option(
        name: .customLong("node"), help: "A node, with an optional weight (default 1): ID or ID=WEIGHT. Repeat it.")
    var named: [String] = []

    @Option(help: "Instead of --node: how many nodes there are, called 0, 1, 2 ...")
    var nodes: Int?

    @Option(
        name: .customLong("zone"),
        help: "The zone of a node: ID=ZONE. Replicas are spread over as many zones as possible. Repeat it.")
    var zones: [String] = []

    @Option(help: "A node that is removed before keys are placed. Repeat it, in the order of removal.")
    var remove: [String] = []

    @Option(name: .customLong("to-node"), help: "A node of a second set, as for --node. Repeat it.")
    var toNamed: [String] = []

    @Option(help: "Instead of --to-node: how many nodes the second set has.")
    var toNodes: Int?

    @Option(help: "The file with the keys, one a line; '-' is standard input.", completion: .file())
    var keys: String

    @Option(help: "The type of the keys: text or integer.")
    var keyType = KeyType.text

    @Option(help: "How keys are hashed: \(KeyHash.allCases.map(\.rawValue).joined(separator: ", ")).")
    var hash: KeyHash?

    @Option(help: "How many distinct nodes hold a key.")
    var replicas = 1

    func run() throws {
        let variant = try Variant(parsing: algorithm.lowercased())
        let isKafka = variant.system == KeyHash.kafka.rawValue
        let entry = try PlacementCatalogue.entry(named: isKafka ? Modulo.facts.name : variant.system)
        let hashesAddresses = variant.options["naming"] == Ketama.Naming.spymemcached.rawValue
        var nodes = try PlaceNodes(named: named, count: self.nodes, zones: zones)
        if hashesAddresses, !named.isEmpty { nodes.addAddresses() }
        var placer = try entry.make(nodes.all, variant.options)
        try checkEffects(of: variant)
        for name in remove { try placer.remove(try nodes.id(of: name)) }
        guard replicas >= 1 else {
            throw ScenarioError("\(replicas) replicas; there must be at least one", at: .commandLine("--replicas"))
        }
        guard replicas <= placer.nodes.count else {
            throw PlacementError.tooManyReplicas(replicas: replicas, nodes: placer.nodes.count)
        }
        let hashing = KeyHashing(type: keyType, chosen: hash ?? (isKafka ? .kafka : nil), facts: entry.facts)
        if toNamed.isEmpty, toNodes == nil { return try printPlaces(&placer, nodes, hashing) }
        guard replicas == 1 else {
            throw ScenarioError("moves are counted for one replica; leave it out", at: .commandLine("--replicas"))
        }
        var others = try PlaceNodes(named: toNamed, count: toNodes, zones: [], flag: "--to-node")
        if hashesAddresses, !toNamed.isEmpty { others.addAddresses() }
        var moves = try KeyMoves(from: placer, nodes, to: others, entry, variant.options)
        try KeyFile(keys).forEachLine { moves.place(try hashing.hash($0, at: $1)) }
        try Terminal.write(moves.text)
    }

    private func printPlaces(_ placer: inout any KeyPlacer, _ nodes: PlaceNodes, _ hashing: KeyHashing) throws {
        var lines = ""
        var holders: [PlacementNodeID] = []
        try KeyFile(keys).forEachLine { line, place in
            let hash = try hashing.hash(line, at: place)
            placer.place(hash, copies: replicas, into: &holders)
            if let point = placer.point(of: hash) {
                lines += "\(UInt32(truncatingIfNeeded: hash)) \(point)"
            } else {
                lines += line
            }
            for holder in holders { lines += " \(nodes.name(of: holder))" }
            lines += "\n"
            if lines.utf8.count > 1 << 16 {
                try Terminal.write(lines)
                lines.removeAll(keepingCapacity: true)
            }
        }
        if !lines.isEmpty { try Terminal.write(lines) }
    }

    /// The options that describe the nodes of a trial, each with the flag that says the same here.
    private static let trialOptions = [
        (name: "weights", flag: "--node ID=WEIGHT"), (name: "zones", flag: "--zone ID=ZONE"),
    ]

    private func checkEffects(of variant: Variant) throws(ScenarioError) {
        if let idle = Self.trialOptions.first(where: { variant.options[$0.name] != nil }) {
            throw ScenarioError(
                "\(idle.name) describes the nodes of a trial and has no effect here; use \(idle.flag)",
                at: .commandLine("--algorithm"))
        }
        if !zones.isEmpty, replicas == 1 { Terminal.note("warning: --zone has no effect with one replica") }
    }
}

/// The type of the keys in a key file.
enum KeyType: String, ExpressibleByArgument, CaseIterable {
    case text, integer
}

extension KeyHash: ExpressibleByArgument {}

/// How a key becomes the number that is placed.
struct KeyHashing {
    let type: KeyType
    let hash: KeyHash
    let takesIntegers: Bool

    init(type: KeyType, chosen: KeyHash?, facts: PlacementFacts) {
        self.type = type
        hash = chosen ?? facts.keyHash
        takesIntegers = chosen == nil && facts.takesIntegers
    }

    func hash(_ line: String, at place: String) throws -> UInt64 {
        if type == .text { return hash.hash(line) }
        guard let number = UInt64(line.trimmed) else {
            throw UnreadableKeys(place: place, reason: "'\(line)' is not a whole number below 2^64")
        }
        // Kafka's serialiser of long integers writes them big-endian.
        if hash == .kafka { return withUnsafeBytes(of: number.bigEndian) { hash.hash($0) } }
        return takesIntegers ? number : withUnsafeBytes(of: number.littleEndian) { hash.hash($0) }
    }
}
