import LoopbackRuntime
import ProtocolKit

/// What a member's port is for.
enum PortUse: Sendable {
    /// Only clients connect.
    case clients
    /// Other members connect, so a partition must cut it.
    case peers
    /// Other members connect, and begin with their own address, which may be dialled back.
    case announcing
    /// Other members connect, and send datagrams from their own port of this kind.
    case gossip
}

/// Where the members of a managed cluster are.
struct Layout: Sendable {
    /// The host that all members bind.
    static let host = "127.0.0.1"
    /// The host at which ``PeerRelay`` listens, on the members' own port numbers.
    static let relayHost = "127.0.0.2"

    /// The path of the program.
    let program: String
    let durability: Durability
    /// The most connections that the load makes to a server.
    let connections: Int
    /// Each member's ports, in the order of ``Product/ports``.
    let ports: [[UInt16]]
    /// Whether members reach each other through the relay.
    let isRelayed: Bool
    /// A random word that is this cluster's alone.
    let secret: String

    var members: Range<Int> { ports.indices }
    /// The host that members announce to each other.
    var peerHost: String { isRelayed ? Self.relayHost : Self.host }

    /// The members' ports at a position.
    func endpoints(_ place: Int = 0) -> [Endpoint] {
        ports.map { Endpoint(address: SocketAddress(host: Self.host, port: $0[place]), host: Self.host) }
    }
}

/// How one member is started. Paths are relative to its folder.
struct Launch {
    /// A shell command for each of the member's processes.
    var commands: [String]
    /// The files that are written before its first start, by name.
    var files: [String: String] = [:]
    /// The user that owns the folder; nil for the present one.
    var owner: (user: UInt32, group: UInt32)?
    /// The signal at which the member frees what the kernel wouldn't; nil if it can simply be killed.
    var stopSignal: Int32?
}
