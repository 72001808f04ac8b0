import ProtocolKit

/// The lock with a token on a ring. An entry costs N messages, or none if the node has the token.
public struct TokenRingSystem: MessageLockSystem {
    public typealias Algorithm = TokenRing

    private let settings: FaultOption<TokenRingFault>

    public static let descriptor = SystemDescriptor(
        name: "token-ring", family: .locks, summary: "a token that goes round a ring while a node waits for it",
        source: "Le Lann, Distributed Systems: Towards a Formal Approach, IFIP Congress 1977",
        options: FaultOption<TokenRingFault>.self, defaultNodes: 3, nodeRange: nodeRange
    ).noting(.tokenRingLock)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try FaultOption(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> LockMember<TokenRing> {
        LockMember(
            id, nodes: members.count, unused: TokenRing(site: Int(id.rawValue), fault: settings.fault),
            pace: settings.pace)
    }

    /// The request travels from the node to the token, and the token travels the rest of the ring.
    public func costs(nodes: Int) -> [OperationCost] { Self.costs(delays: nodes, request: nodes, release: 0) }
}
