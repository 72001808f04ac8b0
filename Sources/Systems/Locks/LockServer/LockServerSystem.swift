import ProtocolKit

struct LockServerOptions: SystemOptions {
    enum Disconnect: String, CaseIterable {
        case release, lease
    }

    let queueLimit: Int
    let releasesOnDisconnect: Bool
    let fault: LockServerFault?

    init(_ options: inout OptionReader) {
        queueLimit = options.integer("queue", 1...1_000_000, default: 10_000, "maximum number of waiters per lock")
        let disconnect = options.choice(
            "disconnect", default: Disconnect.lease,
            "when a lost connection's locks are freed: on lease expiry, or at once although they may be in use")
        releasesOnDisconnect = disconnect == .release
        fault = options.plantedFault()
    }
}

/// Planted faults of the lock server, for tests of the checkers.
enum LockServerFault: String, PlantedFault {
    case grantTwice = "grant-twice: a lock isn't granted while it is held, also after a lease has expired"
    case tokensInMemory = "tokens-in-memory: fencing tokens keep growing after a crash"
    case ignoreOwner = "ignore-owner: only its owner releases a lock, and only with the grant's token"
    case lifo = "lifo: the oldest request is served first"
    case noWaitAfterRestart =
        "no-wait-after-restart: locks are granted at once after a restart, while former leases run"
    case noFence = "no-fence: the resource refuses stale tokens"
    case wallClockLease = "wall-clock-lease: leases follow a steady clock, so no jump ends them early"
}

// The rules that planted faults disable.
extension LockServerOptions {
    var asksForHolders: Bool { fault != .grantTwice }
    var keepsTokens: Bool { fault != .tokensInMemory }
    var asksForOwners: Bool { fault != .ignoreOwner }
    var servesInOrder: Bool { fault != .lifo }
    var waitsAfterRestart: Bool { fault != .noWaitAfterRestart }
    var hasFence: Bool { fault != .noFence }
    var ignoresWallClock: Bool { fault != .wallClockLease }
}

/// One lock server and its clients.
///
/// Costs of one operation without contention, including the client's messages (nothing is sent between nodes):
/// - `acquire`, shared or without waiting, and `renew`: 2 delays, no sync. The hard state reserves 1,000 tokens at a
///   time, half a block ahead. So a grant waits for the disk only if half a block is used up within one sync, or if its
///   lease is longer than any since the start, as that of the first grant is.
/// - `release`: 2 delays; `fenced-write`: 2 delays: the resource's state isn't kept on disk.
public struct LockServerSystem: ClusterSystem {
    public typealias Node = LockServer
    /// The client side.
    public typealias Client = LockClient<Node>
    public typealias ProvidedService = LockService

    let settings: LockServerOptions

    public static let descriptor = SystemDescriptor(
        name: "lock-server", family: .locks,
        summary: "one server, a first-in-first-out queue for each lock, leases and fencing tokens",
        source: "leases: Gray & Cheriton, SOSP 1989; fencing: Kleppmann, How to do distributed locking, 2016",
        options: LockServerOptions.self, defaultNodes: 1, nodeRange: 1...1
    ).noting(.lockServer)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try LockServerOptions(options, mutation: mutation, for: Self.descriptor)
    }

    /// The server.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> LockServer {
        LockServer(settings: settings)
    }

    /// A client of the first member.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> Client {
        LockClient(
            members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds,
            losesLocksWithConnection: settings.releasesOnDisconnect)
    }

    /// A hold lasts as long as its lease, or its connection, and its token fences off late writes.
    public var promise: LockPromise {
        LockPromise(
            exclusion: settings.releasesOnDisconnect ? .whileConnected : .withinLeases, order: .arrival, isFenced: true)
    }

    /// The single server may crash and restart. Clients are part of the fault model because they track leases.
    public func faultModel(nodes: Int) -> FaultModel {
        FaultModel(tolerated: 0, clocks: .steady, includesClients: true)
    }

    /// Two delays each; nothing is sent between nodes and nothing synced.
    public func costs(nodes: Int) -> [OperationCost] {
        LockService.kinds.map {
            OperationCost(kind: $0, messageDelays: 2, messages: 0, syncDelays: 0, syncs: 0, disksBusy: 0)
        }
    }

    /// Holds with a length. Some planted faults need holds that outlast a lease, a crash or a clock's jump.
    public static func circumstances(for mutation: String?) -> Circumstances {
        switch LockServerFault(named: mutation) {
        case .grantTwice, .ignoreOwner, .noFence: .overlongHolds
        case .noWaitAfterRestart: ["hold 80ms", "keys 2", "crash every 300ms for 1ms..20ms"]
        case .wallClockLease: ["hold 80ms", "keys 2", "script @300ms clock jump 0 5s; @650ms clock jump 0 5s"]
        case .tokensInMemory, .lifo, nil: .queuedLocks
        }
    }

    public static var invariants: [InvariantCheck<LockServer>] { [InvariantCheck(LeaseHeldByHolder())] }
}

/// Every running lease belongs to a holder, and no lock is held while the server waits for former leases to end.
struct LeaseHeldByHolder: Invariant {
    let name = "lease held by holder"

    mutating func check(_ nodes: NodeStates<LockServer>, changed: Int) -> String? {
        let holders = nodes[changed].table.claims.lazy.filter { $0.state == .holding }.count
        if holders != nodes[changed].leases.count {
            return "locks have \(holders) holders under \(nodes[changed].leases.count) leases"
        }
        if holders > 0, nodes[changed].graceEnd != nil {
            return "a lock is held while the former incarnation's leases are waited out"
        }
        return nil
    }
}
