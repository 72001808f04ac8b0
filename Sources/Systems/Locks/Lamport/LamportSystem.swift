import ProtocolKit

/// Lamport's lock. An entry costs 3(N − 1) messages.
public struct LamportSystem: MessageLockSystem {
    public typealias Algorithm = Lamport

    private let settings: FaultOption<LamportFault>

    public static let descriptor = SystemDescriptor(
        name: "lamport", family: .locks,
        summary: "every node keeps the queue of all requests, ordered by logical clocks",
        source: "Lamport, Time, Clocks, and the Ordering of Events in a Distributed System, CACM 21(7), 1978",
        options: FaultOption<LamportFault>.self, defaultNodes: 3, nodeRange: nodeRange
    ).noting(.lamportLock)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try FaultOption(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> LockMember<Lamport> {
        LockMember(
            id, nodes: members.count,
            unused: Lamport(site: Int(id.rawValue), sites: members.count, fault: settings.fault),
            followsClocks: settings.fault != .frozenClock, pace: settings.pace)
    }

    /// Nodes enter in the order of their requests' timestamps.
    public var order: LockPromise.Order { .amongNodes }

    /// A request, its acknowledgement and a release for each other node.
    public func costs(nodes: Int) -> [OperationCost] {
        Self.costs(delays: 2, request: 2 * (nodes - 1), release: nodes - 1)
    }
}
