import ByteCoding
import ProtocolKit
import Replication

// Writes at their coordinator.
extension Dynamo {
    /// Creates the new version and stores it locally and on the other replicas in parallel.
    mutating func beginWrite(_ task: DynamoTask, at now: Now, effects: inout Effects<Self>) {
        let made: NewVersion
        do throws(RefusedWrite) {
            switch options.conflicts {
            case .lastWriterWins: made = nextRegister(task, at: now)
            case .versionVectors: made = try nextSiblings(task, at: now)
            }
        } catch {
            return answer(.refused(.rejected(error.reason)), to: task.origin, effects: &effects)
        }
        let record = VersionedRecord(key: task.request.key, hash: task.hash, cell: made.cell)
        guard storeOwn(record, generation: made.generation, at: now, effects: &effects) else {
            effects.count(.refused)
            return answer(.refused(.overloaded), to: task.origin, effects: &effects)
        }
        let ticket = effects.lastTicket
        let slot = open(.write, task, quorum: awaitedWrites, at: now, effects: &effects)
        operations[slot].record = record
        operations[slot].response = made.response
        operations[slot].asked = NodeSet(me)
        let name = operations.name(slot, incarnation: incarnation)
        askReplicas(slot, at: now, effects: &effects)
        if ticket <= disk.persistedThrough {
            noteWritten(name, by: me, effects: &effects)
        } else {
            ownWrites.append(OwnWrite(ticket: ticket, name: name))
        }
    }

    /// Stores the coordinator's copy, either in its store or as a hint for unreachable replicas.
    ///
    /// - Returns: whether there was room.
    private mutating func storeOwn(
        _ record: VersionedRecord, generation: UInt32, at now: Now, effects: inout Effects<Self>
    ) -> Bool {
        let replicas = ring.replicas(of: PreferenceRing.partition(of: record.hash))
        if replicas.contains(me) {
            storeLocally(record, at: now, effects: &effects)
            return true
        }
        var missing = NodeSet()
        for replica in peers.indices where replicas.contains(replica) && !peers[replica].isHealthy(at: now) {
            missing.insert(replica)
        }
        return keep(record, for: missing, generation: generation, at: now, effects: &effects)
    }

    /// The new version that a coordinator creates for a write.
    private struct NewVersion {
        var cell: Cell
        var response: DynamoResponse
        var generation: UInt32 = 0
    }

    /// Why a write can't be performed.
    private struct RefusedWrite: Error {
        static let context = RefusedWrite(reason: "the context was not issued by any node")
        let reason: String
    }

    /// Creates a last-writer-wins version, ordered by the coordinator's clock and made unique by its counter.
    private mutating func nextRegister(_ task: DynamoTask, at now: Now) -> NewVersion {
        let request = task.request
        let version = nextVersion(of: actor(generation: 0), at: now)
        journal.issued.append(StepJournal.Issue(key: request.key, version: version, context: VersionVector()))
        let isPut = request.kind == .put
        var made = NewVersion(cell: .register(version, isPut ? request.value : nil), response: .done)
        if request.context != nil {
            made.response = .versions(context: Bytes(), values: [])
        } else if !isPut {
            let isThere = localCell(request.key, hash: task.hash).map { !$0.isTombstone } ?? false
            made.response = .integer(isThere ? 1 : 0)
        }
        return made
    }

    /// Creates a version that replaces those its client has seen and becomes a sibling of the others.
    ///
    /// Without a context, it replaces all of the coordinator's versions.
    private mutating func nextSiblings(_ task: DynamoTask, at now: Now) throws(RefusedWrite) -> NewVersion {
        let request = task.request
        let isPut = request.kind == .put
        var set = SiblingSet()
        if case .siblings(let known)? = localCell(request.key, hash: task.hash) { set = known }
        var context = set.clock
        if let coded = request.context {
            guard let seen = coded.isEmpty ? VersionVector() : try? VersionVector(decoding: coded) else {
                throw .context
            }
            context = seen
        }
        let before = set.siblings.count
        let left = set.siblings.count { !context.covers($0.version.dot) }
        guard !isPut || left < DynamoLimits.siblings else {
            throw RefusedWrite(reason: "the key has \(before) siblings: read it and write with the context")
        }
        var generation = generation(of: task)
        if set.clock[actor(generation: generation)] > counter, countsVersions {
            // Another coordinator accepted a forged context that covers this actor's next versions, so use a new actor.
            generations += 1
            generation = generations
        }
        let actor = actor(generation: generation)
        guard context[actor] <= counter || !countsVersions else { throw .context }
        let version = nextVersion(of: actor, at: now)
        if isPut {
            set.put(request.value, as: version, seen: replaced(by: context))
        } else {
            set.delete(as: version, seen: replaced(by: context))
        }
        journal.issued.append(
            StepJournal.Issue(key: request.key, version: isPut ? version : nil, context: context))
        var made = NewVersion(cell: .siblings(set), response: .done, generation: generation)
        if request.context != nil {
            let beside = set.newestFirst.filter { $0.version != version }.map(\.value)
            made.response = .versions(context: set.clock.encoded(), values: beside)
        } else if !isPut {
            made.response = .integer(set.siblings.count < before ? 1 : 0)
        }
        return made
    }

