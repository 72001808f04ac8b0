import ProtocolKit

/// The lock of Ricart and Agrawala. An entry costs 2(N − 1) messages.
public struct RicartAgrawalaSystem: MessageLockSystem {
    public typealias Algorithm = RicartAgrawala

    private let settings: FaultOption<RicartAgrawalaFault>

    public static let descriptor = SystemDescriptor(
        name: "ricart-agrawala", family: .locks,
        summary: "a node enters once all others have replied; nodes with earlier requests defer their replies",
        source: "Ricart & Agrawala, An Optimal Algorithm for Mutual Exclusion in Computer Networks, CACM 24(1), 1981",
        options: FaultOption<RicartAgrawalaFault>.self, defaultNodes: 3, nodeRange: nodeRange
    ).noting(.ricartAgrawalaLock)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try FaultOption(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> LockMember<RicartAgrawala> {
        LockMember(
            id, nodes: members.count, unused: RicartAgrawala(fault: settings.fault),
            followsClocks: settings.fault != .frozenClock, pace: settings.pace)
    }

    /// Nodes enter in the order of their requests' timestamps.
    public var order: LockPromise.Order { .amongNodes }

    /// A request and its reply for each other node.
    public func costs(nodes: Int) -> [OperationCost] {
        Self.costs(delays: 2, request: 2 * (nodes - 1), release: 0)
    }
}
