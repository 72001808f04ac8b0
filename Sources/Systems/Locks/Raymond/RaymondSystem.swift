import ProtocolKit

struct RaymondOptions: SystemOptions {
    let tree: RaymondTree
    let pace: Pace
    let fault: RaymondFault?

    init(_ options: inout OptionReader) {
        tree = RaymondTree(
            children: options.integer(
                "children", 1...63, default: 2, "maximum children per node of the tree: 1 makes a line, 63 a star"))
        pace = options.pace()
        fault = options.plantedFault()
    }
}

/// Raymond's lock. An entry costs 2d messages, where the token is d links away.
public struct RaymondSystem: MessageLockSystem {
    public typealias Algorithm = Raymond

    private let settings: RaymondOptions

    public static let descriptor = SystemDescriptor(
        name: "raymond", family: .locks, summary: "a token in a tree of nodes that know in which direction it is",
        source: "Raymond, A Tree-Based Algorithm for Distributed Mutual Exclusion, ACM TOCS 7(1), 1989",
        options: RaymondOptions.self, defaultNodes: 3, nodeRange: nodeRange
    ).noting(.raymondLock)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try RaymondOptions(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> LockMember<Raymond> {
        LockMember(
            id, nodes: members.count,
            unused: Raymond(site: Int(id.rawValue), tree: settings.tree, fault: settings.fault), pace: settings.pace)
    }

    /// Two messages if the token is at a neighbour, as it is between the first two clients.
    public func costs(nodes: Int) -> [OperationCost] {
        let distance = settings.tree.distance(0, 1)
        return Self.costs(delays: 2 * distance, request: 2 * distance, release: 0)
    }
}
