import Watching
import KeyValue
import Locking
import LoopbackRuntime
import ProtocolKit
import Records
import Verification

/// ZooKeeper as a key-value store.
struct ZooKeeperSystem: RealSystem {
    typealias ProvidedService = KeyValueService

    private enum Reads: String, CaseIterable { case local, sync }

    static let descriptor = SystemDescriptor(
        name: "zookeeper", family: .consensus, summary: "ZooKeeper itself: a node for each key",
        source: "ZooKeeper Internals: consistency guarantees", options: Self.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.zooKeeper)
    static let operationKinds = ["get", "put", "cas"]

    let product: ZooKeeper
    /// A sync asks no quorum, so a read after it isn't promised to be linearizable either.
    let promise = ConsistencyModel.sequential
    private let reads: Reads

    init(_ options: inout OptionReader) {
        reads = options.choice("reads", default: .local, "whether a server catches up with the leader before a read")
        product = ZooKeeper(&options)
    }

    func makeClients(_ seats: [Seat], of servers: ZooKeeperServers, _ settings: DriverSettings) -> [Client] {
        seats.map { seat in
            let client = ZooKeeperClient(seat, of: servers, first: product.contact.first(for: seat.number, settings))
            return { client.perform($0, syncs: reads == .sync, $1) }
        }
    }
}

/// ZooKeeper's lock recipe.
struct ZooKeeperLockSystem: RealSystem {
    typealias ProvidedService = LockService

    static let descriptor = SystemDescriptor(
        name: "zookeeper-lock", family: .locks, summary: "the lock recipe, on ZooKeeper itself",
        source: "ZooKeeper Recipes and Solutions: locks", options: Self.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.zooKeeperLock)

    let product: ZooKeeper
    /// A follower answers pings without the leader, so only an answered release shows that the session has lasted.
    let promise = LockPromise(exclusion: .whileConnected, order: .arrival, isFenced: true)

    init(_ options: inout OptionReader) { product = ZooKeeper(&options) }

    func connections(of plan: PlannedTrial) -> Int { plan.clients * plan.inFlight }

    func makeClients(_ seats: [Seat], of servers: ZooKeeperServers, _ settings: DriverSettings) -> [Client] {
        seats.map { seat in
            let first = product.contact.first(for: seat.number, settings)
            return clientOfUsers { ZooKeeperLock(seat, of: servers, first: first).perform }
        }
    }
}

/// ZooKeeper's watches.
struct ZooKeeperWatchSystem: RealSystem {
    typealias ProvidedService = WatchService

    static let descriptor = SystemDescriptor(
        name: "zookeeper-watch", family: .consensus,
        summary: "the time from a write until all watchers have it, on ZooKeeper itself",
        source: "ZooKeeper Programmer's Guide: watches", options: Self.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.zooKeeperWatch)

    let product: ZooKeeper
    let promise = WatchPromise.ordered
    private let watchers: Int

    init(_ options: inout OptionReader) { (watchers, product) = (WatchClients.option(&options), ZooKeeper(&options)) }

    func connections(of plan: PlannedTrial) -> Int { plan.clients + watchers }

    func makeClients(_ seats: [Seat], of servers: ZooKeeperServers, _ settings: DriverSettings) -> [Client] {
        WatchClients.make(seats, watchers: watchers, promise: promise, notes: servers.notes) {
            ZooKeeperClient($0, of: servers, first: product.contact.first(for: $1, settings))
        }
    }
}
