import LoopbackRuntime
import ProtocolKit
import Records

/// Servers whose replicas get no load. Only a write that reaches a replica shows that it follows its primary.
protocol ReplicatedServers: ServerGroup {
    /// Writes a number through the primaries, beside the load's data.
    func write(mark: Int, _ control: Control) throws

    /// Whether a read finds that number, for each server that should have it.
    func read(mark: Int, _ control: Control) -> [ServerPlace: Bool]
    /// A digest of the load's data on each server that is up; empty if the load leaves none.
    func digests(_ control: Control) -> [DataDigest]
    /// The replicas that some servers stream their writes to, as far as they name them.
    func followers(of places: [ServerPlace], _ control: Control) -> [ServerPlace]
    /// Looks for servers at the nodes' other ports, if the clients' addresses aren't those of the data.
    ///
    /// - Returns: whether each node's server is known.
    func findServers(in layout: Layout, _ control: Control) -> Bool
}

/// Tells the servers of a private cluster apart. On loopback the port alone does, since the relay has another host.
struct ServerPlace: Hashable, Comparable {
    let host: String
    let port: UInt16

    init(_ endpoint: Endpoint) {
        host = NamespaceNetwork.covers(endpoint.address.host) ? endpoint.address.host : Layout.host
        port = endpoint.address.port
    }

    static func < (left: Self, right: Self) -> Bool { (left.host, left.port) < (right.host, right.port) }
}

extension PlannedTrial {
    /// The end of the message that the wrong number of servers takes writes.
    func advice(onWriters count: Int) -> String {
        isUsersOwn && count > 1 ? "; if that is meant, write 'writers: all' beside driver:" : ""
    }
}
