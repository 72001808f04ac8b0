import ByteCoding
import ProtocolKit
import Replication

// The second phase at the coordinator.
extension RegisterReplica {
    /// Begins the second phase of the operations that wait for it: all replicas write at the same time.
    mutating func beginStores(at now: Now, effects: inout Effects<Self>) {
        while !storing.isEmpty, rounds.stores < options.window {
            let (operations, bytes) = batch(from: &storing) { RegisterEntry.headerBytes + $0.keyCount + $0.storedCount }
            let body = storeBody(of: operations, bytes)
            let number = begin(.store, operations, quorum: storeQuorum, body: body, at: now, effects: &effects)
            let ticket = keep(body, effects: &effects)
            if assignment.votes[place] == 0 { continue }
            if isStored(ticket) {
                countStored(number, from: place, effects: &effects)
            } else {
                ownStores.append(OwnStore(ticket: ticket, round: number))
            }
        }
    }

    private func storeBody(of operations: ContiguousArray<RegisterOperation>, _ bytes: Int) -> Bytes {
        var writer = ByteWriter(capacity: bytes)
        for operation in operations {
            operation.withKey { key in
                if writesOwnBack(operation), let position = store.find(key) {
                    let own = store[position]
                    return own.value.withUnsafeBytes { writer.write(RegisterEntry(tag: own.tag, key: key, value: $0)) }
                }
                operation.withStored { writer.write(RegisterEntry(tag: operation.tag, key: key, value: $0)) }
            }
        }
        return writer.bytes()
    }

    /// Caches a read value at a weak representative, so that rereading that version transfers no value (Gifford 1979,
    /// section 2.5).
    mutating func cache(_ operation: RegisterOperation, effects: inout Effects<Self>) {
        if let position = operation.withKey({ store.find($0) }), store[position].tag >= operation.tag { return }
        _ = keep(storeBody(of: [operation], operation.keyCount + operation.storedCount), effects: &effects)
    }

    /// A round's entries are durable at a replica; with a quorum of them the clients are answered.
    mutating func countStored(_ number: UInt64, from place: Int, effects: inout Effects<Self>) {
        guard rounds.phase(of: number) == .store, counts(place, in: number) else { return }
        rounds[number].answered.insert(place)
        rounds[number].votes += assignment.votes[place]
        guard rounds[number].votes >= rounds[number].quorum else { return }
        for operation in rounds.end(number) {
            finish(operation, operation.isRead ? .value(operation.value) : .done, effects: &effects)
        }
    }
}

// Storing entries for local and remote coordinators.
extension RegisterReplica {
    /// Stores the entries that are newer than the local ones.
    ///
    /// - Returns: the ticket after which every entry, or a newer one, is durable.
    mutating func keep(_ body: Bytes, effects: inout Effects<Self>) -> Ticket {
        var last = Ticket.none
        body.withUnsafeBytes { region in
            var reader = ByteReader(region)
            while reader.remaining > 0 {
                let start = region.count - reader.remaining
                guard let entry = try? reader.read(RegisterEntry.self) else { return }
                let ticket = keep(entry, record: body[start..<start + entry.byteCount], effects: &effects)
                last = max(last, ticket)
            }
        }
        return last
    }

    private mutating func keep(_ entry: RegisterEntry, record: Bytes, effects: inout Effects<Self>) -> Ticket {
        let place = store.place(of: entry)
        if let found = place.found, !supersedes(entry.tag, store[found].tag) { return store[found].ticket }
        let ticket = disk.append(RegisterStore.entryKind, record, effects: &effects)
        observed.written.append(store.put(entry, at: place, ticket: ticket))
        return ticket
    }

    /// Sends each coordinator one acknowledgement for all its rounds in this pass.
    mutating func acknowledge(effects: inout Effects<Self>) {
        for place in owed.indices where !owed[place].rounds.isEmpty {
            effects.send(
                .stored(hardState.replacements, rounds: owed[place].rounds), to: members[place],
                after: acknowledgedAfter(owed[place].ticket))
            owed[place] = OwedAcknowledgement()
        }
    }
}
