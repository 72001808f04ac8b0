/// A safety property over the states of all nodes, checked after every step of a simulation.
///
/// A check runs after every step of every node. So it looks only at what the step may have changed, remembers what it
/// has seen, and reads fields in place: `nodes[changed].term`. Binding a node to a name (`let node = nodes[changed]`)
/// copies it with a retain for everything that it refers to, which takes longer than the step itself.
///
/// For the same reason, pass `nodes` and a position to a helper, never a node or its log. Loop over all nodes only
/// after a rare event, such as an election.
public protocol Invariant<Node>: Sendable {
    associatedtype Node: ProtocolNode
    /// The property's name in the paper.
    var name: String { get }
    /// Checks the cluster after node `changed` took a step; that node is up.
    ///
    /// - Returns: a description of the violation, or nil.
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String?
}

/// The nodes of a simulated cluster, read in place: reading a field reads that field only. (Reading it through an
/// element of an array, or through an optional, copies the whole node even in optimised code.)
///
/// The view is valid only during a check.
public struct NodeStates<Node: ProtocolNode> {
    @usableFromInline let nodes: UnsafePointer<Node>
    @usableFromInline let starts: UnsafeBufferPointer<UInt64>

    /// Creates a view of nodes whose memory is initialised only while they are up.
    ///
    /// - Parameters:
    ///   - nodes: the nodes' storage.
    ///   - starts: how often each was started; 0 while it is down.
    @inlinable
    public init(_ nodes: UnsafePointer<Node>, starts: UnsafeBufferPointer<UInt64>) {
        self.nodes = nodes
        self.starts = starts
    }

    /// Number of nodes, those that are down included.
    @inlinable
    public var count: Int { starts.count }

    /// The positions of all nodes.
    @inlinable
    public var indices: Range<Int> { 0..<starts.count }

    /// Whether a node is up.
    @inlinable
    public func isUp(_ position: Int) -> Bool { starts[position] != 0 }

    /// A node's incarnation, from 1; 0 while it is down. A restart invalidates anything that a check has cached about
    /// the node's volatile state.
    @inlinable
    public func incarnation(_ position: Int) -> UInt64 { starts[position] }

    /// A node that is up.
    @inlinable
    public subscript(position: Int) -> Node {
        @inline(__always)
        unsafeAddress {
            precondition(starts[position] != 0, "node \(position) is down")
            return nodes + position
        }
    }
}

/// The offset of a stored property in a node. Checks shared by several systems use it to read common properties in
/// place; a protocol requirement would copy the property and retain everything it refers to.
public struct StoredField<Node: ProtocolNode, Value>: Sendable {
    @usableFromInline let offset: Int

    /// Locates a stored property.
    public init(_ path: KeyPath<Node, Value>) {
        guard let offset = MemoryLayout<Node>.offset(of: path) else { preconditionFailure("\(path) isn't stored") }
        self.offset = offset
    }
}

extension NodeStates {
    /// A stored property of a node that is up.
    @inlinable
    public subscript<Value>(position: Int, field: StoredField<Node, Value>) -> Value {
        @inline(__always)
        unsafeAddress {
            precondition(starts[position] != 0, "node \(position) is down")
            return UnsafeRawPointer(nodes + position).advanced(by: field.offset).assumingMemoryBound(to: Value.self)
        }
    }
}

/// A type-erased invariant. Its closure is formed where the invariant's type is known, so the check is specialised for
/// the node type. A call through `any Invariant` would be unspecialised, and take several times as long as the step
/// that it checks.
public struct InvariantCheck<Node: ProtocolNode> {
    /// The property's name in the paper.
    public let name: String
    /// Checks the cluster after a node's step, and returns a description of the violation or nil.
    public let check: (_ nodes: NodeStates<Node>, _ changed: Int) -> String?

    /// Checks the cluster once faults and load have ended; nil if the invariant says nothing about that.
    package var atRest: ((_ nodes: NodeStates<Node>) -> RestingState)?

    /// Wraps an invariant that also has a goal.
    package init<Property: RestingInvariant>(resting property: Property) where Property.Node == Node {
        let state = InvariantState(property)
        name = property.name
        check = { nodes, changed in state.property.check(nodes, changed: changed) }
        atRest = { state.property.atRest($0) }
    }

    /// Wraps an invariant in its initial state.
    @inlinable
    @inline(__always)
    public init<Property: Invariant<Node>>(_ property: Property) {
        let state = InvariantState(property)
        name = property.name
        check = { nodes, changed in state.property.check(nodes, changed: changed) }
    }
}

/// An invariant's mutable state. One simulation uses it, on one thread.
@usableFromInline
final class InvariantState<Property: Invariant> {
    @exclusivity(unchecked) @usableFromInline var property: Property

    @inlinable
    init(_ property: Property) { self.property = property }
}

extension Invariant {
    /// Checks nodes built outside a simulation, each in its first incarnation. A node that is down is nil.
    public mutating func check(_ nodes: [Node?], changed: Int) -> String? {
        let memory = UnsafeMutablePointer<Node>.allocate(capacity: nodes.count)
        let starts = nodes.map { $0 == nil ? UInt64(0) : 1 }
        for (position, node) in nodes.enumerated() {
            if let node { (memory + position).initialize(to: node) }
        }
        defer {
            for position in nodes.indices where starts[position] != 0 { (memory + position).deinitialize(count: 1) }
            memory.deallocate()
        }
        guard starts[changed] != 0 else { return nil }
        return starts.withUnsafeBufferPointer { check(NodeStates(memory, starts: $0), changed: changed) }
    }
}
