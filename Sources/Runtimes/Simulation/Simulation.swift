import ProtocolKit

/// One deterministic run of a system: its nodes and clients in virtual time, with a network, disks, clocks and faults
/// drawn from one seed. Equal options give equal runs, in every process.
///
/// The run has the two phases of TigerBeetle's VOPR: operations under faults, which must preserve every safety
/// property; then everything is healed and every user must be answered within a bound.
public struct Simulation: Sendable {
    /// The system under test.
    public let system: SimulatedSystem
    /// The options of the run.
    public let options: SimulationOptions
    /// The faults that the system tolerates with these options.
    public let world: FaultWorld

    /// A run of a system with `options.variant` and `options.mutation`.
    ///
    /// - Throws: ``OptionError`` naming the valid options if one is unknown or out of range.
    public init(_ system: SimulatedSystem, options: SimulationOptions) throws(OptionError) {
        world = try system.faultWorld(options)
        self.system = system
        self.options = options
    }

    /// Runs to the end.
    public func run() -> SimulationResult { run(options) }

    /// Runs with different options, whose variant must be valid for the system.
    func run(_ options: SimulationOptions) -> SimulationResult {
        do {
            let drawn = options.drawn(for: system)
            let engine = try system.engine(drawn)
            engine.run()
            var result = engine.result()
            result.explain(by: self, options, pace: drawn.pace)
            return result
        } catch {
            preconditionFailure("\(system.descriptor.name) doesn't take its own rare options: \(error)")
        }
    }
}
