import ProtocolKit
import Workload

/// The result of a trial, and every batch's time.
typealias PlacementMeasurement = (result: PlacementResult, times: LookupTimes, concurrent: ConcurrentLookups.Outcome?)

/// Measures a placement function and checks its promises.
public enum PlacementTrial {
    /// The allocator's counts so far.
    public struct Allocations: Sendable {
        /// The number of allocations.
        public var count: UInt64
        /// The number of bytes allocated.
        public var bytes: UInt64

        /// Creates a reading of the counters.
        public init(count: UInt64, bytes: UInt64) {
            self.count = count
            self.bytes = bytes
        }

        func since(_ earlier: Allocations) -> Allocations {
            Allocations(count: count &- earlier.count, bytes: bytes &- earlier.bytes)
        }
    }

    /// Reads the allocator's counters, or returns nil if allocations aren't counted.
    public typealias AllocationReading = @Sendable () -> Allocations?

    /// The parameters of a trial.
    struct Order {
        var name: String
        var plan: PlacementPlan
        var allocations: AllocationReading = { nil }
        var threads = 1
        /// The time between two changes of the nodes in the window; 0 for no changes.
        var churnNanoseconds: UInt64 = 0

        var isConcurrent: Bool { threads > 1 || churnNanoseconds > 0 }

        /// A copy that uses the weights and zones from a function's options.
        func on(_ nodes: TrialNodes) -> Order {
            var order = self
            if !nodes.weights.isEmpty { order.plan.weights = nodes.weights }
            if nodes.zones > 0 { order.plan.zones = nodes.zones }
            order.churnNanoseconds = UInt64(nodes.churnMilliseconds) * 1_000_000
            return order
        }
    }

    /// Runs the function that `text` names, such as `jump` or `ring[vnodes=64]`, by `plan`.
    ///
    /// - Parameter sink: takes the times of the lookups.
    /// - Throws: `PlacementError` if the function, an option or the plan isn't valid.
    public static func run<Sink: LookupSink>(
        function text: String, plan: PlacementPlan, sink: inout Sink
    ) throws(PlacementError) -> PlacementResult {
        let variant: Variant
        do throws(OptionError) { variant = try Variant(parsing: text) } catch { throw .options(error) }
        return try run(
            try PlacementCatalogue.entry(named: variant.system), variant.options, plan: plan, sink: &sink)
    }

    /// Runs the function of `entry`, which need not be in the catalogue.
    public static func run<Sink: LookupSink>(
        _ entry: PlacementEntry, _ options: VariantOptions, plan: PlacementPlan,
        allocations: @escaping AllocationReading = { nil }, sink: inout Sink
    ) throws(PlacementError) -> PlacementResult {
        try run(entry, options, plan: plan, threads: 1, allocations: allocations, sink: &sink).result
    }

    /// The same on several threads. If their outcome isn't nil, it has the window, and the sink gets only one pass.
    package static func run<Sink: LookupSink>(
        _ entry: PlacementEntry, _ options: VariantOptions, plan: PlacementPlan, threads: Int,
        allocations: @escaping AllocationReading = { nil }, sink: inout Sink
    ) throws(PlacementError) -> (result: PlacementResult, concurrent: ConcurrentLookups.Outcome?) {
        let name = Variant(system: entry.descriptor.name, options: options).description
        let measured = try entry.trial(
            options, Order(name: name, plan: plan, allocations: allocations, threads: threads))
        measured.times.pass(to: &sink)
        return (measured.result, measured.concurrent)
    }

    /// Nodes that are removed together.
    static var removals: Int { 3 }

    /// The tolerance in standard deviations. A correct function exceeds it once in about 300,000 trials.
    static var tailDeviate: Double { 4.5 }

    static func execute<Function: PlacementFunction>(
        _: Function.Type, _ configuration: Function.Configuration, _ order: Order
    ) throws(PlacementError) -> PlacementMeasurement {
        let plan = order.plan
        try plan.validate()
        let (function, changes) = try ChangeTimes.measure(Function.self, configuration, order)
        let keys = try PlacementKeys(plan, count: min(plan.keys, function.mostKeys))
        let times = LookupTimes(order.isConcurrent ? plan.onePass : plan, keys.lookups) {
            function.node(forKeyHash: $0)
        }
        let owners = PlacementOwners(function, keys.hashes)
        let replicas = ReplicaAudit(function, keyHashes: keys.hashes, owners: owners, count: plan.replicas)
        let cold = ColdLookups.nanoseconds(plan, keys.hashes) { function.node(forKeyHash: $0) }
        let result = try result(function, configuration, order, keys, owners, replicas, changes, times, cold: cold)
        guard order.isConcurrent else { return (result, times, nil) }
        let first = PlacementVersion(function, Membership(count: UInt32(plan.nodes)), plan.roster)
        return (result, times, try ConcurrentLookups.run(first, keys.lookups, order))
    }

    /// Checks the function's promises, and adds what was timed.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    private static func result<Function: PlacementFunction>(
        _ function: Function, _ configuration: Function.Configuration, _ order: Order, _ keys: PlacementKeys,
        _ owners: PlacementOwners, _ replicas: ReplicaAudit, _ changes: ChangeTimes, _ times: LookupTimes, cold: Double?
    ) throws(PlacementError) -> PlacementResult {
        let plan = order.plan
        let balance = PlacementBalance(
            keysByNode: owners.count(by: function.nodes), weights: function.nodes.map(\.weight),
            shares: function.shares, seed: plan.seed)
        let movement = try PlacementMovement(function, configuration, plan, keys.hashes, owners)
        let membership = PlacementCheck(
            property: .membership, measured: Double(owners.strangers(to: function.nodes)), bound: 0)
        return PlacementResult(
            function: order.name, nodes: plan.nodes, keys: keys.hashes.count, lookupNanosecondsMean: times.mean,
            lookupNanosecondsMedian: times.median, coldLookupNanoseconds: cold,
            clockNanoseconds: LookupTimes.clockNanoseconds(), replicaLookupNanosecondsMean: replicas.nanosecondsMean,
            buildNanoseconds: changes.build, addNanoseconds: changes.add, removeNanoseconds: changes.remove,
            memoryBytes: function.memoryBytes, buildAllocations: changes.allocations?.count,
            buildAllocatedBytes: changes.allocations?.bytes, balance: balance, add: movement.add,
            remove: movement.remove, removals: movement.removals, weight: movement.weight,
            checks: [membership, balance.check] + movement.checks + replicas.checks, checksum: times.checksum)
    }
}

extension PlacementFunction {
    /// The maximum number of keys in a trial. It limits the total work of functions with linear lookups.
    fileprivate var mostKeys: Int { Self.facts.lookup == .linear ? max(1_000, 100_000_000 / nodes.count) : .max }
}
