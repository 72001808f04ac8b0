/// Consistent hashing with bounded loads (Mirrokni, Thorup & Zadimoghaddam, SODA 2018): no node holds more than its
/// share of the current load plus an allowance. A key whose node is full goes to the next node with room in the key's
/// preference order.
///
/// Where a key goes depends on the load at that moment, so this isn't a ``PlacementFunction``: the caller places and
/// releases each key.
///
///     var loads = BoundedLoads(over: ring, allowance: 0.25)
///     let node = loads.place(hash)
///     loads.release(node)
public struct BoundedLoads<Function: PlacementFunction>: Sendable {
    private struct Bin: Sendable {
        var load = 0
        var share: Double
    }

    /// The function that says where a key goes while its node isn't full.
    public let function: Function
    /// The fraction by which a node may exceed its fair load.
    public let allowance: Double
    /// Keys that are placed now.
    public private(set) var total = 0
    private var bins: [PlacementNodeID: Bin] = [:]

    /// Starts with no keys placed. `allowance` is the paper's ε and must be more than 0.
    public init(over function: Function, allowance: Double) {
        precondition(allowance > 0 && allowance.isFinite, "without an allowance a key may have to go through all nodes")
        self.function = function
        self.allowance = allowance
        let totalWeight = Double(function.roster.totalWeight)
        bins.reserveCapacity(function.nodes.count)
        for node in function.nodes { bins[node.id] = Bin(share: Double(node.weight) / totalWeight) }
    }

    /// Memory of the loads, in bytes.
    public var memoryBytes: Int { bins.capacity * MemoryLayout<(PlacementNodeID, Bin)>.stride }

    /// Keys that a node holds now.
    public func load(of id: PlacementNodeID) -> Int { bins[id]?.load ?? 0 }

    /// The most keys that a node may hold while `total` are placed: (1 + ε) times its share, rounded up.
    public func capacity(of id: PlacementNodeID, total: Int) -> Int {
        Int(((1 + allowance) * Double(total) * (bins[id]?.share ?? 0)).rounded(.up))
    }

    /// Places one more key.
    public mutating func place(_ hash: UInt64) -> PlacementNodeID {
        total += 1
        // All capacities together exceed the load, so a node with room exists.
        func hasRoom(_ id: PlacementNodeID) -> Bool { load(of: id) < capacity(of: id, total: total) }
        let id =
            function.node(forKeyHash: hash, where: hasRoom)
            ?? function.roster.heaviest(forKeyHash: hash, where: hasRoom) ?? function.node(forKeyHash: hash)
        bins[id]?.load += 1
        return id
    }

    /// Takes a key off the node that holds it.
    public mutating func release(_ id: PlacementNodeID) {
        guard let load = bins[id]?.load, load > 0 else { return }
        bins[id]?.load -= 1
        total -= 1
    }
}
