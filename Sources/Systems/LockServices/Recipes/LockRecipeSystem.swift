import Locks
import ProtocolKit
import Replication

/// A system in which clients build locks on a replicated store.
public protocol LockRecipeSystem: ClusterSystem
where Node == Recipe.Node, Client == RecipeClient<Recipe>, ProvidedService == LockService {
    associatedtype Recipe: LockRecipe

    /// The chosen options.
    var options: RecipeOptions { get }
}

/// The options of both recipes.
public struct RecipeOptions: SystemOptions {
    let replica: ReplicaOptions
    let electionTimeout: UInt64
    let fault: RecipeFault?

    public init(_ options: inout OptionReader) {
        replica = ReplicaOptions(&options)
        electionTimeout = options.timeout(
            "election-ms", 10...60_000, default: 300, "election timeout in milliseconds")
        fault = options.plantedFault()
    }
}

extension LockRecipeSystem {
    /// Creates a client that hasn't started yet.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> RecipeClient<Recipe> {
        RecipeClient(
            members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds, fault: options.fault)
    }

    /// A hold lasts as long as its client's session, and at least its lease. Locks are granted in the order in which
    /// the store created the clients' nodes or keys, which is also that of the tokens.
    public var promise: LockPromise {
        var promise = LockPromise(exclusion: .withinLeases, order: .arrival, isFenced: true)
        promise.isKeptAlive = true
        return promise
    }

    /// The operations that the recipe supports.
    public static var operationKinds: [String] { ["acquire", "release", "fenced-write"] }

    /// False, because the locks are implemented by the clients.
    public static var takesServiceCommands: Bool { false }

    /// A minority may fail. Sessions need clocks that run at about the same rate, and clients that keep them alive.
    public func faultModel(nodes: Int) -> FaultModel {
        FaultModel(tolerated: (nodes - 1) / 2, clocks: .steady, replacesNodes: true, includesClients: true)
    }

    /// Holds with a length. The planted faults need users that give up, users that never do, or paused holders.
    public static func circumstances(for mutation: String?) -> Circumstances {
        let oneLock: Circumstances = ["keys 1", "clients 3", "operations 100", "lease 200ms", "think 5ms"]
        return switch RecipeFault(named: mutation) {
        case .noSecondLook, .endKeysWithConnection: oneLock.with("hold 30ms", "timeout 120ms", "disconnect every 60ms")
        // Without a timeout, a client that isn't woken waits for ever.
        case .lateWatch, .loseWatches:
            [
                "keys 8", "clients 16", "users 1", "operations 100", "hold 1ms", "think 2ms", "lease 20s",
                "timeout 60s",
                "faults none",
            ]
        case .noFence: oneLock.with("hold 60ms", "client-pause every 300ms for 100ms..900ms")
        case .keepWithdrawn, .forgetLostReply, nil: .queuedLocks
        }
    }

    /// Snapshots after every few commands.
    public static func rareOptions(seed: UInt64) -> VariantOptions {
        VariantOptions(VariantOptions.rareForReplicatedLogs(seed: seed).values.filter { $0.name == "snapshot-bytes" })
    }
}
