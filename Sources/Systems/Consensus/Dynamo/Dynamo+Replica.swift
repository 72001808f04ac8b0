import ByteCoding
import ProtocolKit
import Replication

// Handling requests from coordinators.
extension Dynamo {
    /// Stores a coordinator's write, or a hint for it, and acknowledges it once it is durable.
    ///
    /// A superseded write is acknowledged once the newer version is durable.
    mutating func store(
        _ record: VersionedRecord, hintFor replica: UInt8?, as name: DynamoPart.OperationName, for coordinator: Int,
        at now: Now, effects: inout Effects<Self>
    ) {
        if let replica = replica.map(Int.init), replica != me {
            guard replica < members.count, keep(record, for: NodeSet(replica), at: now, effects: &effects) else {
                return
            }
        } else {
            guard ring.isReplica(me, of: PreferenceRing.partition(of: record.hash)) else { return }
            storeLocally(record, at: now, effects: &effects)
        }
        peers[coordinator].tellOnceDurable(.written(name))
    }

    /// Replies to a coordinator's read with the local cell.
    mutating func answerRead(_ name: DynamoPart.OperationName, _ key: Bytes, _ digest: UInt64, for sender: Int) {
        let cell = localCell(key, hash: KeyHash.hash(key))
        if (cell?.digest ?? 0) == digest {
            peers[sender].tell(.readSame(name))
        } else {
            peers[sender].tell(.readAnswer(name, cell), bytes: cell?.newestValue?.count ?? 0)
        }
    }

    /// Merges a record into the store and logs any change.
    mutating func storeLocally(_ record: VersionedRecord, at now: Now, effects: inout Effects<Self>) {
        guard ring.isReplica(me, of: PreferenceRing.partition(of: record.hash)) else { return }
        if record.cell.isTombstone, isPastGrace(record.cell.deletedAt, at: now),
            store.cell(record.key, hash: record.hash) == nil
        {
            // The tombstone was already collected here. Accepting it would make it circulate among the replicas
            // forever.
            return
        }
        guard let changed = merge(record) else { return }
        journal.stored.append(changed.key)
        disk.append(DynamoState.Record.stored, changed.payload, effects: &effects)
        if case .siblings(let set) = changed.cell, set.siblings.count > 1 { effects.count(.siblingsKept) }
        if changed.cell.isTombstone { trackTombstone(changed, at: now, effects: &effects) }
    }
}

// Tombstones: a deletion is a version like any other, because a replica that has missed it would bring the value back.
//
// Each replica drops a tombstone independently when the grace period ends on its wall clock. The period must exceed the
// longest time that a replica or hint can be cut off, plus clock error; a replica that returns later resurrects the
// value. Beyond ``DynamoLimits/tombstones``, the oldest tombstones are dropped early.
extension Dynamo {
    private func isPastGrace(_ deletedAt: UInt64, at now: Now) -> Bool {
        deletedAt < now.wall && now.wall - deletedAt > grace
    }

    /// Records a tombstone, to be collected after the grace period.
    private mutating func trackTombstone(_ record: VersionedRecord, at now: Now, effects: inout Effects<Self>) {
        tombstones.append(Tombstone(deletedAt: record.cell.deletedAt, key: record.key, hash: record.hash))
        setCollection(at: now, effects: &effects)
    }

    private mutating func setCollection(at now: Now, effects: inout Effects<Self>) {
        guard !isCollectionSet, !tombstones.isEmpty else { return }
        isCollectionSet = true
        let interval = max(.milliseconds(10), min(grace / 4, .seconds(1)))
        effects.setTimer(DynamoTimer.collection, at: now.monotonic + interval)
    }

    /// Removes expired tombstones.
    ///
    /// This isn't logged: a restarted node removes them again.
    mutating func collectTombstones(at now: Now, effects: inout Effects<Self>) {
        isCollectionSet = false
        var looked = 0
        while let next = tombstones.first, looked < DynamoLimits.gatheredParts {
            guard isPastGrace(next.deletedAt, at: now) || tombstones.count > DynamoLimits.tombstones else { break }
            looked += 1
            tombstones.removeFirst()
            guard let cell = store.cell(next.key, hash: next.hash), cell.isTombstone,
                cell.deletedAt == next.deletedAt
            else { continue }
            store.remove(next.key, hash: next.hash)
            journal.stored.append(next.key)
        }
        setCollection(at: now, effects: &effects)
    }

    /// Records the tombstones that were recovered.
    mutating func trackRecoveredTombstones(at now: Now, effects: inout Effects<Self>) {
        var found: [Tombstone] = []
        for partition in store.partitions where store.tombstones > 0 {
            for item in partition.table.items where item.content.isTombstone {
                found.append(Tombstone(deletedAt: item.content.deletedAt, key: item.key, hash: item.hash))
            }
        }
        found.sort { $0.deletedAt != $1.deletedAt ? $0.deletedAt < $1.deletedAt : $0.key < $1.key }
        for tombstone in found { tombstones.append(tombstone) }
        setCollection(at: now, effects: &effects)
    }
}

