import ByteCoding
import KeyValue
import ProtocolKit
import Verification

/// One write event: the `counter`-th of an actor (Preguiça et al. 2012, "Dotted version vectors").
///
/// An actor is one incarnation of a node. A node that lost unsynced data therefore never reuses a dot or claims to have
/// seen writes that it forgot. A substitute forgets a key after handoff, so it becomes a new actor each time, with a
/// new `generation`. Replicas use generation 0.
struct Dot: Hashable, Sendable, BitwiseCopyable {
    /// Node, incarnation and generation in 8, 24 and 32 bits.
    let actor: UInt64
    /// The write's sequence number at its actor.
    let counter: UInt64

    static func actor(node: NodeID, incarnation: UInt64, generation: UInt32 = 0) -> UInt64 {
        UInt64(node.rawValue & 0xFF) << 56 | (incarnation & 0xFF_FFFF) << 32 | UInt64(generation)
    }
}

extension Dot: Comparable {
    static func < (left: Dot, right: Dot) -> Bool {
        left.actor != right.actor ? left.actor < right.actor : left.counter < right.counter
    }
}

/// A version of a value: the event that wrote it and its coordinator's wall clock, by which last-writer-wins orders:
/// (wall time, node, incarnation, counter).
struct Version: Hashable, Sendable, BitwiseCopyable {
    /// Nanoseconds since 1970 on the coordinator's clock, which may be wrong.
    let wall: UInt64
    let dot: Dot
}

extension Version: Comparable {
    static func < (left: Version, right: Version) -> Bool {
        left.wall != right.wall ? left.wall < right.wall : left.dot < right.dot
    }
}

extension Version: CustomStringConvertible {
    var description: String {
        "\(dot.actor >> 56).\(dot.actor >> 32 & 0xFF_FFFF).\(dot.actor & 0xFFFF_FFFF):\(dot.counter)@\(wall)"
    }
}

extension Version: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(wall, dot.actor, dot.counter) }

    init(from reader: inout ByteReader) throws(WireError) {
        wall = try reader.read()
        dot = Dot(actor: try reader.read(), counter: try reader.read())
        guard wall <= DynamoLimits.number, dot.counter <= DynamoLimits.number else { throw .invalid(what: "version") }
    }
}

/// The writes to a key that a replica or client has seen, stored as the highest counter of each actor.
///
/// Section 4.4 of the Dynamo paper calls it a vector clock.
struct VersionVector: Hashable, Sendable {
    struct Entry: Hashable, Sendable, BitwiseCopyable {
        let actor: UInt64
        var counter: UInt64
    }

    /// One entry per actor, sorted by actor.
    private(set) var entries: ContiguousArray<Entry> = []

    /// The greatest counter seen of an actor, 0 for none.
    subscript(actor: UInt64) -> UInt64 {
        let place = self.place(of: actor)
        return place < entries.count && entries[place].actor == actor ? entries[place].counter : 0
    }

    func covers(_ dot: Dot) -> Bool { self[dot.actor] >= dot.counter }

    /// Whether this vector includes every event in `other`.
    func covers(_ other: VersionVector) -> Bool {
        var place = 0
        for entry in other.entries {
            while place < entries.count, entries[place].actor < entry.actor { place += 1 }
            guard place < entries.count, entries[place].actor == entry.actor, entries[place].counter >= entry.counter
            else { return false }
        }
        return true
    }

    /// Adds an event and all earlier events of its actor.
    mutating func insert(_ dot: Dot) {
        let place = self.place(of: dot.actor)
        if place < entries.count, entries[place].actor == dot.actor {
            entries[place].counter = max(entries[place].counter, dot.counter)
        } else {
            entries.insert(Entry(actor: dot.actor, counter: dot.counter), at: place)
        }
    }

    /// Adds every event in `other`.
    mutating func join(_ other: VersionVector) {
        if covers(other) { return }
        if other.covers(self) { return entries = other.entries }
        for entry in other.entries { insert(Dot(actor: entry.actor, counter: entry.counter)) }
    }

    /// Drops the entries of the oldest incarnations down to `limit`, except for `kept` actors.
    ///
    /// This is the paper's clock truncation: it loses no data, but versions overwritten long ago may reappear.
    mutating func truncate(to limit: Int, keeping kept: (UInt64) -> Bool) {
        guard entries.count > limit else { return }
        let oldest = entries.map(\.actor).filter { !kept($0) }.sorted {
            let (left, right) = ($0 & 0xFF_FFFF << 32, $1 & 0xFF_FFFF << 32)
            return left != right ? left < right : $0 < $1
        }
        let dropped = oldest.prefix(entries.count - limit)
        entries.removeAll { dropped.contains($0.actor) }
    }

