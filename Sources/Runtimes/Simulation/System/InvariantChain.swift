import ProtocolKit

/// A system's invariants as a linked list. Immutable links can be traversed without reference counting, which took
/// about as long as the checks themselves with an array of closures.
@usableFromInline
final class InvariantChain<Node: ProtocolNode> {
    @usableFromInline let first: InvariantCheck<Node>
    @usableFromInline let rest: InvariantChain?
    @usableFromInline let next: Unmanaged<InvariantChain>?

    @inlinable
    convenience init?(_ checks: [InvariantCheck<Node>]) {
        self.init(checks[...])
    }

    @inlinable
    init?(_ checks: ArraySlice<InvariantCheck<Node>>) {
        guard let first = checks.first else { return nil }
        self.first = first
        rest = InvariantChain(checks.dropFirst())
        next = rest.map { .passUnretained($0) }
    }

    /// The first invariant that a node's step violated, with its message.
    @inlinable @inline(__always)
    static func broken(
        from first: Unmanaged<InvariantChain>?, _ nodes: NodeStates<Node>, changed: Int
    ) -> (name: String, message: String)? {
        // Each link owns the next, and none changes. A loop over strong references would count them.
        var next = first
        while let link = next {
            if let message = link._withUnsafeGuaranteedRef({ $0.first.check(nodes, changed) }) {
                return (link.takeUnretainedValue().first.name, message)
            }
            next = link._withUnsafeGuaranteedRef { $0.next }
        }
        return nil
    }
}
