import ByteCoding
import KeyValue
import ProtocolKit
import Replication

/// The keys that a node is a replica of, by partition, each partition with a digest.
///
/// The digests are the leaves of the Merkle tree used for anti-entropy (section 4.7 of the Dynamo paper). A range's
/// digest is the sum of its keys' digests. A write therefore updates one number, and the digests of larger or smaller
/// ranges are computed on demand over the keys that two replicas share.
struct ReplicaStore: Sendable {
    struct Partition: Sendable {
        var table = KeyTable<Cell>()
        /// The sum of the keys' digests, without overflow checks.
        var digest: UInt64 = 0
    }

    private(set) var partitions = ContiguousArray(repeating: Partition(), count: PreferenceRing.partitions)
    private(set) var count = 0
    /// Number of keys without a value.
    private(set) var tombstones = 0

    func cell(_ key: Bytes, hash: UInt64) -> Cell? {
        let partition = PreferenceRing.partition(of: hash)
        return partitions[partition].table.find(key, hash: hash).map { partitions[partition].table[$0] }
    }

    /// Merges a record with the stored cell.
    ///
    /// - Returns: the merged record, or nil if nothing changed.
    mutating func merge(_ record: VersionedRecord) -> VersionedRecord? {
        let partition = PreferenceRing.partition(of: record.hash)
        guard let position = partitions[partition].table.find(record.key, hash: record.hash) else {
            insert(record, partition)
            return record
        }
        var cell = partitions[partition].table[position]
        let merge = cell.merge(record.cell)
        guard merge.didChange else { return nil }
        let merged =
            merge.otherIsStale ? VersionedRecord(key: record.key, hash: record.hash, cell: cell) : record
        replace(partition, position, merged)
        return merged
    }

    /// Stores a record without merging.
    mutating func set(_ record: VersionedRecord) {
        let partition = PreferenceRing.partition(of: record.hash)
        if let position = partitions[partition].table.find(record.key, hash: record.hash) {
            replace(partition, position, record)
        } else {
            insert(record, partition)
        }
    }

    private mutating func insert(_ record: VersionedRecord, _ partition: Int) {
        partitions[partition].table.insert(record.key, hash: record.hash, record.cell)
        partitions[partition].digest &+= Self.digest(record.hash, record.cell)
        count += 1
        if record.cell.isTombstone { tombstones += 1 }
    }

    private mutating func replace(_ partition: Int, _ position: Int, _ record: VersionedRecord) {
        forget(partition, position)
        partitions[partition].table.replace(at: position, key: record.key, record.cell)
        partitions[partition].digest &+= Self.digest(record.hash, record.cell)
        if record.cell.isTombstone { tombstones += 1 }
    }

    mutating func remove(_ key: Bytes, hash: UInt64) {
        let partition = PreferenceRing.partition(of: hash)
        guard let position = partitions[partition].table.find(key, hash: hash) else { return }
        forget(partition, position)
        partitions[partition].table.remove(at: position)
        count -= 1
    }

    /// Takes a key's share out of the digest and the count of tombstones.
    private mutating func forget(_ partition: Int, _ position: Int) {
        let cell = partitions[partition].table.items[position].content
        partitions[partition].digest &-= Self.digest(partitions[partition].table.items[position].hash, cell)
        if cell.isTombstone { tombstones -= 1 }
    }

    static func digest(_ hash: UInt64, _ cell: Cell) -> UInt64 { KeyHash.mix(hash, cell.digest) }

    /// A digest of the live values, for the convergence check.
    ///
    /// It excludes tombstones, which replicas collect at different times.
    var valueDigest: UInt64 {
        var digest: UInt64 = 0
        for item in partitions.lazy.flatMap(\.table.items) {
            switch item.content {
            case .register(let version, let value?):
                digest &+= KeyHash.mix(version.mixed(into: item.hash), KeyHash.hash(value))
            case .register: break
            case .siblings(let set):
                for sibling in set.siblings {
                    digest &+= KeyHash.mix(sibling.version.mixed(into: item.hash), KeyHash.hash(sibling.value))
                }
            }
        }
        return digest
    }
}

/// A key and its cell, encoded once for the log, the wire and snapshots.
///
/// The key and values share the encoded bytes.
struct VersionedRecord: Hashable, Sendable {
    /// The length-prefixed key, followed by the cell.
    let payload: Bytes
    let key: Bytes
    let cell: Cell
    /// The key's hash.
    let hash: UInt64

    init(key: Bytes, hash: UInt64, cell: Cell) {
        var writer = ByteWriter(capacity: key.count + 96 + (cell.newestValue?.count ?? 0))
        writer.write(key)
        cell.encode(into: &writer)
        payload = writer.bytes()
        self.key = payload[4..<4 + key.count]
        self.hash = hash
        if case .register(let version, let value?) = cell {
            self.cell = .register(version, payload[(payload.count - value.count)..<payload.count])
        } else {
            self.cell = cell
        }
    }

    init(payload: Bytes) throws(WireError) {
        self.payload = payload
        let (keyCount, decoded) = try payload.withUnsafeBytes { (region) throws(WireError) -> (Int, Cell?) in
            var reader = ByteReader(region)
            let keyCount = try reader.readCount(limit: KeyValueLimits.keyBytes, of: "length of a key")
            _ = try reader.readRegion(count: keyCount)
            // Parse the common case in place to avoid copying the value.
            if let cell = try Self.registerWithoutCopy(&reader, payload) { return (keyCount, cell) }
            let cell = try Cell(from: &reader)
            try reader.expectEnd()
            return (keyCount, cell)
        }
        key = payload[4..<4 + keyCount]
        hash = KeyHash.hash(key)
        guard let decoded else { throw .truncated }
        cell = decoded
    }

