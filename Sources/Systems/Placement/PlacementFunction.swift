/// A function from a key's hash to the node, or the nodes, that hold the key.
///
/// A placement function is a deterministic value: the same nodes and changes give the same placement on every machine.
/// There is always at least one node. Lookups don't allocate.
public protocol PlacementFunction: Sendable {
    /// The settings.
    associatedtype Configuration: Sendable

    /// Its name, its source, and what it can do.
    static var facts: PlacementFacts { get }

    /// Places keys on `nodes`.
    ///
    /// - Throws: `PlacementError` if there are no nodes, two share an ID or name, or a weight isn't supported.
    init(nodes: [PlacementNode], configuration: Configuration) throws(PlacementError)

    /// The validated nodes.
    var roster: PlacementRoster { get }

    /// Memory of the structures that lookups read, in bytes.
    var memoryBytes: Int { get }

    /// How far nodes' shares of the keys may be from their weights.
    var shares: ShareModel { get }

    /// The largest share of all keys that may move between nodes that stay, when one node joins or leaves; nil if there
    /// is no guarantee.
    var strayLimit: Double? { get }

    /// The node that holds the key.
    func node(forKeyHash hash: UInt64) -> PlacementNodeID

    /// The first eligible node in the key's preference order, or nil if none is found.
    ///
    /// `node(forKeyHash:)` is first in that order. Replica sets and bounded loads are built on this method.
    func node(forKeyHash hash: UInt64, where isEligible: (PlacementNodeID) -> Bool) -> PlacementNodeID?

    /// Adds a node.
    ///
    /// - Throws: `PlacementError`; the function is left unchanged.
    mutating func add(_ node: PlacementNode) throws(PlacementError)

    /// Removes a node.
    ///
    /// - Throws: `PlacementError` if there is no such node, it is the only one, or the function can't remove this one;
    ///   the function is left unchanged.
    mutating func remove(_ id: PlacementNodeID) throws(PlacementError)

    /// Changes a node's weight.
    ///
    /// - Throws: `PlacementError` if there is no such node or weights aren't supported; the function is left unchanged.
    mutating func setWeight(_ weight: Int, of id: PlacementNodeID) throws(PlacementError)
}

extension PlacementFunction {
    /// The nodes, in the order in which they were added.
    public var nodes: [PlacementNode] { roster.nodes }

    /// Zero if movement is minimal, and nil otherwise.
    public var strayLimit: Double? { Self.facts.movement == .minimal ? 0 : nil }

    /// Rehashes the key with up to 256 salts until it maps to an eligible node. If few nodes are eligible, that may
    /// find none; then the eligible node with the highest random weight is chosen. Either way a node that leaves
    /// changes no other choice.
    public func node(
        forKeyHash hash: UInt64, where isEligible: (PlacementNodeID) -> Bool
    ) -> PlacementNodeID? {
        let own = node(forKeyHash: hash)
        if isEligible(own) { return own }
        for salt in 1...256 as ClosedRange<UInt64> {
            let drawn = node(forKeyHash: XXHash64.hash(hash, seed: salt))
            if isEligible(drawn) { return drawn }
        }
        return roster.heaviest(forKeyHash: hash, where: isEligible)
    }

    /// Throws, because weights aren't supported by default.
    public mutating func setWeight(_ weight: Int, of id: PlacementNodeID) throws(PlacementError) {
        throw .unsupported(function: Self.facts.name, operation: "give nodes different weights")
    }
}
