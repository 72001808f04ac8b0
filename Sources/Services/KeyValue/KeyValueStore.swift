import ProtocolKit
import ByteCoding
import RESP

/// The replicated key-value store: get, put, delete, compare-and-set, increment, append, with client sessions.
///
/// It is cut into shards so that a frozen copy for a snapshot costs little: writing to a shard afterwards copies that
/// shard's table once, not the whole store.
public struct KeyValueStore: StateMachine {
    /// The type of client requests.
    public typealias Request = KeyValueRequest

    /// The shards that have been written to, after one that stays empty. The simulator makes many small stores.
    private(set) var shards: ContiguousArray<KeyTable<DigestedValue>> = [KeyTable()]
    /// The place in `shards` for each first byte of a key's hash.
    private(set) var shardPlaces = ContiguousArray<UInt16>(repeating: 0, count: 256)
    var sessions = SessionTable<KeyValueResponse>()
    /// The time that the replicas agree on, in milliseconds.
    public internal(set) var replicatedMilliseconds: UInt64 = 0
    /// Sum of the hashes of all items: independent of their order.
    private var itemDigest: UInt64 = 0
    private var itemCount = 0

    /// An empty store.
    public init() {}

    /// Number of keys.
    public var count: Int { itemCount }

    /// Applies a command that is chosen at a log position.
    public mutating func apply(_ payload: Bytes, at index: LogIndex) -> KeyValueResponse {
        payload.withUnsafeBytes { region in
            guard let view = KeyValueView(region) else { return .refused(.rejected("malformed command")) }
            guard let stamp = view.stamp else { return execute(view, at: index) }
            if let answer = sessions.answer(to: stamp, now: replicatedMilliseconds) { return answer }
            let response = execute(view, at: index)
            sessions.keep(response, for: stamp)
            return response
        }
    }

    /// Loads the table of the command's key into the cache, and returns the key's hash.
    @inlinable @inline(__always)
    public func prefetch(_ payload: Bytes) -> UInt64 { payload.withUnsafeBytes { prefetch(command: $0) } }

    /// With the attribute, callers needn't retain the payload.
    @usableFromInline @inline(never) @_effects(releasenone)
    func prefetch(command: UnsafeRawBufferPointer) -> UInt64 {
        guard let view = KeyValueView(command) else { return 0 }
        let hash = stableHash(view.key)
        shards[place(hash)].prefetch()
        return hash
    }

    /// Loads the key of this hash and the beginning of its value.
    public func prefetch(hint hash: UInt64) {
        let shard = place(hash)
        guard let position = shards[shard].firstPosition(of: hash) else { return }
        shards[shard].items[position].key.prefetch()
        // The value's length lies in its storage, so asking for it would wait.
        shards[shard].items[position].content.value.withUnsafeBufferPointer {
            if let base = $0.baseAddress { ByteCoding.prefetch(base, bytes: 256) }
        }
    }

    /// Moves replicated time forward; silent sessions expire.
    public mutating func advance(toReplicatedMilliseconds time: UInt64) {
        guard time > replicatedMilliseconds else { return }
        replicatedMilliseconds = time
        sessions.expire(now: time)
    }

    public func query(_ payload: Bytes) -> KeyValueResponse {
        payload.withUnsafeBytes { region in
            guard let view = KeyValueView(region), view.tag == CommandTag.get else {
                return .refused(.rejected("not a read"))
            }
            return read(view)
        }
    }

    /// A digest of keys, values and sessions.
    public var digest: UInt64 {
        sessions.sessions.reduce(itemDigest) { $0 &* 31 &+ $1.id.rawValue &+ UInt64($1.answers.count) }
    }

    private func read(_ view: KeyValueView) -> KeyValueResponse {
        let hash = stableHash(view.key)
        let shard = place(hash)
        guard let position = shards[shard].find(view.key, hash: hash) else { return .absent }
        return .value(Bytes(shards[shard][position].value))
    }

    private mutating func execute(_ view: KeyValueView, at index: LogIndex) -> KeyValueResponse {
        let hash = stableHash(view.key)
        switch view.tag {
        case CommandTag.get: return read(view)
        case CommandTag.put:
            write(view.key, hash, view.tail)
            return .done
        case CommandTag.delete: return .integer(remove(view.key, hash) ? 1 : 0)
        case CommandTag.putIfAbsent:
            guard shards[place(hash)].find(view.key, hash: hash) == nil else { return .integer(0) }
            write(view.key, hash, view.tail)
            return .integer(1)
        case CommandTag.compareAndSet: return compareAndSet(view, hash)
        case CommandTag.increment: return increment(view, hash)
        case CommandTag.append: return append(view, hash)
        case CommandTag.openSession:
            let session = sessions.open(at: index, now: replicatedMilliseconds)
            return session.map { .integer(Int64($0.rawValue)) } ?? .refused(.overloaded)
        default: return .refused(.rejected("unknown operation \(view.tag)"))
        }
    }

