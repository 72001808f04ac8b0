import ProtocolKit

/// Redlock: locks on a majority of independent servers.
///
/// Costs of one operation without contention, for N servers; nothing is sent between them:
/// - `acquire`: 2 delays, 2N messages between the client and the servers; with `restart=log` one sync delay, N syncs.
/// - `release`: the same without waiting for the syncs.
public struct RedlockSystem: RedisLocks {
    struct Options: SystemOptions {
        let settings: RedisLocksSettings
        init(_ options: inout OptionReader) { settings = RedisLocksSettings(&options, isAlone: false) }
    }

    public let settings: RedisLocksSettings

    public static let descriptor = SystemDescriptor(
        name: "redlock", family: .locks,
        summary: "locks on a majority of independent Redis servers, with leases and without tokens",
        source: "Distributed Locks with Redis, redis.io; examined in Kleppmann, How to do distributed locking, 2016",
        options: Options.self, defaultNodes: 5, nodeRange: 3...64
    ).noting(.redlock)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try Options(options, mutation: mutation, for: Self.descriptor).settings
    }
}
