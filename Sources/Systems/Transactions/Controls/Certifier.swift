import ProtocolKit

/// Makes snapshot isolation serializable (Cahill, Röhm & Fekete 2008; Ports & Grittner 2012).
///
/// Every cycle under snapshot isolation has a transaction that misses a write of a pivot, which misses a write of the
/// first of them to commit. The certifier refuses the commit that would complete such a structure. It runs where the
/// outcome is decided and sees the keys of all shards, so conflicts that arise after a shard's vote count too.
struct Certifier: Sendable {
    private struct Write: Sendable {
        var timestamp: UInt64
        /// The earliest commit before this one whose write the transaction had missed.
        var firstMissed: UInt64?
    }

    private struct Uses: Sendable {
        /// The latest commit of a reader.
        var lastRead: UInt64 = 0
        var writes = Fifo<Write>()
    }

    private var keys: [Int64: Uses] = [:]
    private var expiries = Fifo<(timestamp: UInt64, key: Int64)>()

    var count: Int { keys.count }

    /// Returns whether a transaction may commit at `timestamp`, and if so remembers it.
    mutating func admit(snapshot: UInt64, timestamp: UInt64, reads: [Int64], writes: [Int64]) -> Bool {
        var firstMissed: UInt64?
        for key in reads {
            for write in (keys[key]?.writes.all ?? []).reversed() {
                guard write.timestamp > snapshot else { break }
                firstMissed = min(firstMissed ?? .max, write.timestamp)
                // The writer is a pivot. A transaction without writes is in no cycle with commits after its snapshot.
                if let first = write.firstMissed, !writes.isEmpty || first < snapshot { return false }
            }
        }
        if let firstMissed, writes.contains(where: { keys[$0]?.lastRead ?? 0 >= firstMissed }) { return false }
        for key in reads { keys[key, default: Uses()].lastRead = timestamp }
        for key in writes {
            keys[key, default: Uses()].writes.append(Write(timestamp: timestamp, firstMissed: firstMissed))
        }
        for key in [reads, writes].joined() { expiries.append((timestamp, key)) }
        return true
    }

    /// Forgets the commits that no open transaction is concurrent with.
    mutating func forget(before horizon: UInt64) {
        while let (timestamp, key) = expiries.first, timestamp < horizon {
            expiries.removeFirst()
            guard var uses = keys.removeValue(forKey: key) else { continue }
            while let write = uses.writes.first, write.timestamp < horizon { uses.writes.removeFirst() }
            if !uses.writes.isEmpty || uses.lastRead >= horizon { keys[key] = uses }
        }
    }
}