// Hinted handoff (section 4.6).
extension Dynamo {
    /// Stores a hint for unreachable replicas, merging it with any existing hint for the key.
    ///
    /// - Parameter generation: the generation in which this node coordinated the write, or 0 if it didn't.
    /// - Returns: whether there was room.
    mutating func keep(
        _ record: VersionedRecord, for targets: NodeSet, generation: UInt32 = 0, at now: Now,
        effects: inout Effects<Self>
    ) -> Bool {
        if ring.isReplica(me, of: PreferenceRing.partition(of: record.hash)) {
            storeLocally(record, at: now, effects: &effects)
            owe(record, to: targets, at: now, effects: &effects)
            return true
        }
        revisions += 1
        var kept = record
        var hint = Hint(cell: record.cell, targets: targets, revision: revisions, generation: generation)
        if let position = hints.find(record.key, hash: record.hash) {
            let old = hints[position]
            hint.targets.formUnion(old.targets)
            hint.generation = max(generation, old.generation)
            if var cell = old.cell, cell.merge(record.cell).otherIsStale {
                kept = VersionedRecord(key: record.key, hash: record.hash, cell: cell)
                hint.cell = kept.cell
            }
            hints.replace(at: position, key: kept.key, hint)
        } else {
            guard hints.count < DynamoLimits.hints else { return false }
            hints.insert(kept.key, hash: kept.hash, hint)
        }
        journal.hinted.append(kept.key)
        effects.count(.hintStored)
        var writer = ByteWriter(capacity: kept.payload.count + 16)
        writer.write(hint.targets.rawValue)
        writer.write(raw: kept.payload)
        disk.append(DynamoState.Record.kept, writer.bytes(), effects: &effects)
        setHandoff(at: now, effects: &effects)
        return true
    }

    /// Records that some replicas lack a write that this node holds.
    mutating func owe(_ record: VersionedRecord, to targets: NodeSet, at now: Now, effects: inout Effects<Self>) {
        revisions += 1
        if let position = hints.find(record.key, hash: record.hash) {
            let isNew = !targets.isSubset(of: hints[position].targets)
            hints[position].targets.formUnion(targets)
            hints[position].revision = revisions
            guard isNew else { return }
        } else {
            guard hints.count < DynamoLimits.hints else { return }
            hints.insert(record.key.compacted(), hash: record.hash, Hint(targets: targets, revision: revisions))
        }
        journal.hinted.append(record.key)
        effects.count(.hintStored)
        disk.append(DynamoState.Record.owed, Self.payload(targets, record.key), effects: &effects)
        setHandoff(at: now, effects: &effects)
    }

    private static func payload(_ targets: NodeSet, _ key: Bytes) -> Bytes {
        var writer = ByteWriter(capacity: 16 + key.count)
        writer.write(targets.rawValue, key)
        return writer.bytes()
    }

    /// Starts the timer that delivers hints.
    mutating func setHandoff(at now: Now, effects: inout Effects<Self>) {
        guard !isHandoffSet, hints.count > 0 else { return }
        isHandoffSet = true
        effects.setTimer(DynamoTimer.handoff, at: now.monotonic + options.handoffInterval)
    }

    /// Sends a batch of hints to each reachable peer.
    mutating func handoffIsDue(at now: Now, effects: inout Effects<Self>) {
        isHandoffSet = false
        for position in peers.indices where position != me && peers[position].isLinked {
            if peers[position].handoff.outstanding == 0 || peers[position].handoff.deadline <= now.monotonic {
                handOff(to: position, at: now, effects: &effects)
            }
        }
        setHandoff(at: now, effects: &effects)
    }

    /// The maximum number of hints scanned for a batch, and the maximum batch size.
    private static let searched = 1_024
    private static let batch = 64

    /// Sends a peer its next batch of hints.
    private mutating func handOff(to peer: Int, at now: Now, effects: inout Effects<Self>) {
        var (sent, bytes) = (0, 0)
        var ended: [(key: Bytes, hash: UInt64)] = []
        for _ in 0..<min(Self.searched, hints.count) {
            if peers[peer].handoff.cursor >= hints.count { peers[peer].handoff.cursor = 0 }
            let position = peers[peer].handoff.cursor
            peers[peer].handoff.cursor += 1
            guard hints[position].targets.contains(peer) else { continue }
            let item = hints.items[position]
            guard let cell = item.content.cell ?? store.cell(item.key, hash: item.hash) else {
                // The tombstone has been collected, so there is nothing to deliver.
                ended.append((item.key, item.hash))
                continue
            }
            let record = VersionedRecord(key: item.key, hash: item.hash, cell: cell)
            peers[peer].tell(.handoff(record, revision: item.content.revision), bytes: record.payload.count)
            if !keepsHints { ended.append((item.key, item.hash)) }
            sent += 1
            bytes += record.payload.count
            if sent >= Self.batch || bytes >= DynamoLimits.gatheredBytes { break }
        }
        peers[peer].handoff.outstanding = sent
        peers[peer].handoff.deadline = now.monotonic + options.quorumTimeout
        for (key, hash) in ended { end(key, hash, for: peer, effects: &effects) }
    }

    /// Handles a peer's acknowledgement of a hint.
    mutating func noteHandedOff(
        _ key: Bytes, _ revision: UInt64, by peer: Int, at now: Now, effects: inout Effects<Self>
    ) {
        let hash = KeyHash.hash(key)
        if let position = hints.find(key, hash: hash), hints[position].revision == revision,
            hints[position].targets.contains(peer)
        {
            effects.count(.hintDelivered)
            end(key, hash, for: peer, effects: &effects)
        }
        guard peers[peer].handoff.outstanding > 0 else { return }
        peers[peer].handoff.outstanding -= 1
        if peers[peer].handoff.outstanding == 0, hints.count > 0 { handOff(to: peer, at: now, effects: &effects) }
    }

    /// Removes a replica from the targets of a key's hint.
    private mutating func end(_ key: Bytes, _ hash: UInt64, for replica: Int, effects: inout Effects<Self>) {
        guard let position = hints.find(key, hash: hash) else { return }
        hints[position].targets.remove(replica)
        let left = hints[position].targets
        if left.isEmpty { hints.remove(at: position) }
        journal.hinted.append(key)
        disk.append(DynamoState.Record.delivered, Self.payload(left, key), effects: &effects)
    }
}
