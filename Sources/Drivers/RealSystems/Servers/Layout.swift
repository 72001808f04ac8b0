import LoopbackRuntime
import ProtocolKit
import Records

/// The use of a member's port.
enum PortUse: Sendable {
    /// Only clients connect.
    case clients
    /// Other members connect, so a partition must cut it.
    case peers
    /// Clients and other members connect.
    case everyone
    /// Other members connect, and begin with their own address, which may be dialled back.
    case announcing
    /// Other members connect, and send datagrams from their own port of this kind.
    case gossip
}

/// Where the members of a managed cluster are.
struct Layout: Sendable, Codable {
    /// The host that members bind unless they are on ranks.
    static let host = "127.0.0.1"
    /// The host at which ``PeerRelay`` listens, on the members' own port numbers.
    static let relayHost = "127.0.0.2"

    /// The path of the program on the host that reads the layout.
    var program = ""
    let durability: Durability
    /// The most connections that the load makes to a server.
    let connections: Int
    /// The address that each member binds.
    let hosts: [String]
    /// Each member's ports, in the order of ``Product/ports``.
    let ports: [[UInt16]]
    /// Whether members reach each other through the relay.
    let isRelayed: Bool
    /// Whether clients reach members through the relay too.
    private(set) var relaysClients: Bool
    /// Whether a partition that names clients puts each adapter on the side of its node, or of its client.
    let cutsAdapters: Bool
    /// The number of ``Adapters``.
    let adapters: Int
    /// Whether the user has asked for members without a password.
    var isOpen = false
    /// The certificate that peers and clients must show; nil for a cluster without TLS.
    var certificate: ClusterCertificate?
    /// A random word that is this cluster's alone.
    var secret = ClusterSecret().text

    init(_ plan: PlannedTrial, hosts: [String], ports: [[UInt16]], adapters: Int = 0) {
        (durability, connections, self.hosts, self.ports) = (
            plan.durability, plan.clients * plan.inFlight, hosts, ports
        )
        self.adapters = adapters
        // A single adapter is never apart from its node.
        cutsAdapters = adapters > 1 && plan.faults.contains { $0.separatedClients?.isEmpty == false }
        let needsRelay = !hosts.contains(where: NamespaceNetwork.covers)
        relaysClients = needsRelay && (plan.surroundings.hasSlowLinks || cutsAdapters)
        isRelayed = needsRelay && plan.nodes > 1 && (plan.hasCuts || relaysClients)
    }

    var members: Range<Int> { ports.indices }

    /// The numbers in ``Links`` on the two sides of a partition.
    func sides(of nodes: [Int], clients: [Int]) -> (inside: [Int], outside: [Int]) {
        let places = cutsAdapters && !clients.isEmpty ? Array(0..<adapters) : []
        let named = nodes + clients.map { members.count + $0 }
        let inside = nodes + places.filter(named.contains).map(Links.adapter)
        return (inside, (members + places.map(Links.adapter)).filter { !inside.contains($0) })
    }

    /// Nil unless each member has a host of its own in namespaces.
    var hostNetwork: NamespaceNetwork? { hosts.first.flatMap(NamespaceNetwork.owning) }

    /// The member at an address that another has named. On loopback it may have named the relay, or this machine.
    func member(atHost host: String, port: UInt16?, namedBy speaker: Int? = nil) -> Int? {
        guard let hostNetwork else { return port.flatMap { port in ports.firstIndex { $0.contains(port) } } }
        return hostNetwork.node(called: host, by: speaker)
    }

    /// The layout for a client that reaches the members past the relay.
    var direct: Layout {
        var direct = self
        direct.relaysClients = false
        return direct
    }

    /// The host that a member announces to the others.
    func peerHost(_ member: Int) -> String { isRelayed ? Self.relayHost : hosts[member] }

    /// The members' ports at a position.
    func endpoints(_ place: Int = 0, tls: TLSContext? = nil) -> [Endpoint] {
        zip(relaysClients ? hosts.map { _ in Self.relayHost } : hosts, ports).map {
            Endpoint(address: SocketAddress(host: $0, port: $1[place]), host: $0, tls: tls)
        }
    }
}

extension PlannedTrial {
    /// Whether the trial's syncs are made slow.
    var hasSlowSyncs: Bool {
        syncLatency != nil
            || faults.contains { if case .slowDisk? = $0.form { true } else { false } }
    }

    /// Whether a fault cuts or delays links between nodes.
    var hasCuts: Bool { faults.contains { $0.form?.isCut == true } }

    /// Whether such a fault has nodes on both of its sides.
    var separatesNodes: Bool {
        faults.contains { fault in
            guard case .partition(let inside, _)? = fault.form else { return fault.form?.isCut == true }
            return (1..<max(1, nodes)).contains(inside.count)
        }
    }

    /// Whether a partition that names clients leaves this one without a node.
    func strands(_ client: Int) -> Bool {
        faults.contains { fault in
            guard case .partition(let inside, let named)? = fault.form, !named.isEmpty else { return false }
            return named.contains(client) ? inside.isEmpty : inside.count >= nodes
        }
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
    /// The folder and the further variables of a user's own command; nil for a clean environment in the member's folder.
    var place: (folder: String, variables: [String: String])?
}
