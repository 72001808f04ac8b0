import ProtocolKit

/// A placement function that can be selected by name.
public struct PlacementEntry: Sendable {
    /// Creates the function for a set of nodes.
    public typealias Maker =
        @Sendable (_ nodes: [PlacementNode], _ options: VariantOptions) throws(PlacementError) -> any KeyPlacer
    typealias Trial = @Sendable (VariantOptions, PlacementTrial.Order) throws(PlacementError) -> PlacementMeasurement

    /// Name, source, options.
    public let descriptor: SystemDescriptor
    /// Its capabilities.
    public let facts: PlacementFacts
    /// Creates the function for a set of nodes, ready to place keys.
    public let make: Maker
    // Runs a trial. The closure is created where the function's type is known, so that lookups are specialised.
    let trial: Trial
    /// Whether a lookup changes nothing, so that threads can share the function.
    package private(set) var isShareable = true
}

extension PlacementEntry {
    /// A placement function whose configuration declares its own options.
    public init<Function: PlacementFunction>(
        _: Function.Type
    ) where Function.Configuration: SystemOptions {
        let descriptor = Self.descriptor(of: Function.facts, EntryOptions<Function>.self)
        self.init(descriptor: descriptor, facts: Function.facts) { (nodes, options) throws(PlacementError) in
            FunctionPlacer(
                try Function(nodes: nodes, configuration: try EntryOptions<Function>(options, for: descriptor).function)
            )
        } trial: { (options, order) throws(PlacementError) in
            let chosen = try EntryOptions<Function>(options, for: descriptor)
            return try PlacementTrial.execute(Function.self, chosen.function, order.on(chosen.nodes))
        }
    }

    /// Bounded loads over a placement function.
    public init<Function: PlacementFunction>(
        boundedLoadsOver _: Function.Type
    ) where Function.Configuration: SystemOptions {
        let inner = Function.facts
        let facts = PlacementFacts(
            name: "bounded-\(inner.name)",
            summary: "\(inner.name) with bounded loads: a key whose node is full goes to the next",
            source: "Mirrokni, Thorup & Zadimoghaddam 2018", removal: inner.removal, takesWeights: inner.takesWeights,
            movement: .nearlyMinimal, afterReturn: .never, lookup: inner.lookup, keyHash: inner.keyHash,
            takesIntegers: inner.takesIntegers)
        let descriptor = Self.descriptor(of: facts, BoundedOptions<Function>.self)
        self.init(descriptor: descriptor, facts: facts) { (nodes, options) throws(PlacementError) in
            let chosen = try BoundedOptions<Function>(options, for: descriptor)
            return BoundedPlacer(
                over: try Function(nodes: nodes, configuration: chosen.entry.function), allowance: chosen.allowance)
        } trial: { (options, order) throws(PlacementError) in
            let chosen = try BoundedOptions<Function>(options, for: descriptor)
            return try BoundedTrial.execute(
                Function.self, chosen.entry.function, allowance: chosen.allowance, order.on(chosen.entry.nodes))
        }
        isShareable = false
    }

    /// This entry with more notes.
    func noting(_ notes: SystemNotes) -> PlacementEntry {
        PlacementEntry(
            descriptor: descriptor.noting(descriptor.notes + notes), facts: facts, make: make, trial: trial,
            isShareable: isShareable)
    }

    private static func descriptor(
        of facts: PlacementFacts, _ options: (some SystemOptions).Type
    ) -> SystemDescriptor {
        SystemDescriptor(
            name: facts.name, family: .placement, summary: facts.summary, source: facts.source, options: options,
            defaultNodes: 10, nodeRange: PlacementPlan.nodeRange
        ).noting(.placementFunction)
    }
}

/// The initial nodes of a trial, except for their number.
struct TrialNodes: Sendable, Equatable {
    /// The nodes' weights, repeated cyclically; empty if all are equal.
    var weights: [Int] = []
    /// The number of zones that the nodes are spread over; 0 for none.
    var zones = 0
    /// The time between two changes of the nodes; 0 for no changes.
    var churnMilliseconds = 0
}

/// The options of a function, and of the nodes in its trials.
private struct EntryOptions<Function: PlacementFunction>: SystemOptions where Function.Configuration: SystemOptions {
    var function: Function.Configuration
    var nodes = TrialNodes()

    init(_ options: inout OptionReader) {
        self.init(ofFixedNodes: &options)
        nodes.churnMilliseconds = options.integer(
            "churn-ms", 0...60_000, default: 0,
            "in trials: a node joins or leaves this often during the lookups; 0 for never")
    }

    init(ofFixedNodes options: inout OptionReader) {
        function = Function.Configuration(&options)
        if Function.facts.takesWeights {
            nodes.weights =
                options.integers(
                    "weights", 1...1_000, or: "equal", "in trials: the nodes' weights, repeated in turn") ?? []
        }
        nodes.zones = options.integer(
            "zones", 0...1_000, default: 0, "in trials: zones that the nodes are spread over, for replica sets")
    }
}

/// The options of bounded loads over a function.
private struct BoundedOptions<Function: PlacementFunction>: SystemOptions where Function.Configuration: SystemOptions {
    var entry: EntryOptions<Function>
    var allowance: Double

    init(_ options: inout OptionReader) {
        entry = EntryOptions(ofFixedNodes: &options)
        let percent = options.integer(
            "allowance", 1...1_000, default: 25, "percent that a node may hold beyond its share of the load")
        allowance = Double(percent) / 100
    }
}

extension SystemOptions {
    /// Parses the options that the user chose.
    fileprivate init(_ chosen: VariantOptions, for descriptor: SystemDescriptor) throws(PlacementError) {
        do throws(OptionError) {
            self = try Self(chosen, mutation: nil, for: descriptor)
        } catch {
            throw .options(error)
        }
    }
}
