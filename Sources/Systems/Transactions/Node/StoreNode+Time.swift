import ProtocolKit

/// The work that is due at each tick.
extension StoreNode {
    mutating func tick(at now: UInt64, _ effects: inout Effects<StoreNode>) {
        expireBranches(at: now, &effects)
        expirePolls(at: now, &effects)
        log.flush(&effects)
        let durable = effects.lastTicket
        for node in acknowledgements.indices {
            let ids = acknowledgements[node]
            acknowledgements[node] = []
            for start in stride(from: 0, to: ids.count, by: StoreMessage.mostAcknowledged) {
                let batch = Array(ids[start...].prefix(StoreMessage.mostAcknowledged))
                send(.acknowledge(batch), to: NodeID(UInt32(node)), after: durable, &effects)
            }
        }
        for decision in decisions.overdue(at: now, next: now &+ settings.inquiryInterval) {
            decision.shards.forEachNode {
                effects.send(.commit(decision.id, timestamp: decision.timestamp), to: $0, after: durable)
            }
        }
        if id == Partitions.coordinator { advanceHorizon(at: now, &effects) }
    }

    private mutating func expireBranches(at now: UInt64, _ effects: inout Effects<StoreNode>) {
        for transaction in shard.ids(where: { $0.deadline <= now }) {
            switch shard.branches[transaction]?.state {
            case .active: shard.abort(transaction, because: .tooOld, keepingUntil: now &+ settings.lifetime)
            case .prepared(let decider) where decider != id:
                shard.setDeadline(now &+ settings.inquiryInterval, of: transaction)
                effects.count(.outcomeInquired)
                effects.send(.inquire(transaction), to: decider)
            case .aborted, .prepared: end(transaction)
            case .committing, nil: break
            }
        }
    }

    private mutating func expirePolls(at now: UInt64, _ effects: inout Effects<StoreNode>) {
        for id in polls.filter({ now &- $0.value.started >= settings.inquiryInterval }).keys.sorted() {
            guard let poll = polls[id] else { continue }
            if now &- poll.started < settings.patience {
                poll.missing.forEachNode { send(.prepare(id, isReadOnly: poll.isReadOnly), to: $0, &effects) }
            } else {
                polls[id] = nil
                refuse(poll, on: id, because: .unavailable, &effects)
            }
        }
    }

    private mutating func advanceHorizon(at now: UInt64, _ effects: inout Effects<StoreNode>) {
        oracle.expire(at: now)
        guard oracle.horizon > announcedHorizon else { return }
        announcedHorizon = oracle.horizon
        certifier.forget(before: announcedHorizon)
        guard settings.control.keepsVersions else { return }
        for node in partitions.shards { send(.horizon(announcedHorizon), to: NodeID(UInt32(node)), &effects) }
    }
}
