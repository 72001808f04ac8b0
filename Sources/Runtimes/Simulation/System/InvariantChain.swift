import ProtocolKit

/// A system's invariants as a linked list. Immutable links can be traversed without reference counting, which took
/// about as long as the checks themselves with an array of closures.
@usableFromInline
final class InvariantChain<Node: ProtocolNode> {
    @usableFromInline let first: InvariantCheck<Node>
    @usableFromInline let rest: InvariantChain?

    @inlinable
    convenience init?(_ checks: [InvariantCheck<Node>]) {
        self.init(checks[...])
    }

    @inlinable
    init?(_ checks: ArraySlice<InvariantCheck<Node>>) {
        guard let first = checks.first else { return nil }
        self.first = first
        rest = InvariantChain(checks.dropFirst())
    }

    /// The first invariant that a node's step violated, with its message.
    @inlinable
    func broken(_ nodes: NodeStates<Node>, changed: Int) -> (name: String, message: String)? {
        if let message = first.check(nodes, changed) { return (first.name, message) }
        return rest?.broken(nodes, changed: changed)
    }
}