    private func place(of actor: UInt64) -> Int {
        entries.partitioningIndex { $0.actor >= actor }
    }
}

extension VersionVector: WireCodable {
    /// Appends the count and the entries.
    func encode(into writer: inout ByteWriter) { writer.write(entries) }

    init(from reader: inout ByteReader) throws(WireError) {
        entries = try reader.readList(limit: DynamoLimits.clockEntriesOnWire, of: "entries of a version vector")
        for place in entries.indices.dropFirst() where entries[place - 1].actor >= entries[place].actor {
            throw .invalid(what: "order of a version vector")
        }
    }
}

extension VersionVector.Entry: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(actor, counter) }

    init(from reader: inout ByteReader) throws(WireError) {
        self.init(actor: try reader.read(), counter: try reader.read())
        guard counter > 0, counter <= DynamoLimits.number else { throw .invalid(what: "counter") }
    }
}

/// The versions that a replica stores for one key.
enum Cell: Hashable, Sendable {
    /// Last writer wins: one version, without a value when it is a deletion.
    case register(Version, Bytes?)
    /// Version vectors: all concurrent versions.
    case siblings(SiblingSet)
}

extension Cell {
    /// The result of a merge.
    struct Merge: Hashable, Sendable, BitwiseCopyable {
        /// Whether the receiver has changed: it lacked something that the other has.
        var didChange: Bool
        /// Whether the other lacks something that the receiver has.
        var otherIsStale: Bool
    }

    /// Merges in another replica's versions.
    ///
    /// A cell of the other kind is ignored. That doesn't occur if all nodes have the same options.
    mutating func merge(_ other: Cell) -> Merge {
        switch (self, other) {
        case (.register(let mine, _), .register(let theirs, _)):
            if mine < theirs {
                self = other
                return Merge(didChange: true, otherIsStale: false)
            }
            return Merge(didChange: false, otherIsStale: theirs < mine)
        case (.siblings(let mine), .siblings(let theirs)):
            if mine.hasSame(as: theirs) { return Merge(didChange: false, otherIsStale: false) }
            var merged = mine
            merged.merge(theirs)
            let result = Merge(didChange: !merged.hasSame(as: mine), otherIsStale: !merged.hasSame(as: theirs))
            self = .siblings(merged)
            return result
        default: return Merge(didChange: false, otherIsStale: false)
        }
    }

    /// Whether every write in `other` is present or superseded in this cell.
    func includes(_ other: Cell) -> Bool {
        switch (self, other) {
        case (.register(let mine, _), .register(let theirs, _)): theirs <= mine
        case (.siblings(let mine), .siblings(let theirs)): mine.clock.covers(theirs.clock)
        default: false
        }
    }

    /// Whether no value is left.
    var isTombstone: Bool {
        switch self {
        case .register(_, let value): value == nil
        case .siblings(let set): set.siblings.isEmpty
        }
    }

    /// When a tombstone was made, in nanoseconds since 1970 by its maker's clock.
    var deletedAt: UInt64 {
        switch self {
        case .register(let version, _): version.wall
        case .siblings(let set): set.deletedAt
        }
    }

    /// The latest writer's value, for callers that want only one.
    var newestValue: Bytes? {
        switch self {
        case .register(_, let value): value
        case .siblings(let set): set.siblings.max { $0.version < $1.version }?.value
        }
    }

    /// A nonzero digest; 0 is reserved for an absent key.
    ///
    /// Versions identify values, so the values aren't hashed.
    var digest: UInt64 {
        var digest: UInt64 = 0x51_7C_C1_B7_27_22_0A_95
        switch self {
        case .register(let version, _): digest = version.mixed(into: digest)
        case .siblings(let set):
            for entry in set.clock.entries { digest = KeyHash.mix(KeyHash.mix(digest, entry.actor), entry.counter) }
            for sibling in set.siblings { digest = sibling.version.mixed(into: digest) }
        }
        return digest | 1
    }
}

extension Version {
    func mixed(into digest: UInt64) -> UInt64 {
        KeyHash.mix(KeyHash.mix(KeyHash.mix(digest, wall), dot.actor), dot.counter)
    }
}

extension SiblingSet {
    /// Whether both sets have the same clock and versions, ignoring deletion times.
    fileprivate func hasSame(as other: SiblingSet) -> Bool {
        clock == other.clock && siblings.count == other.siblings.count
            && siblings.indices.allSatisfy { siblings[$0].version == other.siblings[$0].version }
    }
}

