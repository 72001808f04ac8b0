import ByteCoding
import ProtocolKit

extension TransactionTable {
    /// Checkpoints the logged transactions and truncates the log, if a checkpoint is due.
    mutating func writeCheckpointIfDue<Node: ProtocolNode>(_ effects: inout Effects<Node>) {
        guard log.isCheckpointDue else { return }
        var writer = ByteWriter(capacity: 1024)
        let recorded = transactions.filter { $0.state != .free && $0.record != nil }
        writer.write(UInt32(recorded.count))
        for transaction in recorded.sorted(by: { $0.id < $1.id }) {
            writer.write((transaction.record ?? .begin).rawValue, transaction.id)
            writer.write(
                DecisionRecord(
                    participants: transaction.isDecided ? transaction.unacknowledged : transaction.participants,
                    agent: transaction.agent.map { NodeSet($0) } ?? []))
        }
        log.writeCheckpoint(writer, &effects)
    }

    /// Rebuilds the table from a checkpoint and a log that contain only coordinator records.
    mutating func recover(_ recovery: Recovery, _ now: UInt64) throws(WireError) {
        begin(recovery, now)
        if let snapshot = recovery.snapshot {
            try snapshot.data.withUnsafeBytes { (region) throws(WireError) in
                var reader = ByteReader(region)
                for _ in 0..<(try reader.readCount(limit: 1 << 24, of: "number of transactions")) {
                    try redo(try reader.read(UInt8.self), try reader.read(), try reader.read(), now)
                }
                try reader.expectEnd()
            }
        }
        for record in recovery.logAfterCheckpoint {
            let isEnd = record.kind == RecordKind.end.rawValue
            let content = isEnd ? DecisionRecord(participants: []) : try DecisionRecord(decoding: record.payload)
            try redo(record.kind, TransactionID(record.tag), content, now)
        }
    }

    /// Initialises the table at start-up, before the log is replayed.
    mutating func begin(_ recovery: Recovery, _ now: UInt64) {
        incarnation = recovery.incarnation
        for participant in standings.indices { standings[participant].linkDown(at: now) }
        log.resume(recovery)
    }

    /// Replays a record. A transaction that was begun and not decided is left as `voting`, or as `confirming` if an
    /// agent decides.
    private mutating func redo(
        _ kind: UInt8, _ id: TransactionID, _ record: DecisionRecord, _ now: UInt64
    ) throws(WireError) {
        let state: Transaction.State
        let kind = RecordKind(rawValue: kind)
        switch kind {
        case .begin: state = .voting
        case .delegate: state = .confirming
        case .commit: state = .committed
        case .abort: state = .aborted
        case .end: state = .free
        case .prepare, .execute, .accept, .commitByHand, .abortByHand, .giveUp, nil:
            throw .unknownTag(what: "coordinator's log record", value: UInt64(kind?.rawValue ?? 0))
        }
        if let place = numbers[id.rawValue] { drop(place) }
        guard state != .free else { return }
        try sharding.check(record.participants)
        var transaction = Transaction(state, id, .audit, client: nil, participants: record.participants, at: now)
        transaction.record = kind
        transaction.isRecovered = true
        transaction.agent = standings.indices.first { record.agent.contains($0) }
        if transaction.isDecided {
            transaction.unacknowledged = record.participants.subtracting(record.agent)
            note(transaction.unacknowledged, 1)
        } else if let agent = transaction.agent {
            standings[agent].left.insert(id)
        }
        _ = add(transaction)
    }

    /// Forgets a transaction that a later record of the log has superseded.
    mutating func drop(_ place: Int) {
        if transactions[place].isDecided { note(transactions[place].unacknowledged, -1) }
        remove(place)
    }

    /// Adds `change` to the counts of unacknowledged outcomes, in total and for each participant in `awaited`.
    mutating func note(_ awaited: NodeSet, _ change: Int) {
        unacknowledged += change
        for participant in standings.indices where awaited.contains(participant) {
            standings[participant].unacknowledged += change
        }
    }
}