    private func place(_ hash: UInt64) -> Int { Int(shardPlaces[Int(truncatingIfNeeded: hash >> 56)]) }

    private mutating func placeToWrite(_ hash: UInt64) -> Int {
        if place(hash) == 0 {
            shardPlaces[Int(truncatingIfNeeded: hash >> 56)] = UInt16(shards.count)
            shards.append(KeyTable())
        }
        return place(hash)
    }

    private static func itemHash(_ keyHash: UInt64, _ value: UnsafeRawBufferPointer) -> UInt64 {
        keyHash &* 0x9E37_79B9_7F4A_7C15 ^ stableHash(value)
    }

    private mutating func write(_ key: UnsafeRawBufferPointer, _ hash: UInt64, _ value: UnsafeRawBufferPointer) {
        let shard = placeToWrite(hash)
        let position: Int
        if let found = shards[shard].find(key, hash: hash) {
            position = found
            shards[shard][position].replace(with: value)
        } else {
            position = shards[shard].insert(Bytes(copying: key), hash: hash, DigestedValue(value: [UInt8](value)))
            itemCount += 1
        }
        count(Self.itemHash(hash, value), of: position, in: shard)
    }

    /// Replaces an item's contribution to the digest after a write.
    private mutating func count(_ digest: UInt64, of position: Int, in shard: Int) {
        itemDigest &+= digest &- shards[shard][position].digest
        shards[shard][position].digest = digest
    }

    private mutating func remove(_ key: UnsafeRawBufferPointer, _ hash: UInt64) -> Bool {
        let shard = place(hash)
        guard let position = shards[shard].find(key, hash: hash) else { return false }
        itemDigest &-= shards[shard][position].digest
        shards[shard].remove(at: position)
        itemCount -= 1
        return true
    }

    private mutating func compareAndSet(_ view: KeyValueView, _ hash: UInt64) -> KeyValueResponse {
        guard let pair = view.pair else { return .refused(.rejected("malformed compare-and-set")) }
        let shard = place(hash)
        guard let position = shards[shard].find(view.key, hash: hash),
            shards[shard][position].value.elementsEqual(pair.expected)
        else { return .integer(0) }
        write(view.key, hash, pair.value)
        return .integer(1)
    }

    private mutating func increment(_ view: KeyValueView, _ hash: UInt64) -> KeyValueResponse {
        guard let delta = view.delta else { return .refused(.rejected("malformed increment")) }
        let shard = place(hash)
        var current: Int64 = 0
        if let position = shards[shard].find(view.key, hash: hash) {
            let number = shards[shard][position].value.withUnsafeBytes { parseDecimal($0) }
            guard let number else { return .refused(.rejected("value is not an integer or out of range")) }
            current = number
        }
        let (sum, overflow) = current.addingReportingOverflow(delta)
        guard !overflow else { return .refused(.rejected("increment or decrement would overflow")) }
        Array(String(sum).utf8).withUnsafeBytes { write(view.key, hash, $0) }
        return .integer(sum)
    }

    private mutating func append(_ view: KeyValueView, _ hash: UInt64) -> KeyValueResponse {
        let shard = place(hash)
        guard let position = shards[shard].find(view.key, hash: hash) else {
            write(view.key, hash, view.tail)
            return .integer(Int64(view.tail.count))
        }
        guard shards[shard][position].value.count + view.tail.count <= KeyValueLimits.valueBytes else {
            return .refused(.rejected("the value would be longer than \(KeyValueLimits.valueBytes) bytes"))
        }
        shards[shard][position].value.append(contentsOf: view.tail)
        let digest = shards[shard][position].value.withUnsafeBytes { Self.itemHash(hash, $0) }
        count(digest, of: position, in: shard)
        return .integer(Int64(shards[shard][position].value.count))
    }

    /// Restores an item of a snapshot.
    mutating func restore(key: Bytes, value: Bytes) {
        key.withUnsafeBytes { key in
            value.withUnsafeBytes { write(key, stableHash(key), $0) }
        }
    }
}
