/// Measures bounded loads over a placement function: all keys are placed in a fixed order and stay placed.
enum BoundedTrial {
    static func execute<Function: PlacementFunction>(
        _: Function.Type, _ configuration: Function.Configuration, allowance: Double, _ order: PlacementTrial.Order
    ) throws(PlacementError) -> PlacementMeasurement {
        let plan = order.plan
        try plan.validate()
        let (function, changes) = try ChangeTimes.measure(Function.self, configuration, order)
        let keys = try PlacementKeys(plan, count: plan.keys)
        let (owners, loads) = filled(function, allowance, keys.hashes)
        // Steady state: release one key for each key placed.
        var turnover = loads
        var holders = owners.ids
        var oldest = 0
        let times = LookupTimes(plan, keys.lookups) { hash in
            turnover.release(holders[oldest])
            let id = turnover.place(hash)
            holders[oldest] = id
            oldest = oldest + 1 == holders.count ? 0 : oldest + 1
            return id
        }
        let (newcomer, leaver) = (plan.roster.newcomer, function.nodes[function.nodes.count - 1])
        var (grown, shrunk) = (function, function)
        try grown.add(newcomer)
        try shrunk.remove(leaver.id)
        let added = PlacementMoves(
            from: owners, to: filled(grown, allowance, keys.hashes).owners, gainer: newcomer.id)
        let removed = PlacementMoves(
            from: owners, to: filled(shrunk, allowance, keys.hashes).owners, leavers: [leaver.id])
        let balance = PlacementBalance(
            keysByNode: owners.count(by: function.nodes), weights: function.nodes.map(\.weight), shares: .exact,
            seed: plan.seed)
        let share = Double(newcomer.weight) / Double(grown.roster.totalWeight)
        let result = PlacementResult(
            function: order.name, nodes: plan.nodes, keys: keys.hashes.count, lookupNanosecondsMean: times.mean,
            lookupNanosecondsMedian: times.median, clockNanoseconds: LookupTimes.clockNanoseconds(),
            buildNanoseconds: changes.build, addNanoseconds: changes.add, removeNanoseconds: changes.remove,
            memoryBytes: function.memoryBytes + loads.memoryBytes, buildAllocations: changes.allocations?.count,
            buildAllocatedBytes: changes.allocations?.bytes, balance: balance,
            add: added.disruption(keys: keys.hashes.count, minimum: share),
            remove: removed.disruption(keys: keys.hashes.count), checks: checks(owners, loads),
            checksum: times.checksum)
        return (result, times, nil)
    }

    /// All keys placed in their order.
    private static func filled<Function: PlacementFunction>(
        _ function: Function, _ allowance: Double, _ hashes: [UInt64]
    ) -> (owners: PlacementOwners, loads: BoundedLoads<Function>) {
        var loads = BoundedLoads(over: function, allowance: allowance)
        return (PlacementOwners(hashes.map { loads.place($0) }), loads)
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    private static func checks<Function: PlacementFunction>(
        _ owners: PlacementOwners, _ loads: BoundedLoads<Function>
    ) -> [PlacementCheck] {
        let nodes = loads.function.nodes
        let fullest = zip(nodes, owners.count(by: nodes)).map { node, count in
            Double(count) / Double(max(1, loads.capacity(of: node.id, total: loads.total)))
        }
        return [
            PlacementCheck(property: .membership, measured: Double(owners.strangers(to: nodes)), bound: 0),
            PlacementCheck(property: .loadBound, measured: fullest.max() ?? 0, bound: 1),
        ]
    }
}
