import ProtocolKit

/// The lock of Suzuki and Kasami. An entry costs N messages, or none if the node has the token.
public struct SuzukiKasamiSystem: MessageLockSystem {
    public typealias Algorithm = SuzukiKasami

    private let settings: FaultOption<SuzukiKasamiFault>

    public static let descriptor = SystemDescriptor(
        name: "suzuki-kasami", family: .locks, summary: "a token that is asked for by broadcast, with a queue in it",
        source: "Suzuki & Kasami, A Distributed Mutual Exclusion Algorithm, ACM TOCS 3(4), 1985",
        options: FaultOption<SuzukiKasamiFault>.self, defaultNodes: 3, nodeRange: nodeRange
    ).noting(.suzukiKasamiLock)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try FaultOption(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> LockMember<SuzukiKasami> {
        LockMember(
            id, nodes: members.count,
            unused: SuzukiKasami(site: Int(id.rawValue), sites: members.count, fault: settings.fault),
            pace: settings.pace)
    }

    /// A request for each other node, and the token.
    public func costs(nodes: Int) -> [OperationCost] { Self.costs(delays: 2, request: nodes, release: 0) }
}
