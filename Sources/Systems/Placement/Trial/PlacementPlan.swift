import Workload

/// The plan of a trial of a placement function.
public struct PlacementPlan: Sendable, Equatable {
    /// The numbers of nodes that a trial can begin with.
    public static let nodeRange = 2...100_000
    /// The numbers of keys that a trial can place.
    package static let keyRange = 1_000...(1 << 26)

    /// The initial number of nodes.
    public var nodes: Int
    /// The nodes' weights, repeated cyclically; empty if all are equal.
    public var weights: [Int]
    /// The number of zones that the nodes are spread over, round-robin; 0 for none.
    public var zones: Int
    /// Keys placed, 1,000 to 2²⁶. A function with linear lookups gets fewer keys in large clusters.
    public var keys: Int
    /// The popularity distribution of the keys that are looked up.
    public var distribution: KeyDistribution
    /// Lookups between two clock readings, 1 to 65,536.
    public var batch: Int
    /// Nodes asked for in a replica set, 1 to 64.
    public var replicas: Int
    /// How often building and updating are repeated; the median counts. 1 to 1,001.
    public var repetitions: Int
    /// The duration of the warm-up, which covers every key at least once.
    public var warmUpNanoseconds: UInt64
    /// The duration of the timed lookups, which cover every key at least once.
    public var windowNanoseconds: UInt64
    /// How often the processor's caches are emptied to time cold lookups, 0 to 1,000.
    public var coldRounds: Int
    /// The seed of keys, names and of the node that is removed.
    public var seed: UInt64

    /// Creates a plan.
    public init(
        nodes: Int = 10, weights: [Int] = [], zones: Int = 0, keys: Int = 1_000_000,
        distribution: KeyDistribution = .uniform, batch: Int = 64, replicas: Int = 3, repetitions: Int = 5,
        warmUpNanoseconds: UInt64 = 0, windowNanoseconds: UInt64 = 0, coldRounds: Int = 0, seed: UInt64 = 1
    ) {
        self.nodes = nodes
        self.weights = weights
        self.zones = zones
        self.keys = keys
        self.distribution = distribution
        self.batch = batch
        self.replicas = replicas
        self.repetitions = repetitions
        self.warmUpNanoseconds = warmUpNanoseconds
        self.windowNanoseconds = windowNanoseconds
        self.coldRounds = coldRounds
        self.seed = seed
    }

    /// The plan with the shortest warm-up and window.
    var onePass: PlacementPlan {
        var plan = self
        plan.warmUpNanoseconds = 0
        plan.windowNanoseconds = 0
        return plan
    }

    /// Checks a user's numbers. Weights are checked by the function that gets them.
    func validate() throws(PlacementError) {
        try Self.check(nodes, in: Self.nodeRange, of: "nodes")
        try Self.check(keys, in: Self.keyRange, of: "keys")
        try Self.check(batch, in: 1...65_536, of: "batch")
        try Self.check(replicas, in: 1...64, of: "replicas")
        try Self.check(repetitions, in: 1...1_001, of: "repetitions")
        try Self.check(coldRounds, in: 0...1_000, of: "cold rounds")
    }

    private static func check(_ value: Int, in range: ClosedRange<Int>, of name: String) throws(PlacementError) {
        guard range.contains(value) else { throw .planOutOfRange(name: name, value: value, allowed: range) }
    }

    /// The first nodes and the one that is added later. Names include the seed, so each seed gives a different ring.
    var roster: (initial: [PlacementNode], newcomer: PlacementNode) {
        let all = (0...nodes).map { index in
            PlacementNode(
                id: PlacementNodeID(rawValue: UInt32(index)), name: "node-\(seed)-\(index)",
                weight: weights.isEmpty ? 1 : weights[index % weights.count],
                zone: zones > 0 ? "zone-\(index % zones)" : nil)
        }
        return (Array(all.dropLast()), all[nodes])
    }
}
