import ProtocolKit

/// Maekawa's lock, with quorums of √N nodes in a row and √N in a column. An entry costs 3(K − 1) messages for K = 2√N −
/// 1.
public struct MaekawaSystem: MessageLockSystem {
    public typealias Algorithm = Maekawa

    private let settings: FaultOption<MaekawaFault>

    public static let descriptor = SystemDescriptor(
        name: "maekawa", family: .locks,
        summary: "a node enters with the votes of its row and column in a square of nodes",
        source: "Maekawa, A √N Algorithm for Mutual Exclusion in Decentralized Systems, ACM TOCS 3(2), 1985; "
            + "repaired by Sanders, ACM TOCS 5(3), 1987",
        options: FaultOption<MaekawaFault>.self, defaultNodes: 4, nodeRange: 4...64
    ).noting(.maekawaLock)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try FaultOption(options, mutation: mutation, for: Self.descriptor)
    }

    /// Rejects node counts that aren't perfect squares.
    public func check(nodes: Int) throws(OptionError) {
        let side = Self.side(of: nodes)
        guard side * side != nodes else { return }
        throw .unsuitable(
            "its quorums are rows and columns of a square, which \(nodes) nodes don't make; take 4, 9, 16, 25, 36, 49 or 64",
            system: Self.descriptor.name)
    }

    /// The integer square root of the node count.
    private static func side(of nodes: Int) -> Int { Int(Double(nodes).squareRoot()) }

    /// A node's row and column. Any two such quorums intersect.
    static func quorum(of site: Int, nodes: Int) -> [Int] {
        let side = side(of: nodes)
        return (0..<nodes).filter { $0 / side == site / side || $0 % side == site % side }
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> LockMember<Maekawa> {
        let quorum = Self.quorum(of: Int(id.rawValue), nodes: members.count)
        return LockMember(
            id, nodes: members.count, unused: Maekawa(quorum: quorum, fault: settings.fault), pace: settings.pace)
    }

    /// A request, a vote and a release for each other node of the quorum.
    public func costs(nodes: Int) -> [OperationCost] {
        let others = 2 * Self.side(of: nodes) - 2
        return Self.costs(delays: 2, request: 2 * others, release: others)
    }
}
