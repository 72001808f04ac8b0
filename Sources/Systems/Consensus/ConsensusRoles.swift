import ProtocolKit

// The roles by which faults can name the nodes of the consensus systems.

extension RaftSystem {
    /// One node at a time leads.
    public var hasLeader: Bool { true }
}

extension ZabSystem {
    /// One node at a time leads.
    public var hasLeader: Bool { true }
}

extension PrimaryBackupSystem {
    /// One node at a time leads.
    public var hasLeader: Bool { true }
}

extension UnreplicatedSystem {
    /// One node at a time leads.
    public var hasLeader: Bool { true }
}

extension MultiPaxosSystem {
    /// One node at a time leads.
    public var hasLeader: Bool { true }

    /// Every node is an acceptor.
    public func roles(of node: NodeID, nodes: Int) -> [String] { ["acceptor"] }
}

extension PaxosSystem {
    /// Every node accepts, and proposes for its own clients.
    public func roles(of node: NodeID, nodes: Int) -> [String] { ["acceptor", "proposer"] }
}