extension Cell: WireCodable {
    enum Tag {
        static let value: UInt8 = 1
        static let tombstone: UInt8 = 2
        static let siblings: UInt8 = 3
    }

    func encode(into writer: inout ByteWriter) {
        switch self {
        case .register(let version, let value):
            writer.write(value == nil ? Tag.tombstone : Tag.value, version)
            if let value { writer.write(value) }
        case .siblings(let set): writer.write(Tag.siblings, set)
        }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        let tag = try reader.read(UInt8.self)
        switch tag {
        case Tag.value:
            self = .register(try reader.read(), try reader.readBytes(limit: KeyValueLimits.valueBytes))
        case Tag.tombstone: self = .register(try reader.read(), nil)
        case Tag.siblings: self = .siblings(try reader.read())
        default: throw .unknownTag(what: "cell", value: UInt64(tag))
        }
    }
}

/// A key's values under version vectors: those that no write has replaced, and the clock of all writes seen.
///
/// A write that the clock covers but that isn't a sibling was overwritten or deleted, so two sets can be merged
/// locally. Unlike with plain version vectors, concurrent writes at the same coordinator don't overwrite each other
/// (Preguiça et al. 2012; Bieniusa et al. 2012, "An optimized conflict-free replicated set").
struct SiblingSet: Hashable, Sendable {
    struct Sibling: Hashable, Sendable {
        let version: Version
        var value: Bytes
    }

    /// Every write seen, overwritten ones included.
    var clock = VersionVector()
    /// The current values, ordered by dot; empty if the key is deleted.
    var siblings: ContiguousArray<Sibling> = []
    /// The wall time of the latest deletion in nanoseconds, or 0, which gives a tombstone's age.
    var deletedAt: UInt64 = 0

    func contains(_ dot: Dot) -> Bool { siblings.contains { $0.version.dot == dot } }

    /// The values for a reader, the latest writer's first.
    var newestFirst: [Sibling] { siblings.sorted { $1.version < $0.version } }

    /// Adds a value and removes the siblings that `context` covers.
    mutating func put(_ value: Bytes, as version: Version, seen context: VersionVector) {
        siblings.removeAll { context.covers($0.version.dot) }
        clock.join(context)
        insert(Sibling(version: version, value: value))
        clock.insert(version.dot)
        truncate()
    }

    /// Removes the siblings that `context` covers.
    mutating func delete(as version: Version, seen context: VersionVector) {
        siblings.removeAll { context.covers($0.version.dot) }
        clock.join(context)
        clock.insert(version.dot)
        deletedAt = max(deletedAt, version.wall)
        truncate()
    }

    /// Merges in another replica's versions.
    mutating func merge(_ other: SiblingSet) {
        let mine = siblings
        siblings.removeAll { other.clock.covers($0.version.dot) && !other.contains($0.version.dot) }
        for sibling in other.siblings where !clock.covers(sibling.version.dot) { insert(sibling) }
        clock.join(other.clock)
        deletedAt = max(deletedAt, other.deletedAt)
        if siblings != mine || clock.entries.count > DynamoLimits.clockEntries { truncate() }
    }

    private mutating func insert(_ sibling: Sibling) {
        let place = siblings.firstIndex { sibling.version.dot < $0.version.dot } ?? siblings.count
        siblings.insert(sibling, at: place)
    }

    private mutating func truncate() {
        guard clock.entries.count > DynamoLimits.clockEntries else { return }
        let actors = siblings.map(\.version.dot.actor)
        clock.truncate(to: DynamoLimits.clockEntries) { actors.contains($0) }
    }
}

extension SiblingSet: WireCodable {
    /// Appends the clock, the deletion time and the siblings.
    func encode(into writer: inout ByteWriter) {
        writer.write(clock, deletedAt)
        writer.write(siblings)
    }

    init(from reader: inout ByteReader) throws(WireError) {
        clock = try reader.read()
        deletedAt = try reader.read()
        guard deletedAt <= DynamoLimits.number else { throw .invalid(what: "time of deletion") }
        siblings = try reader.readList(limit: DynamoLimits.siblingsOnWire, of: "siblings")
        for (place, sibling) in siblings.enumerated() {
            guard place == 0 || siblings[place - 1].version.dot < sibling.version.dot else {
                throw .invalid(what: "order of siblings")
            }
            guard clock.covers(sibling.version.dot) else { throw .invalid(what: "sibling outside its clock") }
        }
    }
}

extension SiblingSet.Sibling: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(version, value) }

    init(from reader: inout ByteReader) throws(WireError) {
        self.init(version: try reader.read(), value: try reader.readBytes())
    }
}
