import ProtocolKit
import Workload

/// A type-erased system for the simulator.
///
/// Only the initialiser is generic, so everything else is compiled once for all systems. The module that calls it
/// compiles the system-specific part of the simulator.
public struct SimulatedSystem: Sendable {
    /// Name, number of nodes, planted faults.
    public let descriptor: SystemDescriptor
    /// The places in its algorithm at which a fault can stop a node.
    public let crashPoints: [CrashPoint]
    /// The system's own circumstances for nil, and those that expose a planted fault for its name.
    package let circumstances: @Sendable (_ mutation: String?) -> Circumstances
    package let kinds: [String]
    let defaultMix: OperationMix
    let rareOptions: @Sendable (_ seed: UInt64) -> VariantOptions
    let costs: @Sendable (VariantOptions, _ nodes: Int) throws(OptionError) -> [OperationCost]
    let faultWorld: @Sendable (SimulationOptions) throws(OptionError) -> FaultWorld
    let engine: @Sendable (SimulationOptions) throws(OptionError) -> Engine
    /// Whether clients are attached to different nodes in a cluster of the given size.
    let hasSeats: @Sendable (_ nodes: Int) -> Bool

    /// Wraps the given system type.
    @inlinable
    public init<System: ClusterSystem>(_ system: System.Type) {
        self.init(erased: system) { options throws(OptionError) in
            SystemUnderTest(try System.make(options.variant, mutation: options.mutation), options: options).engine()
        }
    }

    /// Wraps a stand-in. Its type isn't known when the simulator is compiled, so its steps are slower.
    package init(_ standIn: Circumstances.StandIn) {
        func wrap<System: ClusterSystem>(_ system: System.Type) -> SimulatedSystem { SimulatedSystem(system) }
        self = wrap(standIn.system)
    }

    @usableFromInline @inline(never) @_semantics("optimize.no.crossmodule")
    init<System: ClusterSystem>(
        erased _: System.Type, engine: @escaping @Sendable (SimulationOptions) throws(OptionError) -> Engine
    ) {
        guard let mix = try? OperationMix(parsing: System.defaultMix, allowedKinds: System.operationKinds) else {
            preconditionFailure("the default mix of \(System.descriptor.name) is not a mix of its kinds")
        }
        (descriptor, crashPoints) = (System.descriptor, System.crashPoints)
        (kinds, defaultMix) = (System.ProvidedService.kinds, mix)
        rareOptions = { System.rareOptions(seed: $0) }
        circumstances = { System.circumstances(for: $0) }
        costs = { options, nodes throws(OptionError) in try System(options: options, mutation: nil).costs(nodes: nodes)
        }
        faultWorld = { options throws(OptionError) in
            let system = try System(options: options.variant, mutation: options.mutation)
            try system.check(nodes: options.nodes)
            return FaultWorld(system, nodes: options.nodes, durability: options.durability)
        }
        self.engine = engine
        hasSeats = { System.seat(ofClient: 0, nodes: $0) != System.seat(ofClient: 1, nodes: $0) }
    }
}

extension ClusterSystem {
    /// The initialiser, as one function that isn't copied into each of the runtimes' closures.
    @inlinable @inline(never)
    package static func make(_ options: VariantOptions, mutation: String?) throws(OptionError) -> Self {
        try Self(options: options, mutation: mutation)
    }
}
