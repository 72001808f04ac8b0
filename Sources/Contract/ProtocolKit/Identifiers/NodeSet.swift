/// A set of nodes by their positions from 0 to 63, such as the nodes that have responded.
public struct NodeSet: OptionSet, Hashable, Sendable, BitwiseCopyable {
    /// A bit for each position.
    public let rawValue: UInt64

    /// The nodes whose bits are set.
    @inlinable
    public init(rawValue: UInt64) { self.rawValue = rawValue }

    /// A single node.
    @inlinable
    public init(_ position: Int) { rawValue = 1 << UInt64(truncatingIfNeeded: position) }

    /// Number of nodes.
    @inlinable
    public var count: Int { rawValue.nonzeroBitCount }

    /// Whether the set contains a node.
    @inlinable
    public func contains(_ position: Int) -> Bool { rawValue & NodeSet(position).rawValue != 0 }

    /// Adds a node.
    @inlinable
    public mutating func insert(_ position: Int) { self = NodeSet(rawValue: rawValue | NodeSet(position).rawValue) }

    /// Removes a node.
    @inlinable
    public mutating func remove(_ position: Int) { self = NodeSet(rawValue: rawValue & ~NodeSet(position).rawValue) }
}
