import ProtocolKit

extension StoreNode {
    /// Handles a command, and returns its answer unless that comes later.
    mutating func serve(
        _ request: StoreRequest, _ token: RequestToken, at now: UInt64, _ effects: inout Effects<StoreNode>
    ) -> StoreResponse? {
        if let reason = objection(to: request) { return .refused(.rejected(reason)) }
        func named(_ id: UInt64) -> UInt64 { id == 0 ? latest[token.connection] ?? 0 : id }
        switch request {
        case .begin(let age): return begin(age: age, on: token.connection, at: now)
        case .join(let id, let age):
            latest[token.connection] = id
            return shard.join(id, age: age, on: token.connection, until: now &+ settings.lifetime)
        case .read(let id, let key): shard.perform(.read, on: key, in: named(id), for: token)
        case .append(let id, let key, let element): shard.perform(.append(element), on: key, in: named(id), for: token)
        case .write(let id, let key, let value): shard.perform(.write(value), on: key, in: named(id), for: token)
        case .abort(let id): return abort(named(id))
        case .commit(let id, let isReadOnly, let shards):
            let voters = partitions.nodes == 1 ? NodeSet(self.id) : shards
            return openPoll(on: named(id), among: voters, isReadOnly: isReadOnly, for: token, at: now, &effects)
        case .prewrite(let id, let primary): return prewrite(named(id), primary: primary, for: token, at: now, &effects)
        case .stamp(let id):
            guard oracle.keep(named(id)) else { return .notOpen }
            oracle.close(named(id))
            return .timestamp(oracle.next())
        case .commitAt(let id, let timestamp, let others):
            return commit(named(id), at: timestamp, others: others, for: token, now: now, &effects)
        }
        return nil
    }

    /// Says why a command is wrong for this node or this store.
    private func objection(to request: StoreRequest) -> String? {
        let coordinates = id == Partitions.coordinator
        func outside(_ nodes: NodeSet) -> String? {
            let shards = partitions.shards
            return shards.count(where: nodes.contains) == nodes.count
                ? nil : "the shards are the nodes \(shards.lowerBound) to \(shards.upperBound - 1)"
        }
        switch request {
        case .abort: return nil
        case .commit where settings.isCommittedByClients: return "this store commits by PREWRITE, STAMP and COMMITAT"
        case .prewrite where !settings.isCommittedByClients, .stamp where !settings.isCommittedByClients,
            .commitAt where !settings.isCommittedByClients:
            return "this store commits by COMMIT"
        case .begin, .stamp: return coordinates ? nil : "send it to node 0"
        case .commit(_, _, let shards):
            guard coordinates else { return "send it to node 0" }
            return shards.isEmpty && !isShard ? "name the shards that the transaction has joined" : outside(shards)
        case .join(let id, _): return !isShard ? "node 0 keeps no keys" : id == 0 ? "name the transaction" : nil
        case .read(_, let key), .append(_, let key, _), .write(_, let key, _):
            return partitions.shard(of: key) == id ? nil : "key \(key) is at node \(partitions.shard(of: key))"
        case .prewrite(_, let primary): return outside(NodeSet(primary))
        case .commitAt(let id, let timestamp, let others):
            return timestamp > id ? outside(others) : "the timestamp must be the answer to STAMP"
        }
    }

    private mutating func begin(age: UInt64, on connection: ConnectionID, at now: UInt64) -> StoreResponse {
        guard max(oracle.count, shard.branches.count) < TimestampOracle.mostOpen else {
            latest[connection] = nil
            return .refused(.overloaded)
        }
        let id = oracle.begin(on: connection, until: now &+ settings.lifetime)
        latest[connection] = id
        if isShard { _ = shard.join(id, age: age, on: connection, until: now &+ settings.lifetime) }
        return .timestamp(id)
    }

    private mutating func abort(_ id: UInt64) -> StoreResponse {
        let refusal = StoreResponse.refused(.rejected("the transaction is committing"))
        guard polls[id] == nil else { return refusal }
        switch shard.branches[id]?.state {
        case .committing: return refusal
        case .prepared where !settings.isCommittedByClients: return refusal
        case nil where !oracle.keep(id): return .nothingToAbort
        default: end(id)
        }
        oracle.close(id)
        return .done
    }

    /// Aborts the transactions of a client that is gone, as far as this node may.
    mutating func abandon(_ connection: ConnectionID) {
        shard.unblock(connection)
        latest[connection] = nil
        oracle.close(allOf: connection)
        for transaction in shard.ids(where: { $0.connection == connection }) {
            switch shard.branches[transaction]?.state {
            case .prepared(let decider) where decider != id: shard.setDeadline(0, of: transaction)
            case .committing: break
            default: end(transaction)
            }
        }
    }

    /// Ends this node's branch of a transaction, and logs the outcome of a prepared one.
    mutating func end(_ id: UInt64, committingAt timestamp: UInt64? = nil) {
        if case .prepared? = shard.branches[id]?.state { log.noteOutcome(of: id, timestamp: timestamp) }
        shard.end(id, committingAt: timestamp)
    }
}
