import ProtocolKit
import Workload

/// Everything that a simulated run depends on: equal options give equal runs.
///
/// Links, disks, users and faults draw from separate random streams. Removing one fault then changes few other draws,
/// which shrinking depends on.
public struct SimulationOptions: Sendable {
    /// The system's own options.
    public var variant = VariantOptions()
    /// A planted fault of the system, by name.
    public var mutation: String?
    /// Number of nodes.
    public var nodes: Int
    /// Number of clients.
    public var clients = 3
    /// Users of each client, each with one operation under way.
    public var usersPerClient = 2
    /// The total number of operations started during the fault phase.
    public var operations = 500
    /// The load; its seed is mixed with ``seed``.
    public var workload: WorkloadOptions
    /// The seed of all random choices.
    public var seed: UInt64
    /// The faults.
    public var faults = FaultPlan.none
    /// The durability of acknowledged writes.
    ///
    /// With `memory` a crash loses everything, so nodes crash only if the system can replace them. Buffered writes
    /// survive a process crash and aren't affected by disk faults.
    public var durability = Durability.synced
    /// Whether the seed also varies the network, disks, clocks, load and the system's rare options.
    public var variesBySeed = false
    /// Whether half of the runs heal no more than a quorum once the faults end, if the system tolerates it.
    public var healsQuorums = true
    /// The network.
    public var network = NetworkOptions()
    /// The disks.
    public var disk = DiskOptions()
    /// The clocks.
    public var clocks = ClockOptions()
    /// Probability that an input waits for others to be handled with it in one pass.
    public var batchProbability = 0.25
    /// Longest such wait in nanoseconds.
    public var batchDelayNanoseconds = UInt64.microseconds(300)
    /// The clients' time-out for an operation, in nanoseconds.
    public var operationTimeoutNanoseconds = UInt64.milliseconds(500)
    /// Mean pause of a user between operations, in nanoseconds; most are short and some long, so that operations
    /// come in bursts and a run outlasts elections.
    public var thinkNanoseconds = UInt64.milliseconds(20)
    /// Steps after which the run is given up.
    public var stepLimit = UInt64(20_000_000)
    /// Virtual nanoseconds after which operations are no longer started and faults end.
    public var chaosLimitNanoseconds = UInt64.seconds(120)
    /// Virtual nanoseconds within which everything must have been answered once all faults are healed.
    public var livenessLimitNanoseconds = UInt64.seconds(30)
    /// Virtual nanoseconds within which replicas must agree once all is quiet.
    public var convergenceLimitNanoseconds = UInt64.seconds(30)
    /// Operations that each user must get answered after all faults are healed.
    public var livenessOperations = 2
    /// The number of most recent trace bytes to keep; 0 disables tracing.
    public var traceLimit = 0
    /// How long judging may take, in nanoseconds.
    public var judgeBudgetNanoseconds = UInt64.seconds(10)
    /// Whether costs are counted: everything takes a fixed time and each input is handled in its own pass.
    @usableFromInline var countsCosts = false
    /// The node that all clients ask first; nil spreads the clients over the nodes.
    @usableFromInline var preferredNode: Int?
    /// Called with the node's index and each `Input` before the node handles it. Used to record real traffic.
    @usableFromInline package var observesInput: (@Sendable (_ node: Int, _ input: Any) -> Void)?

    /// Whether the times that the user hasn't chosen follow the network and the disks. They do once these differ from
    /// the machines that a system's circumstances were written for.
    package var followsPace = false
    /// The system's options that its circumstances or the seed have set, and not the user.
    var presetOptions: Set<String> = []
    /// The user's clauses, by their first word.
    var chosenTimes: [String: String] = [:]

    /// The load of a measured run; nil if the engine drives the users itself.
    var load: (any SimulatedLoad)?
    /// The workload of each client of a measured run; empty if all have ``workload``.
    var workloadsOfClients: [WorkloadOptions] = []

    /// A run of a system with its usual number of nodes and its service's usual mix on a few keys, without faults.
    public init(for system: SimulatedSystem, seed: UInt64 = 1) {
        nodes = system.descriptor.defaultNodes
        workload = WorkloadOptions(mix: system.defaultMix, keyCount: 4, valueSize: .fixed(16))
        workload.leaseNanoseconds = .milliseconds(500)
        self.seed = seed
    }

    /// The same run with random faults of every kind and a network that loses, duplicates and reorders.
    public static func chaos(for system: SimulatedSystem, seed: UInt64 = 1) -> SimulationOptions {
        var options = SimulationOptions(for: system, seed: seed)
        options.faults = .random(.chaos)
        options.variesBySeed = true
        options.network.loss = 0.01
        options.network.duplication = 0.01
        options.network.reordering = 0.05
        options.clocks.skewNanoseconds = .milliseconds(100)
        options.clocks.driftPartsPerMillion = 100
        return options
    }

    @usableFromInline var members: [NodeID] { (0..<UInt32(nodes)).map(NodeID.init) }

    /// The load with a seed that follows from the run's.
    @usableFromInline var seededWorkload: WorkloadOptions {
        var seeds = SeededGenerator(seed: seed).split(workload.seed &+ 7)
        var own = workload
        own.seed = seeds.next()
        return own
    }
}

/// How the simulated disks behave. Syncs are grouped: writes issued during a sync are covered by the next.
public struct DiskOptions: Sendable, Hashable {
    /// Shortest sync in nanoseconds.
    public var minimumSyncNanoseconds = UInt64.microseconds(50)
    /// Longest sync in nanoseconds.
    public var maximumSyncNanoseconds = UInt64.milliseconds(2)
    /// Whether a crash keeps a random prefix of unsynced data, rather than nothing of it.
    public var keepsRandomPrefix = true
    /// A planted fault of the runtime: syncs are announced before they are done.
    public var lieAboutSync = false
    /// A planted fault of the runtime: damage at rest isn't noticed.
    public var ignoresChecksums = false
    /// Creates the default disk options.
    public init() {}
}

/// How far the simulated clocks are from true time.
public struct ClockOptions: Sendable, Hashable {
    /// Largest error of a wall clock at the start, in nanoseconds.
    public var skewNanoseconds = UInt64(0)
    /// Largest error of any clock's rate.
    public var driftPartsPerMillion = UInt64(0)
    /// The largest injected wall-clock jump, in nanoseconds.
    public var jumpNanoseconds = UInt64.seconds(2)
    /// Exact clocks.
    public init() {}
}
