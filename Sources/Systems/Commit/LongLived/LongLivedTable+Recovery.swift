import ByteCoding
import ProtocolKit

extension LongLivedTable {
    /// Records a transaction's state. Participants are asked once the record is durable.
    mutating func record<Node: LongLivedNode>(_ place: Int, _ effects: inout Effects<Node>) {
        let id = transactions[place].id ?? transactions[place].number
        transactions[place].id = id
        transactions[place].ticket = ledger.log.append(
            .begin, id, payload: StandingRecord(transactions[place]).encoded(), &effects)
    }

    /// Writes a checkpoint and truncates the log, if a checkpoint is due.
    mutating func writeCheckpointIfDue<Node: LongLivedNode>(_ effects: inout Effects<Node>) {
        guard ledger.log.isCheckpointDue else { return }
        var writer = ByteWriter(capacity: 64 + 8 * ledger.accounts.balances.count)
        ledger.write(into: &writer)
        let recorded = transactions.filter { $0.id != nil }
        writer.write(UInt32(recorded.count))
        for transaction in recorded { writer.write(transaction.id ?? .zero, StandingRecord(transaction)) }
        ledger.log.writeCheckpoint(writer, &effects)
    }

    /// Rebuilds the state from the disk.
    ///
    /// - Parameter messages: reconstructs the messages that an execution has sent to other participants.
    mutating func recover(
        _ recovery: Recovery, _ now: UInt64, messages: (ExecutionRecord) -> [StandingRecord]
    ) throws(WireError) {
        begin(incarnation: recovery.incarnation, now)
        ledger.log.resume(recovery)
        var found: [UInt64: StandingRecord] = [:]
        if let snapshot = recovery.snapshot { found = try restore(snapshot.data) }
        for record in recovery.logAfterCheckpoint {
            switch RecordKind(rawValue: record.kind) {
            case .begin: found[record.tag] = try StandingRecord(decoding: record.payload)
            case .end: found[record.tag] = nil
            case .execute, .abort:
                guard let execution = try ledger.redo(record), settings.fault != .forgetMessage else { continue }
                for message in messages(execution) { found[message.number.rawValue] = message }
            default:
                throw .unknownTag(what: "log record of a long-lived transaction", value: UInt64(record.kind))
            }
        }
        for (id, standing) in found.sorted(by: { $0.key < $1.key }) {
            guard standing.participants.isSubset(of: sharding.all) else {
                throw .invalid(what: "participant: the log belongs to another cluster")
            }
            let place = add(LongLivedTransaction(TransactionID(id), standing, at: now))
            transactions[place].isRecovered = true
        }
    }

    private mutating func restore(_ data: Bytes) throws(WireError) -> [UInt64: StandingRecord] {
        try data.withUnsafeBytes { (region) throws(WireError) in
            var reader = ByteReader(region)
            try ledger.restore(from: &reader)
            var found: [UInt64: StandingRecord] = [:]
            for _ in 0..<(try reader.readCount(limit: 1 << 24, of: "number of transactions")) {
                let id: UInt64 = try reader.read()
                found[id] = try reader.read()
            }
            try reader.expectEnd()
            return found
        }
    }

    /// Marks the participants that haven't answered as silent. New transactions that need them are refused.
    mutating func noteSilence(of place: Int) {
        for participant in standings.indices where transactions[place].awaited.contains(participant) {
            standings[participant].missVote(since: transactions[place].since)
        }
    }

    /// Whether all the given participants seem to be up.
    mutating func canReach(_ participants: NodeSet, _ now: UInt64) -> Bool {
        standings.indices.allSatisfy {
            !participants.contains($0) || standings[$0].canTake(now, patience: settings.firstDelay)
        }
    }
}
