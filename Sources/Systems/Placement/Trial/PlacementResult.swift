/// How many keys a change of nodes moved.
public struct PlacementDisruption: Sendable, Equatable, Codable {
    /// Keys whose node changed, of all keys placed.
    public var keysMoved: Int
    /// Keys moved, as a share of all keys.
    public var moved: Double
    /// The least share that any balanced function must move: the gain of the node, or the keys of the nodes removed.
    public var minimum: Double
    /// Keys that moved unnecessarily, between two nodes that the change didn't involve.
    public var movedBetweenSurvivors: Int
}

/// The result of a trial of a placement function.
public struct PlacementResult: Sendable, Equatable, Codable {
    /// The function with its options, as the catalogue writes them.
    public var function: String
    /// The initial number of nodes.
    public var nodes: Int
    /// Keys placed.
    public var keys: Int
    /// Time for one lookup in nanoseconds, the mean over all.
    public var lookupNanosecondsMean: Double
    /// Time for one lookup in nanoseconds, the median over batches.
    public var lookupNanosecondsMedian: Double
    /// Time for one lookup in nanoseconds after the processor's caches were emptied; nil if not requested.
    public var coldLookupNanoseconds: Double?
    /// The time that clock readings add to each batch, in nanoseconds; not subtracted.
    public var clockNanoseconds: Double
    /// Time for one set of replicas in nanoseconds, the mean over all; nil for bounded loads, which have none.
    public var replicaLookupNanosecondsMean: Double?
    /// Time to build from the list of nodes, in nanoseconds.
    public var buildNanoseconds: UInt64
    /// Time to add a node, in nanoseconds.
    public var addNanoseconds: UInt64
    /// Time to remove a node, in nanoseconds.
    public var removeNanoseconds: UInt64
    /// Memory that lookups read, in bytes.
    public var memoryBytes: Int
    /// Allocations to build it; nil if the allocator isn't counted.
    public var buildAllocations: UInt64?
    /// Bytes allocated to build it; nil if the allocator isn't counted.
    public var buildAllocatedBytes: UInt64?
    /// How evenly keys were distributed over the nodes.
    public var balance: PlacementBalance
    /// The moves when a node was added.
    public var add: PlacementDisruption
    /// The moves when a node was removed.
    public var remove: PlacementDisruption
    /// The moves when several nodes were removed; nil if there are too few.
    public var removals: PlacementDisruption?
    /// The moves when a node's weight was doubled; nil if weights aren't supported.
    public var weight: PlacementDisruption?
    /// All checks.
    public var checks: [PlacementCheck]
    /// A sum over all lookups, the same for the same function, plan and seed.
    public var checksum: UInt64

    /// Whether every check held.
    public var isUpheld: Bool { checks.allSatisfy(\.isHeld) }
    /// The checks that didn't hold.
    public var violations: [PlacementCheck] { checks.filter { !$0.isHeld } }
}
