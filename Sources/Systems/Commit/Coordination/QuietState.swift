import ProtocolKit
import Verification

// AC5: once faults have ended, every participant comes to a decision. The simulator compares the nodes' ``quietState``
// once no message is in flight. It is the same for all nodes without undecided transactions, and differs for each node
// that has some.

extension Shard {
    /// Whether this participant still waits for an outcome.
    var quietState: ReplicaState {
        let doubtful = branches.first(where: \.isPrepared)
        return ReplicaState(
            replica: doubtful.map { "participant \(number), in doubt about transaction \($0.id)" }
                ?? "participant \(number)",
            applied: log.last.rawValue, digest: doubtful == nil ? 0 : UInt64(sharding.node(of: number).rawValue) + 1)
    }

    var status: NodeStatus {
        NodeStatus(
            role: "participant", isLeader: false, leader: NodeID(0),
            facts: [
                ("branches", "\(branchCount)"), ("in-doubt", "\(branches.count(where: \.isPrepared))"),
                ("waiting", "\(waiting.count)"),
                ("decided-by-hand", "\(branches.count(where: \.isDecidedByHand))"),
                ("accounts", "\(accounts.balances.count)"),
                ("log", "\(log.last)"),
            ])
    }
}

extension TransactionTable {
    /// Whether this coordinator still has to decide a transaction or to deliver its outcome.
    var quietState: ReplicaState {
        ReplicaState(
            replica: "coordinator \(node), \(count) transactions under way", applied: log.last.rawValue,
            digest: count == 0 ? 0 : UInt64(node.rawValue) + 1)
    }

    var status: NodeStatus {
        NodeStatus(
            role: "coordinator", isLeader: true, leader: node,
            facts: [("transactions", "\(count)"), ("unacknowledged", "\(unacknowledged)"), ("log", "\(log.last)")])
    }
}
