import KeyValue
import Locking
import LoopbackRuntime
import ProtocolKit
import Records
import Redlock
import Verification

/// Redis as a key-value store.
struct RedisSystem: RealSystem {
    typealias ProvidedService = KeyValueService

    static let descriptor = SystemDescriptor(
        name: "redis", family: .consensus, summary: "Redis or Valkey itself: one server, Sentinel, or a Redis Cluster",
        source: "redis.io: high availability with Sentinel; cluster specification", options: Self.self, defaultNodes: 1,
        nodeRange: 1...64
    ).noting(.redisServer)

    let product: Redis
    /// That of one primary. A failover may break it.
    let promise = ConsistencyModel.linearizable

    init(_ options: inout OptionReader) { product = Redis(&options) }

    var usualMembers: Int { product.usualMembers }

    func ownObjection(to plan: PlannedTrial) -> String? { product.objection(to: plan) }

    func makeClients(_ seats: [Seat], of servers: RedisNodes, _ settings: DriverSettings) -> [Client] {
        seats.map { RedisClient($0, of: servers).perform }
    }
}

/// The client of one of our systems of Redis locks, on real servers.
protocol RealRedisLock: RealSystem where Program == Redis, ProvidedService == LockService {
    /// The system whose client is used.
    associatedtype Model: RedisLocks

    var model: Model { get }
}

extension RealRedisLock {
    var promise: LockPromise { model.promise }
    var usualMembers: Int { product.usualMembers }

    func ownObjection(to plan: PlannedTrial) -> String? { product.objection(to: plan) }

    func makeClients(_ seats: [Seat], of servers: RedisNodes, _ settings: DriverSettings) -> [Client] {
        servers.lockServers.withLock { $0 = $0 ?? [] }
        let places: [Int?] = servers.topology.value.mode == .independent ? Array(servers.endpoints.indices) : [nil]
        return seats.map { seat in
            let client = model.makeClient(
                number: seat.number, members: places.indices.map { NodeID(UInt32($0)) }, preferred: NodeID(0),
                timeoutNanoseconds: settings.timeoutNanoseconds, keyPrefix: settings.keyPrefix)
            let clients = places.map { RedisClient(seat, of: servers, only: $0, takesLocks: true) }
            return HostedRedlock(client, on: clients, seat, seed: settings.seed).perform
        }
    }

    /// The model with its default options.
    static var usualModel: Model {
        guard let model = try? Model(options: VariantOptions(), mutation: nil) else {
            preconditionFailure("the catalogue checks every system's defaults")
        }
        return model
    }
}

/// The lock on one primary.
struct RedisServerLockSystem: RealRedisLock {
    typealias ProvidedService = LockService

    static let descriptor = SystemDescriptor(
        name: "redis-server-lock", family: .locks,
        summary: "redis-lock on Redis itself: one server, Sentinel, or a cluster",
        source: RedisLockSystem.descriptor.source, options: Self.self, defaultNodes: 1, nodeRange: 1...64
    ).noting(.redisServerLock)

    let product: Redis
    let model: RedisLockSystem = usualModel

    init(_ options: inout OptionReader) { product = Redis(&options) }
}

/// Redlock on independent servers.
struct RedisServerRedlockSystem: RealRedisLock {
    typealias ProvidedService = LockService

    static let descriptor = SystemDescriptor(
        name: "redis-server-redlock", family: .locks, summary: "redlock on independent servers of Redis itself",
        source: RedlockSystem.descriptor.source, options: Self.self, defaultNodes: 5, nodeRange: 3...64
    ).noting(.redisServerRedlock)

    let product: Redis
    let model: RedlockSystem = usualModel

    init(_ options: inout OptionReader) { product = Redis(&options, isIndependent: true) }
}
