import ProtocolKit

/// The commit that a client coordinates (Peng & Dabek 2010, figure 6).
///
/// The commit of the primary shard's locks decides. If the client dies, the primary rolls its locks back unless it has
/// committed, and the other shards ask it and roll theirs forward or back. A late commit then finds no lock, and a late
/// prewrite no branch, so no rollback marker is needed.
extension StoreNode {
    mutating func prewrite(
        _ id: UInt64, primary: NodeID, for token: RequestToken, at now: UInt64, _ effects: inout Effects<StoreNode>
    ) -> StoreResponse? {
        guard isUnprepared(id) else { return .notOpen }
        let deadline = now &+ (primary == self.id ? settings.patience : settings.inquiryInterval)
        if case .no(let cause) = prepare(id, decider: primary, isReadOnly: false, until: deadline, &effects) {
            return .aborted(cause)
        }
        effects.reply(.done, to: token, after: effects.lastTicket)
        return nil
    }

    mutating func commit(
        _ id: UInt64, at timestamp: UInt64, others: NodeSet, for token: RequestToken, now: UInt64,
        _ effects: inout Effects<StoreNode>
    ) -> StoreResponse? {
        guard case .prepared(let primary)? = shard.branches[id]?.state else { return .notOpen }
        guard primary == self.id else {
            end(id, committingAt: timestamp)
            if acknowledgements.indices.contains(Int(primary.rawValue)) {
                acknowledgements[Int(primary.rawValue)].append(id)
            }
            return .done
        }
        guard decisions.count < Decisions.most else {
            end(id)
            return .aborted(.unavailable)
        }
        decide(
            .init(id: id, timestamp: timestamp, shards: others.subtracting(NodeSet(primary))), for: token, at: now,
            &effects)
        return nil
    }
}
