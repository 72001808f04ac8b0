import ByteCoding
import ProtocolKit

extension Shard {
    /// Checkpoints the balances, remembered decisions and prepared branches, if a checkpoint is due.
    mutating func writeCheckpointIfDue<Node: ProtocolNode>(_ effects: inout Effects<Node>) {
        guard log.isCheckpointDue else { return }
        var writer = ByteWriter(capacity: 64 + 8 * accounts.balances.count)
        accounts.write(into: &writer)
        for memory in decided { memory.write(into: &writer) }
        let kept = branches.filter { $0.isPrepared || $0.isDecidedByHand }
        writer.write(UInt32(kept.count))
        for branch in kept { writer.write(branch.state.code, branch.id, branch.record) }
        transfers.write(into: &writer)
        log.writeCheckpoint(writer, &effects)
    }

    /// Rebuilds the state from the disk. Prepared branches are in doubt and hold their locks again. The participant
    /// asks about them on the first tick, when the links can be up.
    mutating func recover<Node: ProtocolNode>(
        _ recovery: Recovery, _ now: UInt64, _ effects: inout Effects<Node>
    ) throws(WireError) {
        stamps = recovery.incarnation << 32
        log.resume(recovery)
        if let snapshot = recovery.snapshot { try restore(snapshot.data) }
        for record in recovery.logAfterCheckpoint { try redo(record) }
        for index in branches.indices { (branches[index].since, branches[index].waitsSince) = (now, now) }
        armTick(now, &effects)
    }

    private mutating func restore(_ data: Bytes) throws(WireError) {
        try data.withUnsafeBytes { (region) throws(WireError) in
            var reader = ByteReader(region)
            try accounts.restore(from: &reader)
            growHolders()
            for coordinator in decided.indices { try decided[coordinator].restore(from: &reader) }
            for _ in 0..<(try reader.readCount(limit: 1 << 24, of: "number of branches")) {
                let state = try Branch.State(code: try reader.read())
                restore(try reader.read(), try reader.read(), as: state)
            }
            try transfers.restore(from: &reader)
            try reader.expectEnd()
        }
    }

    private mutating func redo(_ record: LogRecord) throws(WireError) {
        if record.kind == RecordKind.giveUp.rawValue { return transfers.note(record.tag, committed: false) }
        let id = TransactionID(record.tag)
        guard decided.indices.contains(id.coordinator) else {
            throw .tooLarge(what: "coordinator", value: UInt64(id.coordinator), limit: UInt64(decided.count))
        }
        let index = numbers[id.rawValue]
        switch RecordKind(rawValue: record.kind) {
        case .prepare: restore(id, try WorkRecord(decoding: record.payload), as: .prepared)
        case .execute:
            commit(try WorkRecord(decoding: record.payload).work)
            decided[id.coordinator].record(id, committed: true)
        case .commit:
            guard let index else { return }
            if branches[index].isDecidedByHand {
                compareWithHand(index, committed: true)
            } else {
                commit(branches[index].work)
                forget(index, committed: true)
            }
        case .abort:
            guard let index else { return decided[id.coordinator].record(id, committed: false) }
            if branches[index].isDecidedByHand {
                compareWithHand(index, committed: false)
            } else {
                forget(index, committed: false)
            }
        case .commitByHand: if let index { decideByHand(index, committed: true) }
        case .abortByHand: if let index { decideByHand(index, committed: false) }
        case .end: if let index { remove(index) }
        case .begin, .delegate, .accept, .giveUp, nil:
            throw .unknownTag(what: "participant's log record", value: UInt64(record.kind))
        }
    }

    private mutating func restore(_ id: TransactionID, _ record: WorkRecord, as state: Branch.State) {
        let index = add(Branch(id, record))
        branches[index].state = state
        if state == .prepared { takeLocks(index) }
    }
}