    private static func registerWithoutCopy(_ reader: inout ByteReader, _ payload: Bytes) throws(WireError) -> Cell? {
        var ahead = reader
        guard try ahead.read(UInt8.self) == Cell.Tag.value else { return nil }
        let version = try Version(from: &ahead)
        let count = try ahead.readCount(limit: KeyValueLimits.valueBytes, of: "length of a value")
        guard ahead.remaining >= count else { throw .truncated }
        guard ahead.remaining == count else { throw .trailingBytes(ahead.remaining - count) }
        return .register(version, payload[(payload.count - count)..<payload.count])
    }
}

extension VersionedRecord: WireCodable {
    /// Appends the length-prefixed payload.
    func encode(into writer: inout ByteWriter) { writer.write(payload) }

    init(from reader: inout ByteReader) throws(WireError) {
        try self.init(payload: try reader.readBytes(limit: DynamoLimits.recordBytes))
    }
}

/// A write held for replicas that missed it (hinted handoff, section 4.6).
struct Hint: Sendable {
    /// The versions to deliver, or nil if this node is a replica and has them in its store.
    var cell: Cell?
    /// The replicas that lack the write.
    var targets: NodeSet
    /// Changes with every update, so that only delivering the latest revision removes the hint.
    var revision: UInt64 = 0
    /// The actor generation with which this incarnation coordinated writes to the key, or 0.
    ///
    /// It is lost with the hint and in a crash, so an actor is never reused once some of its writes may be forgotten.
    var generation: UInt32 = 0
}

/// A node's durable state.
struct DynamoState: Sendable {
    /// The kinds of records, in the log and in a snapshot.
    enum Record {
        /// A key's cell in the store: a ``VersionedRecord``.
        static let stored: UInt8 = 1
        /// A substitute's hint: the bit set of targets and a ``VersionedRecord``.
        static let kept: UInt8 = 2
        /// A hint for a write in the store: the bit set of targets and the key.
        static let owed: UInt8 = 3
        /// A delivery: the bit set of remaining targets, empty if the hint is done, and the key.
        static let delivered: UInt8 = 4
    }

    /// The keys that the node is a replica of.
    var store = ReplicaStore()
    /// Writes held for other replicas, by key.
    var hints = KeyTable<Hint>()
}

extension DynamoState: WrittenState {
    mutating func replay(_ kind: UInt8, _ payload: Bytes) throws(WireError) {
        if kind == Record.stored { return store.set(try VersionedRecord(payload: payload.compacted())) }
        guard Record.kept...Record.delivered ~= kind else { throw .unknownTag(what: "record", value: UInt64(kind)) }
        guard payload.count >= 12 else { throw .truncated }
        let targets = NodeSet(rawValue: (0..<8).reduce(0) { $0 | UInt64(payload[$1]) << ($1 * 8) })
        let record = kind == Record.kept ? try VersionedRecord(payload: payload[8..<payload.count].compacted()) : nil
        let key = record?.key ?? payload[12..<payload.count].compacted()
        let hash = record?.hash ?? KeyHash.hash(key)
        guard let position = hints.find(key, hash: hash) else {
            if !targets.isEmpty { hints.insert(key, hash: hash, Hint(cell: record?.cell, targets: targets)) }
            return
        }
        hints[position].targets = kind == Record.owed ? hints[position].targets.union(targets) : targets
        if let record { hints[position].cell = record.cell }
        if hints[position].targets.isEmpty { hints.remove(at: position) }
    }

    mutating func restore(chunk: Bytes) throws(WireError) {
        try chunk.withUnsafeBytes { (region) throws(WireError) in
            var reader = ByteReader(region)
            while reader.remaining > 0 { try replay(try reader.read(), try reader.readBytes()) }
        }
    }

    /// A frozen copy: writing to a partition afterwards copies that partition's table once.
    func snapshot() -> Frozen { Frozen(state: self) }

    /// A sequence of records as the log has them: kind, length, payload.
    struct Frozen: StateSnapshot {
        let state: DynamoState
        private var partition = 0
        private var item = 0

        fileprivate init(state: DynamoState) { self.state = state }

        mutating func nextChunk(bytes: Int) -> Bytes? {
            var writer = ByteWriter(capacity: bytes + 4_096)
            while partition < state.store.partitions.count, writer.count < bytes {
                guard item < state.store.partitions[partition].table.count else {
                    partition += 1
                    item = 0
                    continue
                }
                let next = state.store.partitions[partition].table.items[item]
                writer.write(Record.stored)
                writer.write(VersionedRecord(key: next.key, hash: next.hash, cell: next.content).payload)
                item += 1
            }
            while partition == state.store.partitions.count, item < state.hints.count, writer.count < bytes {
                Self.write(state.hints.items[item], into: &writer)
                item += 1
            }
            return writer.isEmpty ? nil : writer.bytes()
        }

        private static func write(_ hint: KeyTable<Hint>.Item, into writer: inout ByteWriter) {
            var payload = ByteWriter(capacity: 256)
            payload.write(hint.content.targets.rawValue)
            if let cell = hint.content.cell {
                payload.write(raw: VersionedRecord(key: hint.key, hash: hint.hash, cell: cell).payload)
            } else {
                payload.write(hint.key)
            }
            writer.write(hint.content.cell == nil ? Record.owed : Record.kept)
            writer.write(payload.bytes())
        }
    }
}
