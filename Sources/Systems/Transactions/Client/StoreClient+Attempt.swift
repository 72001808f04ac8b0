import ProtocolKit

/// The course of one attempt.
extension StoreClient {
    /// Sends the next step, or begins the commit.
    func proceed(_ run: inout Run, in slot: Int, _ effects: inout ClientEffects<Self>) -> Ending {
        guard let (step, elements) = run.plan.next(after: run.result.answers, attempt: run.result.aborts.count) else {
            return commit(&run, in: slot, &effects)
        }
        let shard = partitions.shard(of: step.key)
        if !run.joined.contains(Int(shard.rawValue)) {
            // If it is refused, so is the step.
            effects.request(.join(run.id, age: run.age), id: .unlisted, to: shard)
            run.joined.formUnion(NodeSet(shard))
        }
        if step.action != .read { run.written.formUnion(NodeSet(shard)) }
        let request: StoreRequest =
            switch step.action {
            case .read: .read(run.id, key: step.key)
            case .append: .append(run.id, key: step.key, element: elements[0])
            case .write:
                .write(run.id, key: step.key, StoredValue(length: elements.count, elements: elements) ?? StoredValue())
            }
        effects.request(request, id: run.request(in: slot), to: shard)
        return nil
    }

    private func commit(_ run: inout Run, in slot: Int, _ effects: inout ClientEffects<Self>) -> Ending {
        if run.written.isEmpty, settings.releasesReaders {
            release(run, at: run.joined.union(NodeSet(Partitions.coordinator)), &effects)
            return committed(&run)
        }
        guard settings.isCommittedByClients else {
            run.stage = .committing(at: Partitions.coordinator, timestamp: 0)
            let request = StoreRequest.commit(run.id, isReadOnly: run.written.isEmpty, shards: run.joined)
            effects.request(request, id: run.request(in: slot), to: Partitions.coordinator)
            return nil
        }
        release(run, at: run.joined.subtracting(run.written), &effects)
        let awaited = settings.fault == .commitBeforePrewrites ? NodeSet(run.primary) : run.written
        (run.joined, run.stage) = (run.written, .prewriting(awaited))
        run.written.forEachNode { shard in
            let request = awaited.contains(Int(shard.rawValue)) ? run.request(in: slot) : .unlisted
            effects.request(.prewrite(run.id, primary: run.primary), id: request, to: shard)
        }
        return nil
    }

    private func committed(_ run: inout Run) -> Ending {
        run.result.isCommitted = true
        return .answered(run.result)
    }

    mutating func receive(
        _ response: StoreResponse, from server: NodeID, _ run: inout Run, in slot: Int, at now: UInt64,
        _ effects: inout ClientEffects<Self>
    ) -> Ending {
        let writes = run.plan.steps.dropFirst(run.result.answers.count).first?.action == .write
        switch (run.stage, response) {
        case (.stepping, .timestamp(let id)) where run.id == 0:
            (run.id, run.age) = (id, run.age == 0 ? id : run.age)
            return partitions.nodes == 1 ? nil : proceed(&run, in: slot, &effects)
        case (.stepping, .value(let value)) where !writes:
            run.result.answers.append(value)
            return proceed(&run, in: slot, &effects)
        case (.stepping, .done) where writes:
            run.result.answers.append(StoredValue())
            return proceed(&run, in: slot, &effects)
        case (.stepping, .wait): run.wake = now &+ Self.waitPause
        case (.prewriting(let shards), .done):
            let left = shards.subtracting(NodeSet(server))
            run.stage = left.isEmpty ? .stamping : .prewriting(left)
            if left.isEmpty { effects.request(.stamp(run.id), id: run.request(in: slot), to: Partitions.coordinator) }
        case (.stamping, .timestamp(let timestamp)):
            run.stage = .committing(at: run.primary, timestamp: timestamp)
            let request = StoreRequest.commitAt(
                run.id, timestamp: timestamp, others: run.written.subtracting(NodeSet(run.primary)))
            effects.request(request, id: run.request(in: slot), to: run.primary)
        case (.committing(let decider, let timestamp), .committed):
            let secondaries = settings.isCommittedByClients ? run.written.subtracting(NodeSet(decider)) : NodeSet()
            secondaries.forEachNode {
                effects.request(.commitAt(run.id, timestamp: timestamp, others: NodeSet()), id: .unlisted, to: $0)
            }
            return committed(&run)
        case (_, .aborted(let cause)): return retry(&run, after: cause, from: server, at: now, &effects)
        // No request is sent twice, so the transaction can't have ended by a commit.
        case (_, .notOpen): return retry(&run, after: .unavailable, from: server, at: now, &effects)
        // A proxy may answer with an error after it has passed the commit on.
        case (.committing, .refused): return leave(run, .rejected, &effects)
        case (_, .refused(let refusal)):
            return fail(&run, refusal == .overloaded ? .overloaded : .rejected, at: now, &effects)
        case (.committing, _): return leave(run, .malformedAnswer, &effects)
        default: return fail(&run, .malformedAnswer, at: now, &effects)
        }
        return nil
    }
}
