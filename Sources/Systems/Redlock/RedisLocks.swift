import Locking
import ProtocolKit
import Workload

/// Locks on Redis servers, as a system.
public protocol RedisLocks: ClusterSystem
where Node == RedisLockServer, Client == RedlockClient, ProvidedService == LockService {
    /// The rules of its servers and clients.
    var settings: RedisLocksSettings { get }
}

/// The options of locks on Redis servers.
public struct RedisLocksSettings: Sendable {
    let server: RedisLockServerOptions
    let rules: RedlockRules

    /// - Parameter isAlone: whether the locks are on one server.
    init(_ options: inout OptionReader, isAlone: Bool) {
        server = RedisLockServerOptions(&options)
        rules = RedlockRules(&options, isAlone: isAlone)
    }
}

extension RedisLocks {
    /// Redis has no resource behind its locks, and no tokens to guard one.
    public static var operationKinds: [String] { ["acquire", "release"] }
    /// Every grant is released.
    public static var defaultMix: String { "acquire=1,release=1" }
    /// Real Redis servers can take the nodes' place.
    public static var runsOnRedis: Bool { true }
    /// False, because the clients implement the locks with ordinary keys.
    public static var takesServiceCommands: Bool { false }

    /// A hold lasts as long as its lease. No order is promised, and there are no fencing tokens.
    public var promise: LockPromise { LockPromise(exclusion: .withinLeases, order: .any, isFenced: false) }

    /// A server. It knows nothing of the others.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> RedisLockServer {
        RedisLockServer(settings: settings.server)
    }

    /// A client without a key prefix.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> Client {
        makeClient(
            number: number, members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds,
            keyPrefix: nil)
    }

    /// A client of all servers.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64, keyPrefix: String?
    ) -> RedlockClient {
        RedlockClient(
            servers: members, rules: settings.rules, timeoutNanoseconds: timeoutNanoseconds, keyPrefix: keyPrefix ?? "")
    }

    /// A minority may be down. A server may restart only if it remembers its keys or waits until they have expired; one
    /// that waits needs no disk. Clients time their own leases, so they may be paused, but their clocks must run at the
    /// right rate.
    public func faultModel(nodes: Int) -> FaultModel {
        let isSafe = settings.server.isSafeAfterRestart
        return FaultModel(
            tolerated: (nodes - 1) / 2, clocks: .steady, restarts: isSafe, replacesNodes: isSafe && nodes > 1,
            includesClients: true)
    }

    /// Servers refuse a lease that a delayed restart wouldn't wait for.
    public func objection(to workload: WorkloadOptions) -> String? {
        let (asked, longest) = (workload.leaseNanoseconds / 1_000_000, settings.server.longestLease / 1_000_000)
        guard asked > longest else { return nil }
        return "its servers refuse leases above \(longest) ms; shorten lease, or add the option longest-lease=\(asked)"
    }

    /// Short delays, long and short pauses, extensions, and all safe rules for a restart.
    public static func rareOptions(seed: UInt64) -> VariantOptions {
        var random = SeededGenerator(seed: seed)
        return VariantOptions([
            ("restart", random.chance(0.5) ? "delay" : "log"), ("longest-lease", "\(1_000 + random.below(2_000))"),
            ("pause", "\(1 + random.below(40))"), ("extensions", "\(random.below(3))"),
        ])
    }

    /// Holds with a length. Some planted faults need holds that outlast their leases, or leases that outlast the run.
    public static func circumstances(for mutation: String?) -> Circumstances {
        switch RedlockFault(named: mutation) {
        case .deleteUnchecked, .fullValidity: Circumstances.overlongHolds.with("options restart=log")
        case .noRelease:
            [
                "keys 1", "operations 40", "hold 1ms", "lease 60s", "options longest-lease=60000", "faults none",
                "loss 0", "seeds alike",
            ]
        case .halfQuorum, nil: .heldLocks
        }
    }

    /// None: the servers don't know each other.
    public static var invariants: [InvariantCheck<RedisLockServer>] { [] }

    /// Two delays, to all servers and back. With a log, a grant waits for the servers' syncs and a deletion doesn't.
    public func costs(nodes: Int) -> [OperationCost] {
        let syncs = settings.server.restart == .log ? nodes : 0
        return [("acquire", min(syncs, 1)), ("release", 0)].map { kind, syncDelays in
            OperationCost(
                kind: kind, messageDelays: 2, messages: 0, clientMessages: 2 * nodes, syncDelays: syncDelays,
                syncs: syncs, disksBusy: syncDelays * nodes)
        }
    }
}
