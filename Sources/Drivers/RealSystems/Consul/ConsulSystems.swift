import KeyValue
import Locking
import LoopbackRuntime
import ProtocolKit
import Records
import Verification

/// Consul as a key-value store.
struct ConsulSystem: RealSystem {
    typealias ProvidedService = KeyValueService

    static let descriptor = SystemDescriptor(
        name: "consul", family: .consensus, summary: "Consul's key-value store itself, over HTTP",
        source: "Consul HTTP API: consistency modes", options: Self.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.consul)
    static let operationKinds = ["get", "put", "cas"]

    let product: Consul
    private let reads: ConsulClient.Reads

    init(_ options: inout OptionReader) {
        reads = options.choice(
            "reads", default: .consistent,
            "Consul's mode: 'default' may be stale around an election, and 'stale' at any time")
        product = Consul(&options)
    }

    var promise: ConsistencyModel { reads == .consistent ? .linearizable : .eventual }

    func connections(of plan: PlannedTrial) -> Int { plan.clients * plan.inFlight }

    func makeClients(_ seats: [Seat], of servers: ConsulServers, _ settings: DriverSettings) -> [Client] {
        seats.map { seat in
            let order = servers.order(from: product.contact.first(for: seat.number, settings))
            let (client, query) = (
                ConsulClient(seat, of: servers, servers: order, connections: settings.inFlight), reads.query
            )
            return { client.perform($0, reads: query, $1) }
        }
    }
}

/// Consul's lock.
struct ConsulLockSystem: RealSystem {
    typealias ProvidedService = LockService

    static let descriptor = SystemDescriptor(
        name: "consul-lock", family: .locks, summary: "the lock of Consul's Go client, by sessions, on Consul itself",
        source: "Consul: sessions and distributed locks; api/lock.go", options: Self.self, defaultNodes: 3,
        nodeRange: 1...9
    ).noting(.consulLock)

    let product: Consul
    let promise = LockPromise(exclusion: .withinLeases, order: .any, isFenced: false)
    private let lockDelay: Int

    init(_ options: inout OptionReader) {
        lockDelay = options.integer(
            "lock-delay", 1...60_000, default: 15_000, "ms for which a lock stays closed after its session has expired")
        product = Consul(&options)
    }

    /// A user that waits long needs a second connection for its session.
    func connections(of plan: PlannedTrial) -> Int { 2 * plan.clients * plan.inFlight }

    func makeClients(_ seats: [Seat], of servers: ConsulServers, _ settings: DriverSettings) -> [Client] {
        seats.map { seat in
            let order = servers.order(from: product.contact.first(for: seat.number, settings))
            return clientOfUsers {
                // A refresh and a retirement can't wait behind a blocking query.
                let client = ConsulClient(seat, of: servers, servers: order, connections: 3)
                return LeasedLocks(ConsulLock(client: client, lockDelayMilliseconds: lockDelay), notes: servers.notes)
                    .perform
            }
        }
    }
}
