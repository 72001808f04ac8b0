import ByteCoding
import Transactions

/// The value that a transaction gives a key.
struct RowWrite: Hashable, Sendable {
    /// The most keys that a transaction writes.
    static let most = 64

    var key: Int64
    var value: StoredValue
}

extension RowWrite: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(key, value) }
    init(from reader: inout ByteReader) throws(WireError) {
        self.init(key: try reader.read(), value: try reader.read())
    }
}

/// The latest committed versions of a transaction's key.
struct Row: Sendable {
    struct Version: WireCodable, Sendable {
        var start: UInt64
        var timestamp: UInt64
        var value: StoredValue

        init(start: UInt64, _ timestamp: UInt64, _ value: StoredValue) {
            (self.start, self.timestamp, self.value) = (start, timestamp, value)
        }
        init(from reader: inout ByteReader) throws(WireError) {
            self.init(start: try reader.read(), try reader.read(), try reader.read())
        }
        func encode(into writer: inout ByteWriter) { writer.write(start, timestamp, value) }
    }

    static let mostVersions = 16

    /// Oldest first. A key that was never written has an empty version at time 0.
    private var versions = [Version(start: 0, 0, StoredValue())]

    init() {}

    var lastCommit: UInt64 { versions[versions.count - 1].timestamp }

    /// The value in a snapshot; nil if that version has been collected.
    func value(at timestamp: UInt64) -> StoredValue? { versions.last { $0.timestamp <= timestamp }?.value }

    /// Whether one of the versions is that of the transaction with this start.
    func hasCommit(of start: UInt64) -> Bool { versions.contains { $0.start == start } }

    mutating func add(_ value: StoredValue, of start: UInt64, at timestamp: UInt64) {
        if versions.count == Self.mostVersions { versions.removeFirst() }
        versions.append(Version(start: start, timestamp, value))
    }
}

extension Row: TableValue {
    var weight: Int { 80 * versions.count }

    func encode(into writer: inout ByteWriter) { writer.write(versions) }

    init(from reader: inout ByteReader) throws(WireError) {
        versions = try reader.readList(limit: Self.mostVersions, of: "number of versions")
        guard !versions.isEmpty else { throw .invalid(what: "row") }
    }
}

/// A prepared write. The partition of the transaction's primary key decides its outcome.
struct RowLock: TableValue {
    var start: UInt64
    var primary: Int64
    var write: RowWrite

    var weight: Int { 96 }

    func encode(into writer: inout ByteWriter) { writer.write(start, primary, write) }
}

extension RowLock {
    init(from reader: inout ByteReader) throws(WireError) {
        self.init(start: try reader.read(), primary: try reader.read(), write: try reader.read())
    }
}

/// A commit, which is kept at the transaction's primary key until all other keys have it. Without one, the
/// transaction has aborted.
struct Decision: TableValue {
    var start: UInt64
    var commit: UInt64
    var primary: Int64
    /// The keys that may still be locked.
    var keys: [Int64]

    var weight: Int { 32 + 8 * keys.count }

    func encode(into writer: inout ByteWriter) {
        writer.write(start, commit, primary)
        writer.write(keys)
    }

    /// The command that commits one of its keys.
    func resolution(of key: Int64) -> Command {
        .resolve(LockName(start: start, key: key, primary: primary), commit: commit)
    }
}

extension Decision {
    init(from reader: inout ByteReader) throws(WireError) {
        self.init(
            start: try reader.read(), commit: try reader.read(), primary: try reader.read(),
            keys: try reader.readList(limit: RowWrite.most, of: "number of keys"))
    }
}
