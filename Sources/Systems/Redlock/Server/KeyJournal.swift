import ByteCoding
import ProtocolKit

/// The on-disk log of changes to a server's keys.
///
/// A record has the whole state of its key, so it is useless once the key has expired. Records are discarded in blocks,
/// oldest first. So the log is as long as the records written within the longest lease, or since the oldest key without
/// an expiry.
struct KeyJournal: Sendable {
    /// A key was written, or removed.
    private enum Kind: UInt8 { case set = 1, removed }

    private struct Block {
        var end: LogIndex
        var count = 0
        /// When the last of its keys has expired.
        var expiry = UInt64(0)
        /// The number of its keys that have no expiry and are still there.
        var lasting = 0
    }

    /// The number of records per block.
    static let blockCount = 1 << 10

    private var blocks: [Block] = []
    private var last = LogIndex.zero
    /// The record of each key that has no expiry.
    private var lasting: [Bytes: LogIndex] = [:]

    /// Restores the keys that haven't expired.
    ///
    /// - Throws: `WireError` for a malformed record.
    mutating func recover(_ log: [LogRecord], into keys: inout ExpiringKeys, at wall: UInt64) throws(WireError) {
        for record in log {
            last = record.index
            switch Kind(rawValue: record.kind) {
            case .set:
                let (key, value) = try Self.read(record.payload)
                note(key, expiry: record.tag)
                if record.tag > wall {
                    keys.set(key, ExpiringValue(value: value, expiry: record.tag))
                } else {
                    keys.remove(key)
                }
            case .removed:
                note(record.payload, expiry: 0)
                keys.remove(record.payload)
            case nil: throw .unknownTag(what: "record of a lock", value: UInt64(record.kind))
            }
        }
    }

    /// Records a key's new value and expiry.
    ///
    /// - Returns: the ticket that an answer has to wait for.
    mutating func set<Node: ProtocolNode>(
        _ key: Bytes, _ entry: ExpiringValue, at wall: UInt64, _ effects: inout Effects<Node>
    ) -> Ticket {
        var writer = ByteWriter(capacity: 64)
        writer.write(key, entry.value)
        return append(.set, of: key, writer.bytes(), expiry: entry.expiry, at: wall, &effects)
    }

    /// Records that a key is gone.
    mutating func remove<Node: ProtocolNode>(_ key: Bytes, at wall: UInt64, _ effects: inout Effects<Node>) {
        _ = append(.removed, of: key, key, expiry: 0, at: wall, &effects)
    }

    private mutating func append<Node: ProtocolNode>(
        _ kind: Kind, of key: Bytes, _ payload: Bytes, expiry: UInt64, at wall: UInt64, _ effects: inout Effects<Node>
    ) -> Ticket {
        last = last.next
        note(key, expiry: expiry)
        let ticket = effects.append(LogRecord(index: last, tag: expiry, kind: kind.rawValue, payload: payload))
        // Keep the last block, which determines the next log index after a restart.
        while blocks.count > 1, blocks[0].expiry <= wall, blocks[0].lasting == 0 {
            effects.discardPrefix(through: blocks.removeFirst().end)
        }
        return ticket
    }

    /// Adds the last record to its block.
    private mutating func note(_ key: Bytes, expiry: UInt64) {
        if blocks.last.map({ $0.count == Self.blockCount }) ?? true { blocks.append(Block(end: last)) }
        let place = blocks.count - 1
        blocks[place].end = last
        blocks[place].count += 1
        if !lasting.isEmpty, let index = lasting.removeValue(forKey: key),
            let own = blocks.firstIndex(where: { $0.end >= index })
        {
            blocks[own].lasting -= 1
        }
        if expiry == ExpiringValue.never {
            lasting[key] = last
            blocks[place].lasting += 1
        } else {
            blocks[place].expiry = max(blocks[place].expiry, expiry)
        }
    }

    private static func read(_ payload: Bytes) throws(WireError) -> (key: Bytes, value: Bytes) {
        try payload.withUnsafeBytes { (region) throws(WireError) -> (key: Bytes, value: Bytes) in
            var reader = ByteReader(region)
            let key = try reader.readBytes(limit: RedisLockRequest.keyLimit)
            let value = try reader.readBytes(limit: RedisLockRequest.valueLimit)
            try reader.expectEnd()
            return (key, value)
        }
    }
}
