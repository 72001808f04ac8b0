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

    /// Writes the next piece of a checkpoint, so that no step takes long. A checkpoint has all keys, so it begins only after
    /// at least as many records.
    mutating func continueCheckpoint(at now: UInt64, _ effects: inout Effects<StoreNode>) {
        let interval = max(settings.checkpointInterval, UInt64(shard.data.versions.keys))
        guard log.isCheckpointing || log.recordsSinceCheckpoint >= interval else { return }
        var piece = ByteWriter()
        if !log.isCheckpointing {
            shard.writeBranches(into: &piece)
            decisions.write(into: &piece)
            log.beginCheckpoint(ending: piece.bytes(), &effects)
            piece.removeAll()
            shard.beginWritingKeys(into: &piece)
        }
        // A full piece has up to about 64 KiB. A short interval has short pieces, so simulations see several too.
        let hasMore = shard.write(keys: Int(min(768, settings.checkpointInterval / 10)), into: &piece)
        effects.writeSnapshot(piece.bytes())
        if hasMore {
            effects.setTimer(Self.checkpointTimer, at: now &+ .milliseconds(1))
        } else {
            log.endCheckpoint(&effects)
        }
    }
}
