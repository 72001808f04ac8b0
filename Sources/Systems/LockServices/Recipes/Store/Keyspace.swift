import ByteCoding
import ProtocolKit

/// A key as the replicas keep it.
struct StoredKey: Sendable {
    /// The part after the directory.
    let name: Bytes
    var value: Bytes
    /// The log indices of the commands that created it and that last changed it.
    let created: UInt64
    var modified: UInt64
    /// How often the value was changed.
    var version: Int64 = 0
    /// The session that owns the key; `.none` for a persistent key.
    let owner: SessionID
    /// The sessions that get a notice when it changes next.
    var watchers: [SessionID] = []

    fileprivate var digest: UInt64 {
        name.withUnsafeBytes { stableHash($0) } &+ created &* 0x9E37_79B9_7F4A_7C15 ^ modified &* 31 &+ owner.rawValue
    }
}

/// The keys of a ``SessionStore``, the sessions that own some of them, and the watches.
///
/// Everything in a key up to its last slash is its directory. The keys of a directory are in the order of their
/// creation, which is what both recipes need: ZooKeeper's children and etcd's keys under a prefix.
public struct Keyspace: Sendable {
    private(set) var directories: [Bytes: ContiguousArray<StoredKey>] = [:]
    private(set) var count = 0
    /// Sum of the keys' digests, which doesn't depend on their order.
    private(set) var digest = UInt64(0)
    /// The sessions, sorted by their monotonically increasing IDs.
    var sessions: ContiguousArray<LiveSession> = []
    /// No session ends before this replicated time.
    var earliestEnd = UInt64.max
    /// Notices that haven't been sent, oldest first.
    var notices: [SessionNotice<StoreAnswer>] = []

    subscript(key: Bytes) -> StoredKey? {
        let (directory, name) = key.directoryAndName
        guard let place = place(of: name, in: directory) else { return nil }
        return directories[directory]?[place]
    }

    private func place(of name: Bytes, in directory: Bytes) -> Int? {
        directories[directory]?.firstIndex { $0.name == name }
    }

    /// The key that was created last before another of its directory.
    func predecessor(of key: Bytes) -> Bytes? {
        let (directory, name) = key.directoryAndName
        guard let place = place(of: name, in: directory), place > 0 else { return nil }
        return (directories[directory]?[place - 1].name).map { directory.appending($0) }
    }

    /// Adds a key, which must not exist yet.
    ///
    /// - Returns: whether there was room.
    mutating func insert(_ key: Bytes, _ value: Bytes, owner: SessionID, at index: UInt64) -> Bool {
        let (directory, name) = key.directoryAndName
        guard count < StoreLimits.keys, directories[directory]?.count ?? 0 < StoreLimits.keysOfDirectory else {
            return false
        }
        add(
            StoredKey(
                name: name.compacted(), value: value.compacted(), created: index, modified: index, owner: owner),
            to: directory)
        return true
    }

    /// Appends a key to its directory.
    mutating func add(_ key: StoredKey, to directory: Bytes) {
        if directories[directory] == nil { directories[directory.compacted()] = [] }
        directories[directory]?.append(key)
        count += 1
        digest &+= key.digest
        if let owner = position(of: key.owner) { sessions[owner].keys.append(directory.appending(key.name)) }
        for watcher in key.watchers {
            if let place = position(of: watcher) { sessions[place].watched.append(directory.appending(key.name)) }
        }
    }

    /// Removes a key, and notifies the sessions that watch it.
    ///
    /// - Returns: whether it was there.
    @discardableResult
    mutating func remove(_ key: Bytes) -> Bool {
        let (directory, name) = key.directoryAndName
        guard let place = place(of: name, in: directory), let removed = directories[directory]?.remove(at: place) else {
            return false
        }
        if directories[directory]?.isEmpty == true { directories[directory] = nil }
        count -= 1
        digest &-= removed.digest
        if let owner = position(of: removed.owner) { sessions[owner].keys.removeAll { $0 == key } }
        tell(removed.watchers, of: key)
        return true
    }

    /// Replaces a key's value.
    ///
    /// - Parameter tells: whether the sessions that watch it are notified.
    /// - Returns: the new version; nil if there is no such key.
    mutating func replace(_ key: Bytes, with value: Bytes, at index: UInt64, tells: Bool) -> Int64? {
        let (directory, name) = key.directoryAndName
        guard let place = place(of: name, in: directory), var changed = directories[directory]?[place] else {
            return nil
        }
        digest &-= changed.digest
        changed.value = value.compacted()
        changed.modified = index
        changed.version &+= 1
        digest &+= changed.digest
        if tells {
            tell(changed.watchers, of: key)
            changed.watchers = []
        }
        directories[directory]?[place] = changed
        return changed.version
    }
}

// One-shot watches.
extension Keyspace {
    /// Notifies a session when a key changes next.
    ///
    /// - Returns: 1, or 0 if there is no such key. Then no watch is set, since it might never fire.
    mutating func watch(_ key: Bytes, for session: SessionID) -> StoreAnswer {
        let (directory, name) = key.directoryAndName
        guard let place = place(of: name, in: directory) else { return .number(0) }
        guard let watcher = position(of: session) else { return .refused(.rejected("a watch belongs to a session")) }
        guard directories[directory]?[place].watchers.contains(session) == false else { return .number(1) }
        guard sessions[watcher].watched.count < StoreLimits.watches else { return .refused(.overloaded) }
        sessions[watcher].watched.append(key.compacted())
        directories[directory]?[place].watchers.append(session)
        return .number(1)
    }

    private mutating func tell(_ watchers: [SessionID], of key: Bytes) {
        for watcher in watchers {
            guard let place = position(of: watcher) else { continue }
            sessions[place].watched.removeAll { $0 == key }
            notices.append(SessionNotice(to: sessions[place].sender.address, .key(key.compacted())))
        }
    }

    /// Takes a session's watch off a key.
    mutating func unwatch(_ key: Bytes, for session: SessionID) {
        let (directory, name) = key.directoryAndName
        guard let place = place(of: name, in: directory) else { return }
        directories[directory]?[place].watchers.removeAll { $0 == session }
    }
}

extension Bytes {
    /// A key's directory, with the slash that ends it, and its name there.
    fileprivate var directoryAndName: (directory: Bytes, name: Bytes) {
        let slash = withUnsafeBytes { $0.lastIndex(of: UInt8(ascii: "/")) }
        let start = slash.map { $0 + 1 } ?? 0
        return (self[0..<start], self[start..<count])
    }

    func appending(_ other: Bytes) -> Bytes { Bytes(array + other.array) }
}
