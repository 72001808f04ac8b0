import ProtocolKit

/// A failing run after shrinking.
public struct ShrunkFailure: Sendable {
    /// The run that still fails: its faults are a script.
    public var options: SimulationOptions
    /// The faults.
    public var script: [ScheduledFault]
    /// The result of the shrunk run.
    public var result: SimulationResult
    /// The number of runs that shrinking took.
    public var replays: Int
    /// Whether no single fault can be removed; false if the replay budget ran out first.
    public var isMinimal: Bool
    /// The number of faults in the original run.
    public var originalFaults: Int
}

/// Makes failing runs small enough to read.
public enum FailureShrinker {
    /// The default maximum number of replays.
    public static let usualReplays = 600

    /// Shrinks a failing run: fewer operations, faults, nodes, clients and users, and rounder times, as long as the
    /// same property stays broken.
    ///
    /// - Parameters:
    ///   - options: the options of the run, its seed included.
    ///   - failure: its result.
    ///   - replays: how many runs may be done.
    ///   - isCancelled: asked before each run.
    /// - Returns: the smallest run found, or nil if replaying the faults as a script doesn't reproduce the failure.
    /// - Throws: ``OptionError`` naming the valid options if one is unknown or out of range.
    public static func shrink(
        _ system: SimulatedSystem, options: SimulationOptions, failure: SimulationResult,
        replays: Int = FailureShrinker.usualReplays, isCancelled: @escaping () -> Bool = { false }
    ) throws(OptionError) -> ShrunkFailure? {
        let simulation = try Simulation(system, options: options)
        var search = ShrinkSearch(
            failure: failure, options: options, nodeRange: system.descriptor.nodeRange, replays: replays,
            isValid: { (try? Simulation(system, options: $0)) != nil }, isCancelled: isCancelled, run: simulation.run)
        return search?.shrink()
    }
}