    /// Returns 0 on a replica; otherwise the generation of the key's hint, or a new generation.
    private mutating func generation(of task: DynamoTask) -> UInt32 {
        if ring.isReplica(me, of: task.partition) { return 0 }
        if let position = hints.find(task.request.key, hash: task.hash), hints[position].generation > 0 {
            return hints[position].generation
        }
        generations += 1
        return generations
    }

    /// The actor's next version: its counter is above all that this incarnation has given out.
    private mutating func nextVersion(of actor: UInt64, at now: Now) -> Version {
        counter += 1
        return Version(wall: min(now.wall, DynamoLimits.number), dot: Dot(actor: actor, counter: counter))
    }

    /// Records that a node stored a write durably. The client is answered after W nodes have (section 4.5).
    mutating func noteWritten(_ name: DynamoPart.OperationName, by node: Int, effects: inout Effects<Self>) {
        guard let slot = operations.slot(of: name, incarnation: incarnation, .write) else { return }
        operations[slot].answered.insert(node)
        if !operations[slot].isAnswered, operations[slot].hasQuorum {
            operations[slot].isAnswered = true
            if let record = operations[slot].record {
                journal.acknowledged.append(
                    StepJournal.Acknowledgement(
                        key: record.key, hash: record.hash, cell: record.cell, holders: operations[slot].answered))
            }
            answer(operations[slot].response, to: operations[slot].task.origin, effects: &effects)
        }
        if operations[slot].isComplete { operations.remove(slot) }
    }
}

// Reads, and read repair.
extension Dynamo {
    /// Queries all replicas and answers with the merge of the first R replies (section 4.5).
    mutating func beginRead(_ task: DynamoTask, at now: Now, effects: inout Effects<Self>) {
        let slot = open(.read, task, quorum: readQuorum, at: now, effects: &effects)
        let own = localCell(task.request.key, hash: task.hash)
        operations[slot].cell = own
        operations[slot].ownDigest = own?.digest ?? 0
        operations[slot].asked = NodeSet(me)
        operations[slot].answered = NodeSet(me)
        askReplicas(slot, at: now, effects: &effects)
        advanceRead(slot, at: now, effects: &effects)
    }

    /// Merges a node's reply into the result and records which nodes are stale.
    ///
    /// - Parameters:
    ///   - theirs: the node's cell, if any.
    ///   - isSame: whether the node's cell matches the digest in the request.
    mutating func noteRead(
        _ name: DynamoPart.OperationName, _ theirs: Cell?, isSame: Bool = false, by node: Int, at now: Now,
        effects: inout Effects<Self>
    ) {
        guard let slot = operations.slot(of: name, incarnation: incarnation, .read),
            !operations[slot].answered.contains(node)
        else { return }
        if isSame {
            if operations[slot].stale.contains(me) { operations[slot].stale.insert(node) }
        } else if let theirs {
            let merge = operations[slot].cell?.merge(theirs)
            if merge == nil { operations[slot].cell = theirs }
            if merge?.didChange ?? true { operations[slot].stale.formUnion(operations[slot].answered) }
            if merge?.otherIsStale ?? false { operations[slot].stale.insert(node) }
        } else if operations[slot].cell != nil {
            operations[slot].stale.insert(node)
        }
        operations[slot].answered.insert(node)
        advanceRead(slot, at: now, effects: &effects)
    }

    private mutating func advanceRead(_ slot: Int, at now: Now, effects: inout Effects<Self>) {
        if !operations[slot].isAnswered, operations[slot].hasQuorum {
            operations[slot].isAnswered = true
            let response = Self.response(
                operations[slot].cell, hasContext: operations[slot].task.request.context != nil)
            answer(response, to: operations[slot].task.origin, effects: &effects)
        }
        if operations[slot].isComplete { endRead(slot, at: now, effects: &effects) }
    }

    private static func response(_ cell: Cell?, hasContext: Bool) -> DynamoResponse {
        guard hasContext else { return cell?.newestValue.map { .value($0) } ?? .absent }
        guard case .siblings(let set)? = cell else {
            return .versions(context: Bytes(), values: cell?.newestValue.map { [$0] } ?? [])
        }
        return .versions(context: set.clock.encoded(), values: set.newestFirst.map(\.value))
    }

    /// Ends a read and sends the merged result to stale replicas (read repair, section 5).
    ///
    /// Substitutes aren't repaired; they only hand off their hints.
    mutating func endRead(_ slot: Int, at now: Now, effects: inout Effects<Self>) {
        let stale = operations[slot].stale.intersection(ring.replicas(of: operations[slot].task.partition))
        if options.hasReadRepair, !stale.isEmpty, let cell = operations[slot].cell {
            let task = operations[slot].task
            let record = VersionedRecord(key: task.request.key, hash: task.hash, cell: cell)
            for replica in peers.indices where stale.contains(replica) {
                effects.count(.readRepaired)
                if replica == me {
                    storeLocally(record, at: now, effects: &effects)
                } else {
                    peers[replica].tell(.repair(record), bytes: record.payload.count)
                }
            }
        }
        operations.remove(slot)
    }
}
