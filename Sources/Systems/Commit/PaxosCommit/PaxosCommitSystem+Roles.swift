import ProtocolKit

extension PaxosCommitSystem {
    /// Clients ask the first acceptor, so it also coordinates their transactions for as long as it runs.
    public func roles(of node: NodeID, nodes: Int) -> [String] {
        (node == NodeID(0) ? ["coordinator"] : []) + (role(of: node, nodes: nodes).map { [$0] } ?? [])
    }
}

// Each acceptor can coordinate.
extension PaxosCommitSystem: FreelySeatedSystem {}
