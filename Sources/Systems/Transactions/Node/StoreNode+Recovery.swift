import ByteCoding
import ProtocolKit

extension StoreNode {
    /// Restores the committed values, the prepared branches and the decisions. Open transactions are lost.
    mutating func recover(_ recovery: Recovery, _ effects: inout Effects<StoreNode>) {
        guard recovery.incarnation <= TimestampOracle.mostIncarnations else {
            return effects.halt("the node has started more than \(TimestampOracle.mostIncarnations) times")
        }
        oracle = TimestampOracle(incarnation: max(1, recovery.incarnation))
        let records = log.resume(recovery)
        do throws(WireError) {
            if let checkpoint = recovery.snapshot?.data {
                try checkpoint.withUnsafeBytes { region throws(WireError) in
                    var reader = ByteReader(region)
                    try shard.restore(from: &reader)
                    try decisions.restore(from: &reader)
                    try reader.expectEnd()
                }
            }
            for record in records { try replay(record) }
        } catch {
            return effects.halt("the log isn't that of a transactional store: \(error)")
        }
        // This node would have decided them, and hasn't.
        for transaction in shard.ids(where: { [id] in $0.state == .prepared(decider: id) }) { end(transaction) }
        if recovery.snapshot != nil || !records.isEmpty { effects.count(.recovered) }
    }

    private mutating func replay(_ record: LogRecord) throws(WireError) {
        switch StoreLog.Kind(rawValue: record.kind) {
        case .prepare: shard.restore(try Branch(decoding: record.payload))
        case .decision:
            let decision = try Decisions.Decision(decoding: record.payload)
            decisions.add(decision, resendingAt: 0)
            shard.end(decision.id, committingAt: decision.timestamp)
        case .outcome:
            let timestamp = try UInt64(decoding: record.payload)
            shard.end(record.tag, committingAt: timestamp == 0 ? nil : timestamp)
        case nil: throw .unknownTag(what: "kind of record", value: UInt64(record.kind))
        }
    }

    /// A checkpoint has all keys, so it is written only after at least as many records.
    mutating func checkpointIfDue(_ effects: inout Effects<StoreNode>) {
        guard log.recordsSinceCheckpoint >= max(settings.checkpointInterval, UInt64(shard.data.versions.keys)) else {
            return
        }
        var state = ByteWriter()
        shard.write(into: &state)
        decisions.write(into: &state)
        log.writeCheckpoint(state, &effects)
    }
}
