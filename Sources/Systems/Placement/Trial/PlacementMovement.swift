import Workload

/// Which keys move when nodes join, leave, or change their weight.
struct PlacementMovement {
    private(set) var add: PlacementDisruption
    private(set) var remove: PlacementDisruption
    private(set) var removals: PlacementDisruption?
    private(set) var weight: PlacementDisruption?
    private(set) var checks: [PlacementCheck] = []

    init<Function: PlacementFunction>(
        _ function: Function, _ configuration: Function.Configuration, _ plan: PlacementPlan, _ keys: [UInt64],
        _ owners: PlacementOwners
    ) throws(PlacementError) {
        let newcomer = plan.roster.newcomer
        var grown = function
        try grown.add(newcomer)
        let afterAdd = PlacementOwners(grown, keys)
        let added = PlacementMoves(from: owners, to: afterAdd, gainer: newcomer.id)
        let share = Double(newcomer.weight) / Double(grown.roster.totalWeight)
        add = added.disruption(keys: keys.count, minimum: share)

        let leavers = Self.leavers(function, plan)
        var shrunk = function
        try shrunk.remove(leavers[0].id)
        let afterRemove = PlacementOwners(shrunk, keys)
        let removed = PlacementMoves(from: owners, to: afterRemove, leavers: [leavers[0].id])
        remove = removed.disruption(keys: keys.count)

        checkMonotony(.monotoneOnAdd, added.stray, function, keys.count)
        checkMonotony(.monotoneOnRemove, removed.stray, function, keys.count)
        if let stray = function.strayLimit {
            let most = Double(keys.count) * stray
            let chance = Self.chance(of: share, keys: keys.count, grown.shares)
            checks += [
                PlacementCheck(
                    property: .disruptionOnAdd, measured: Double(added.moved),
                    bound: Double(keys.count) * share + chance + most),
                PlacementCheck(
                    property: .disruptionOnRemove, measured: Double(removed.moved),
                    bound: Double(removed.fromLeavers) + most),
            ]
        }
        if Function.facts.afterReturn == .always {
            let anew = try Self.rebuilt([grown, shrunk], configuration, keys)
            let mismatches = afterAdd.differences(to: anew[0]) + afterRemove.differences(to: anew[1])
            checks.append(PlacementCheck(property: .updateEqualsRebuild, measured: Double(mismatches), bound: 0))
        }
        try examineReturn(shrunk, leavers[0], keys, owners)
        try examineRemovals(function, leavers, keys, owners)
        if Function.facts.takesWeights { try examineWeight(function, leavers[0], keys, owners) }
    }

    /// Nodes that the function can remove one after the other.
    private static func leavers(_ function: some PlacementFunction, _ plan: PlacementPlan) -> [PlacementNode] {
        var nodes = function.nodes
        if type(of: function).facts.removal == .anyNode {
            var generator = SeededGenerator(seed: plan.seed).split(1)
            generator.shuffle(&nodes)
        }
        return nodes.suffix(min(PlacementTrial.removals, nodes.count - 1)).reversed()
    }

    private static func rebuilt<Function: PlacementFunction>(
        _ functions: [Function], _ configuration: Function.Configuration, _ keys: [UInt64]
    ) throws(PlacementError) -> [PlacementOwners] {
        var owners: [PlacementOwners] = []
        for function in functions {
            owners.append(PlacementOwners(try Function(nodes: function.nodes, configuration: configuration), keys))
        }
        return owners
    }

    /// The allowance for sampling error in the key count of a node with this share.
    private static func chance(of share: Double, keys: Int, _ shares: ShareModel) -> Double {
        let keys = Double(keys)
        let variance = keys * share * (1 - share) * shares.overdispersion(keys: keys, share: share)
        return PlacementTrial.tailDeviate * variance.squareRoot()
    }

    private mutating func checkMonotony(
        _ property: PlacementCheck.Property, _ strays: Int, _ function: some PlacementFunction, _ keys: Int,
        changes: Int = 1
    ) {
        guard let stray = function.strayLimit else { return }
        checks.append(
            PlacementCheck(
                property: property, measured: Double(strays), bound: Double(keys) * stray * Double(changes)))
    }

    private mutating func examineReturn<Function: PlacementFunction>(
        _ shrunk: Function, _ leaver: PlacementNode, _ keys: [UInt64], _ owners: PlacementOwners
    ) throws(PlacementError) {
        // Skip functions that number nodes by position: rejoining changes that order, unless the last node left.
        guard Function.facts.afterReturn != .never, Function.facts.movement != .nearlyAll else { return }
        var restored = shrunk
        try restored.add(leaver)
        let differences = owners.differences(to: PlacementOwners(restored, keys))
        checks.append(PlacementCheck(property: .returnRestores, measured: Double(differences), bound: 0))
    }

    private mutating func examineRemovals<Function: PlacementFunction>(
        _ function: Function, _ leavers: [PlacementNode], _ keys: [UInt64], _ owners: PlacementOwners
    ) throws(PlacementError) {
        guard leavers.count == PlacementTrial.removals else { return }
        var thinned = function
        var last = owners
        var strays = 0
        // Compare after each removal, because a function may reshuffle the keys of a node removed earlier.
        for leaver in leavers {
            try thinned.remove(leaver.id)
            let next = PlacementOwners(thinned, keys)
            strays += PlacementMoves(from: last, to: next, leavers: [leaver.id]).stray
            last = next
        }
        removals = PlacementMoves(from: owners, to: last, leavers: leavers.map(\.id)).disruption(keys: keys.count)
        checkMonotony(.monotoneOnRemovals, strays, function, keys.count, changes: leavers.count)
    }

    private mutating func examineWeight<Function: PlacementFunction>(
        _ function: Function, _ node: PlacementNode, _ keys: [UInt64], _ owners: PlacementOwners
    ) throws(PlacementError) {
        var heavier = function
        try heavier.setWeight(2 * node.weight, of: node.id)
        let moves = PlacementMoves(from: owners, to: PlacementOwners(heavier, keys), gainer: node.id)
        let before = Double(node.weight) / Double(function.roster.totalWeight)
        let after = Double(2 * node.weight) / Double(heavier.roster.totalWeight)
        weight = moves.disruption(keys: keys.count, minimum: after - before)
        if function.strayLimit == 0 { checkMonotony(.monotoneOnWeight, moves.stray, function, keys.count) }
    }
}
