import Measurement
import LoopbackRuntime
import ProtocolKit
import Records

/// Servers whose replicas get no load. Only a write that reaches a replica shows that it follows its primary.
protocol ReplicatedServers: ServerGroup {
    /// Writes a number through the primaries, beside the load's data.
    func write(mark: Int, _ control: Control) throws

    /// Whether a read finds that number, for each server that should have it.
    func read(mark: Int, _ control: Control) -> [ServerPlace: Bool]
    /// A digest of the load's data on each server that shows it; empty if the load leaves none.
    func digests(_ control: Control) -> [DataDigest]
    /// The replicas that some servers stream their writes to, as far as they name them.
    func followers(of places: [ServerPlace], _ control: Control) -> [ServerPlace]
    /// Looks for servers at the nodes' other ports, if the clients' addresses aren't those of the data.
    ///
    /// - Returns: whether each node's server is known.
    func findServers(in layout: Layout, _ control: Control) -> Bool
}

extension ReplicatedServers {
    /// Says which servers still have different data after a time; nil as soon as none do.
    ///
    /// A replica may have lost a part of the load's data, and still follow. A late write may make them differ briefly.
    func awaitEqualData(within limit: UInt64, naming name: (Endpoint) -> String, _ control: Control) -> String? {
        let patience = Patience(nanoseconds: limit, isCancelled: control.isCancelled)
        while true {
            let isLast = patience.isOver
            let start = MonotonicClock.now()
            let all = digests(control)
            let pairs = all.lazy.flatMap { one in all.lazy.map { (one, $0) } }
            guard let (one, other) = pairs.first(where: { $0.shard == $1.shard && $0.text != $1.text }) else {
                return nil
            }
            if isLast { return "after the load, \(name(one.server)) and \(name(other.server)) had different data" }
            // Others may use the servers, so the reads take at most a fifth of the time.
            let rest = max(.milliseconds(200), 4 * (MonotonicClock.now() - start))
            let pause = Patience(nanoseconds: rest) { patience.isOver }
            while !pause.isOver { Pause.milliseconds(20) }
        }
    }

    /// The same for servers whose replicas may still have to connect after a fault.
    func awaitEqualData(under plan: PlannedTrial, _ control: Control) -> String? {
        guard !plan.faults.isEmpty, !control.isCancelled() else { return nil }
        let name = { (server: Endpoint) in
            let member = self.endpoints.firstIndex { $0.address == server.address }
            guard plan.subject.startsNodes, let member else { return "\(server.host):\(server.address.port)" }
            return "node \(member)"
        }
        let difference = awaitEqualData(within: .seconds(30), naming: name, control)
        return control.isCancelled() ? nil : difference.map { $0 + " for 30 s" }
    }
}

struct DataDigest {
    let server: Endpoint
    /// Servers with the same shard should have the same data.
    var shard = ""
    let text: String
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
