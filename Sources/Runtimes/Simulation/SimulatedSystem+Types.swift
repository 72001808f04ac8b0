import ProtocolKit

// Overloads that take a system's type instead of a `SimulatedSystem`.

extension SimulationOptions {
    /// A run of a system with its usual number of nodes and its service's usual mix on a few keys, without faults.
    @inlinable
    public init<System: ClusterSystem>(for system: System.Type, seed: UInt64 = 1) {
        self.init(for: SimulatedSystem(system), seed: seed)
    }

    /// The same run with random faults of every kind and a network that loses, duplicates and reorders.
    @inlinable
    public static func chaos<System: ClusterSystem>(for system: System.Type, seed: UInt64 = 1) -> SimulationOptions {
        chaos(for: SimulatedSystem(system), seed: seed)
    }

    /// Resolves the options that depend on the seed.
    @inlinable
    public func drawn<System: ClusterSystem>(for system: System.Type) -> SimulationOptions {
        drawn(for: SimulatedSystem(system))
    }
}

extension Simulation {
    /// A run of a system.
    @inlinable
    public init<System: ClusterSystem>(_ system: System.Type, options: SimulationOptions) throws(OptionError) {
        try self.init(SimulatedSystem(system), options: options)
    }
}

extension SimulationCampaign {
    /// Runs every seed of a range.
    @inlinable
    public static func run<System: ClusterSystem>(
        _ system: System.Type, seeds: ClosedRange<UInt64>, options: SimulationOptions, workers: Int? = nil,
        stopsAtFailure: Bool = false
    ) throws(OptionError) -> Summary {
        try run(
            SimulatedSystem(system), seeds: seeds, options: options, workers: workers, stopsAtFailure: stopsAtFailure)
    }
}

extension FailureShrinker {
    /// Shrinks a failing run.
    @inlinable
    public static func shrink<System: ClusterSystem>(
        _ system: System.Type, options: SimulationOptions, failure: SimulationResult,
        replays: Int = FailureShrinker.usualReplays
    ) throws(OptionError) -> ShrunkFailure? {
        try shrink(SimulatedSystem(system), options: options, failure: failure, replays: replays)
    }
}

extension CostAudit {
    /// Audits every kind of operation that the system states a cost for.
    @inlinable
    public static func run<System: ClusterSystem>(
        _ system: System.Type, variant: VariantOptions = VariantOptions(), nodes: [Int] = [3, 5, 7],
        allocatedBytes: (@Sendable () -> UInt64)? = nil
    ) throws(OptionError) -> [Row] {
        try run(SimulatedSystem(system), variant: variant, nodes: nodes, allocatedBytes: allocatedBytes)
    }
}
