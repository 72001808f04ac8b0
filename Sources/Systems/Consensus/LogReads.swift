import KeyValue
import ProtocolKit

/// How the leader of a replicated log makes reads linearizable.
public enum LogReads: String, Sendable, CaseIterable {
    /// Reads go through the log, like writes.
    case log
    /// One round of heartbeats confirms the leader for all waiting reads (Ongaro's thesis, section 6.4).
    ///
    /// In Multi-Paxos, a phase-2 quorum confirms that it has seen no higher ballot; it intersects any later leader's
    /// phase-1 quorum.
    case readIndex = "read-index"
    /// The leader answers alone while a quorum has promised to support no other node (Ongaro's thesis, section 6.4.1;
    /// Chandra, Griesemer & Redstone 2007, section 5.2).
    case lease

    /// The costs of all operations, given the costs of a write that every node syncs.
    func costs(nodes: Int, messages: Int, messageDelays: Int, syncDelays: Int) -> [OperationCost] {
        KeyValueService.kinds.map { kind in
            guard kind == "get", self != .log else {
                return OperationCost(
                    kind: kind, messageDelays: messageDelays, messages: messages, syncDelays: syncDelays, syncs: nodes,
                    disksBusy: nodes)
            }
            return self == .lease && nodes > 1
                ? OperationCost(kind: kind, messageDelays: 2, messages: 0, syncDelays: 0, syncs: 0)
                : OperationCost(
                    kind: kind, messageDelays: messageDelays, messages: messages, syncDelays: 0, syncs: 0)
        }
    }
}
