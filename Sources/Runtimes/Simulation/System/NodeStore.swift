import ProtocolKit

/// Manually allocated storage for nodes, so that steps and checks access them in place.
@usableFromInline
final class NodeStore<Node: ProtocolNode> {
    @usableFromInline let nodes: UnsafeMutablePointer<Node>
    /// Each node's incarnation, from 1; 0 while it is down and its slot is uninitialised.
    @usableFromInline let starts: UnsafeMutableBufferPointer<UInt64>

    @inlinable
    init(count: Int) {
        nodes = .allocate(capacity: count)
        starts = .allocate(capacity: count)
        starts.initialize(repeating: 0)
    }

    @inlinable
    deinit {
        for position in starts.indices { stop(position) }
        nodes.deallocate()
        starts.deallocate()
    }

    @inlinable
    func start(_ position: Int, _ node: Node, incarnation: UInt64) {
        precondition(starts[position] == 0 && incarnation > 0, "node \(position) is up already")
        (nodes + position).initialize(to: node)
        starts[position] = incarnation
    }

    @inlinable
    func stop(_ position: Int) {
        guard starts[position] != 0 else { return }
        starts[position] = 0
        (nodes + position).deinitialize(count: 1)
    }

    @inlinable
    var states: NodeStates<Node> { NodeStates(nodes, starts: UnsafeBufferPointer(starts)) }

    @inlinable
    subscript(position: Int) -> Node {
        @inline(__always)
        unsafeAddress {
            assert(starts[position] != 0, "node \(position) is down")
            return UnsafePointer(nodes + position)
        }
        @inline(__always)
        unsafeMutableAddress {
            assert(starts[position] != 0, "node \(position) is down")
            return nodes + position
        }
    }
}
