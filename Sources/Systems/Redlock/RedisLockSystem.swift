import ProtocolKit

/// The simple lock on one Redis server: write a key that doesn't exist, delete it only if it still holds the client's
/// value.
///
/// Costs of one operation without contention: `acquire` and `release` take 2 delays each. With `restart=log` there is
/// one sync for each, for which only `acquire` waits.
public struct RedisLockSystem: RedisLocks {
    struct Options: SystemOptions {
        let settings: RedisLocksSettings
        init(_ options: inout OptionReader) { settings = RedisLocksSettings(&options, isAlone: true) }
    }

    public let settings: RedisLocksSettings

    public static let descriptor = SystemDescriptor(
        name: "redis-lock", family: .locks,
        summary: "locks on one Redis server: SET NX PX, a delete that checks the owner, random pauses",
        source: "Distributed Locks with Redis, redis.io: correct implementation with a single instance",
        options: Options.self, defaultNodes: 1, nodeRange: 1...1
    ).noting(.redisLock)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try Options(options, mutation: mutation, for: Self.descriptor).settings
    }
}
