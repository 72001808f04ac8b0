import ProtocolKit

/// Which node has answered the read of which key, in one look at the replicas.
///
/// A client turns away from a node that fails a read. So a node may show only some of its keys unless it is asked again.
struct ReplicaReads {
    /// The keys with which a node is tried that hasn't answered any.
    private static let sample = 16

    private let keys: Int
    private var answered: [Set<Int>]
    /// How the latest read of each key has failed, when only that node was asked.
    private var errors: [[Int: OperationError]]
    private var namesNodes = true
    /// The only node that is being asked; nil while the clients choose.
    var askedNode: Int?

    init(nodes: Int, keys: Int) {
        self.keys = keys
        answered = Array(repeating: [], count: nodes)
        errors = Array(repeating: [:], count: nodes)
    }

    /// - Parameter node: nil if the driver doesn't say.
    mutating func noteAnswer(to key: Int, by node: Int?) {
        guard let node = askedNode ?? node, answered.indices.contains(node) else { return namesNodes = false }
        answered[node].insert(key)
        errors[node][key] = nil
    }

    mutating func noteFailure(of key: Int, _ error: OperationError) {
        if let askedNode { errors[askedNode][key] = error }
    }

    func answers(of node: Int) -> Int { answered[node].count }

    /// The keys for which a node should be asked next. One that sends its client elsewhere doesn't have that key.
    func openKeys(of node: Int) -> [Int] {
        guard namesNodes else { return [] }
        let wanted = answered[node].isEmpty ? min(keys, Self.sample) : keys
        return (0..<wanted).filter { !answered[node].contains($0) && errors[node][$0] != .unreachable }
    }

    /// The nodes that have answered no read.
    var unreadNodes: Set<Int> { namesNodes ? Set(answered.indices.filter { answered[$0].isEmpty }) : [] }

    /// Names a node that serves some keys, and keeps failing for others.
    var gap: String? {
        for node in answered.indices where !answered[node].isEmpty {
            let count = errors[node].values.count { $0 != .unreachable }
            if count > 0 { return "node \(node) kept failing the reads of \(count) of \(keys) keys" }
        }
        return nil
    }
}
