import ProtocolKit
import RESP

@testable import LoopbackRuntime

extension NodeConfiguration {
    /// For nodes that keep everything in memory.
    static func inMemory(nodes: UInt32, cluster: UInt64) -> NodeConfiguration {
        NodeConfiguration(
            id: NodeID(0), members: (0..<nodes).map { NodeID($0) }, cluster: cluster, durability: .memory)
    }
}

/// Runs a test's blocking part on a cluster in this process.
func onCluster<System: ClusterSystem, Value: Sendable>(
    of system: System, _ configuration: NodeConfiguration, folder: String? = nil,
    _ body: @escaping @Sendable (SharedCluster) throws -> Value
) async throws -> Value {
    try await onThread {
        let cluster = try SharedCluster(system, configuration: configuration, dataFolder: folder)
        defer { cluster.stop() }
        return try body(cluster)
    }
}

extension SharedCluster {
    /// Asks the leader until it answers without an error: leadership may change while a busy machine keeps nodes
    /// waiting.
    func askLeader(_ words: [String], down: Set<Int> = []) throws -> RESPValue {
        var answer = RESPValue.null
        _ = try becomesTrue {
            let leader = try waitUntilReady(timeoutNanoseconds: .seconds(60), down: down)
            answer = try ControlConnection(to: addresses[Int(leader.rawValue)].client).ask(
                words, timeoutNanoseconds: .seconds(20))
            if case .error = answer { return false }
            return true
        }
        return answer
    }
}
