import InputFiles
import ProtocolKit
import Records

/// A user's description of a system: its service, how a node starts, and how a client talks to it.
package struct SystemFile: Sendable {
    package enum Service: String, Sendable, CaseIterable {
        case store = "key-value"
        case lock
        case lists = "transactions"
        case registers = "txn-rw-register"
        case bank
        /// A placement function, which has an adapter and no servers.
        case ring

        /// The services that Maelstrom has, by the names of its workloads.
        package static let workloads: [(name: String, service: Service)] = [
            ("lin-kv", .store), ("txn-list-append", .lists), ("txn-rw-register", .registers),
        ]

        /// The requests that a client may describe, and those that it must.
        var verbs: (all: [Verb], needed: [Verb]) {
            switch self {
            case .store: ([.get, .put, .delete, .cas, .create], [.get, .put])
            case .lock: ([.acquire, .release], [.acquire, .release])
            case .lists, .registers: ([.txn], [.txn])
            case .ring: ([], [])
            case .bank: ([.open, .transfer, .balances, .audit], [.open, .transfer, .balances, .audit])
            }
        }

        var promises: [String] {
            switch self {
            case .store: ["linearizable", "sequential", "regular", "session", "eventual"]
            case .lock: ["exclusive", "fenced"]
            case .ring: ["consistent", "minimal", "deterministic"]
            case .bank: ["isolated", "atomic", "compensated"]
            case .lists, .registers:
                [
                    "strict-serializable", "serializable", "snapshot-isolation", "repeatable-read", "read-committed",
                    "read-uncommitted",
                ]
            }
        }
    }

    package enum Verb: String, Sendable, CaseIterable {
        case get, put, delete, cas
        /// A write that succeeds only if the key is absent.
        case create
        case acquire, release, txn
        case open, transfer, balances, audit
    }

    package enum Client: Sendable {
        case http(HTTPInterface)
        /// One of coordbench's drivers, and the address of a node in that driver's form.
        case driver(Placed<Variant>, address: TextTemplate?)
        case adapter(command: String, verbs: [Verb])
        /// The nodes speak Maelstrom's protocol on their standard streams.
        case maelstrom
    }

    /// How to ask a node who leads.
    package struct Leader: Sendable {
        package enum Question: Sendable {
            /// A path, at the port with this place among a node's ports.
            case http(path: String, port: Int)
            case command(String)
        }

        package let question: Question
        /// The field of a JSON answer; nil for the whole answer.
        package let field: JSONPath?
        /// The answer that names a node; nil for its ID, one of its addresses, or `true` from the node itself.
        package let name: TextTemplate?
        /// The field with the number of the latest election.
        package let term: JSONPath?
    }

    /// A port besides the two that every node has.
    package struct Port: Sendable {
        package let name: String
        package let isForPeers: Bool
    }

    /// The most nodes with hosts of their own.
    package static let mostHosts = 16
    /// The option that replaces the promise.
    package static let promiseOption = "promise"
    /// The variables that describe one node.
    package static let nodeVariables = [
        "ID", "NUMBER", "ADDRESS", "HOST", "PORT", "PEER_ADDRESS", "PEER_PORT", "PEER_HOST", "PEER_ADVERTISED",
    ]
    package static let clusterVariables = ["NODES", "PEERS", "OTHER_PEERS", "ADDRESSES", "DATA", "DURABILITY"]

    /// The file or the node, as the user named it.
    package var source: String
    /// The folder in which its commands run.
    package var folder: String
    package let name: String
    /// Where the file has its name.
    package var namePlace = ScenarioPlace.commandLine("--node")
    package var summary = ""
    package let service: Service
    /// Nil if the driver's promise holds.
    package var promise: String?
    package var options: [OptionSpecification] = []
    package var nodes = 1
    /// The durabilities that it can be started with, the default first; empty if it states none.
    package var durabilities: [Durability] = []
    /// The kinds of fault that it claims to tolerate; nil if that follows from its durability.
    package var tolerated: [FaultKind]?
    /// The most nodes that faults may stop or cut off at a time; nil for all.
    package var mostDown: Int?
    /// The shell command that builds the nodes, once before the first starts.
    package var build: String?
    /// The shell command of a node; nil if the nodes must run already.
    package var start: String?
    package var steps = StartSteps()
    package var startNanoseconds = UInt64.seconds(30)
    /// Whether a filter shows each connection that a node makes, in a trial with cuts or slow links.
    package var watchesConnections = true
    /// Whether a lock that isn't released must end with its lease.
    package var hasLeases = true
    /// One entry of `$PEERS`; nil for the address alone.
    package var peerFormat: TextTemplate?
    package var ports: [Port] = []
    /// The numbers of all of a node's ports if each node has a host of its own; nil on loopback.
    package var portsOnHosts: [UInt16]?
    package var leader: Leader?
    package var client = Client.maelstrom
    /// Whether a built-in driver spreads its clients over all nodes, although its own product has one primary.
    /// Nil if the file doesn't say.
    package var hasSeveralWriters: Bool?

    /// `ELECTION_MS` for `election-ms`.
    package static func variable(of name: String) -> String { name.uppercased().replacing("-", with: "_") }

    /// The values of its options, by their variables.
    package func variables(choosing chosen: VariantOptions) -> [String: String] {
        options.reduce(into: [:]) { $0[Self.variable(of: $1.name)] = chosen[$1.name] ?? $1.defaultValue }
    }

    /// The file's own options, and the one for its promise.
    package var allOptions: [OptionSpecification] {
        guard let promise else { return options }
        let help = "the guarantee that the history is checked against"
        return options + [
            OptionSpecification(Self.promiseOption, .choice(service.promises), default: promise, help: help)
        ]
    }
}

/// The steps to a value in a JSON document: names of fields, and places in lists.
package struct JSONPath: Sendable, CustomStringConvertible {
    private static let keyWords = ["$KEY", "${KEY}", "$LOCK", "${LOCK}"]

    /// The steps that stand for the request's key.
    private let keyPlaces: [Int]
    package let steps: [[UInt8]]
    package let description: String

    /// Reads `kvs.0.value`, `kvs[0].value` or `$.kvs[0].value`. A lone dot is the whole document.
    package init(_ text: String) {
        description = text
        let path = Self.keyWords.contains(where: text.hasPrefix) ? text[...] : text.trimmingPrefix("$")
        let words = path.split { ".[]".contains($0) }
        steps = words.map { Array($0.utf8) }
        keyPlaces = words.indices.filter { Self.keyWords.contains(String(words[$0])) }
    }

    /// The steps in the answer to a request about a key or a lock.
    package func steps(key: @autoclosure () -> [UInt8]) -> [[UInt8]] {
        var all = steps
        for place in keyPlaces { all[place] = key() }
        return all
    }
}
