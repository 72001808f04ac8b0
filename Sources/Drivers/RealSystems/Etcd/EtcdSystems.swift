import Watching
import ByteCoding
import KeyValue
import Locking
import LoopbackRuntime
import ProtocolKit
import Records
import Verification

/// etcd as a key-value store.
struct EtcdSystem: RealSystem {
    typealias ProvidedService = KeyValueService

    private enum Reads: String, CaseIterable { case linearizable, serializable }

    static let descriptor = SystemDescriptor(
        name: "etcd", family: .consensus, summary: "etcd itself, over gRPC", source: "etcd.io: KV API guarantees",
        options: Self.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.etcd)
    static let operationKinds = ["get", "put", "delete", "cas"]

    let product: Etcd
    private let reads: Reads

    init(_ options: inout OptionReader) {
        reads = options.choice(
            "reads", default: .linearizable, "a serializable read asks no quorum, and may be stale")
        product = Etcd(&options)
    }

    var promise: ConsistencyModel { reads == .linearizable ? .linearizable : .eventual }

    /// A follower forwards writes to a dead leader, where they are lost. This key never exists.
    func probe(of servers: EtcdServers) -> KeyValueCommand? { .delete(key: Bytes(servers.prefix + "probe")) }

    func makeClients(_ seats: [Seat], of servers: EtcdServers, _ settings: DriverSettings) -> [Client] {
        seats.map { seat in
            let client = EtcdClient(
                seat, of: servers, first: servers.first(for: seat.number, product.contact, settings))
            return { client.perform($0, isSerializable: reads == .serializable, $1) }
        }
    }
}

/// etcd's lock.
struct EtcdLockSystem: RealSystem {
    typealias ProvidedService = LockService

    static let descriptor = SystemDescriptor(
        name: "etcd-lock", family: .locks, summary: "the lock of etcd's Go client, on etcd itself",
        source: "etcd: client/v3/concurrency/mutex.go; examined in Jepsen, etcd 3.4.3", options: Self.self,
        defaultNodes: 3, nodeRange: 1...9
    ).noting(.etcdLock)

    let product: Etcd
    let promise = LockPromise(exclusion: .withinLeases, order: .arrival, isFenced: true)

    init(_ options: inout OptionReader) { product = Etcd(&options) }

    func makeClients(_ seats: [Seat], of servers: EtcdServers, _ settings: DriverSettings) -> [Client] {
        seats.map { seat in
            let client = EtcdClient(
                seat, of: servers, first: servers.first(for: seat.number, product.contact, settings))
            return clientOfUsers { LeasedLocks(EtcdMutex(client: client), notes: servers.notes).perform }
        }
    }
}

/// etcd's watches.
struct EtcdWatchSystem: RealSystem {
    typealias ProvidedService = WatchService

    static let descriptor = SystemDescriptor(
        name: "etcd-watch", family: .consensus,
        summary: "the time from a write until all watchers have it, on etcd itself",
        source: "etcd.io: watch API guarantees", options: Self.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.etcdWatch)

    let product: Etcd
    let promise = WatchPromise.complete
    private let watchers: Int

    init(_ options: inout OptionReader) { (watchers, product) = (WatchClients.option(&options), Etcd(&options)) }

    func connections(of plan: PlannedTrial) -> Int { plan.clients + watchers }

    func probe(of servers: EtcdServers) -> WatchedWrite? { WatchSource.probe }

    func makeClients(_ seats: [Seat], of servers: EtcdServers, _ settings: DriverSettings) -> [Client] {
        WatchClients.make(seats, watchers: watchers, promise: promise, notes: servers.notes) {
            EtcdClient($0, of: servers, first: servers.first(for: $1, product.contact, settings))
        }
    }
}
