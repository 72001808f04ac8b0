import ProtocolKit

// Circumstances that expose the planted faults of several protocols.
extension Circumstances {
    /// Faults of every kind in every seed, the whole cluster losing power often, and disks slow enough that a crash
    /// finds something unsynced.
    static let harsh: Circumstances = ["faults all", "blackout every 400ms for 5ms..100ms", "sync 50us..40ms"]

    /// Back-to-back elections, so that a leader can fail between any two steps.
    static let interrupted: Circumstances = [
        "seeds alike", "crash every 20ms for 5ms..60ms", "partition every 60ms for 5ms..60ms",
        "messages exponential 50us 3ms 30ms",
    ]

    /// Many reading clients with short timeouts, so that some stay with an old leader and some find the new one.
    static let manyReaders: Circumstances = [
        "seeds alike", "clients 8", "users 1", "operations 1000", "timeout 60ms", "think 8ms", "keys 2",
        "workload get=90,put=10",
    ]

    /// Nodes restart so quickly that copies of the answers to their former selves are still on their way.
    static let echoes: Circumstances = [
        "seeds alike", "operations 200", "keys 2", "think 3ms", "timeout 100ms", "duplicate 0.5", "reorder 0.3",
        "messages log-normal 1ms 1.5 100ms", "crash every 10ms for 100us..1ms",
    ]

    /// Clients that send reads and writes of one key without waiting for the answers.
    static func pipelining<System: ClusterSystem>(_ system: System.Type) -> Circumstances {
        Circumstances(
            ["users 3", "operations 100", "think 4ms", "faults none"],
            standIn: StandIn(BurstSystem<System>.self, "clients pipeline reads and writes of a key"))
    }

    /// A clause that injects the faults that `faults` lists for each of three nodes in turn.
    ///
    /// - Parameters:
    ///   - nodes: the nodes in the order of their turns.
    ///   - period: the length of a turn in milliseconds.
    ///   - faults: the faults of a node's turn and their times in it, given the node and the two others.
    static func script(
        _ nodes: [Int], every period: Int, _ faults: (_ node: Int, _ others: [Int]) -> [(Int, String)]
    ) -> String {
        let parts = nodes.enumerated().flatMap { turn, node in
            faults(node, (0..<3).filter { $0 != node }).map { "@\(turn * period + $0.0)ms \($0.1)" }
        }
        return "script " + parts.joined(separator: "; ")
    }

    /// Delays each node's incoming messages in turn, then drops its outgoing ones. The followers elect a new leader
    /// before the old one notices. Times are in milliseconds.
    static func lateAcknowledgements(by delay: Int, cutAt: Int, healedAt: Int, every period: Int) -> String {
        script([0, 1, 2, 0, 1, 2], every: period) { node, others in
            let delays: [(Int, String)] = others.map { (0, "delay \($0)>\(node) \(delay)ms") }
            return delays + [(cutAt, "one-way \(node)>\(others[0]),\(others[1])"), (healedAt, "heal")]
        }
    }
}
