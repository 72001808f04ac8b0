import ByteCoding
import ProtocolKit

/// A transaction's part at one shard.
struct Branch: Sendable {
    enum State: Sendable, Equatable {
        case active
        /// The shard has aborted it and released its locks, and the client doesn't know yet.
        case aborted(AbortCause)
        /// Its writes are locked and logged, and a node decides the outcome.
        case prepared(decider: NodeID)
        /// This node has decided to commit it, and the record isn't durable yet.
        case committing(timestamp: UInt64)
    }

    enum Step: Sendable {
        case read
        case append(Int64)
        case write(StoredValue)
    }

    static let mostSteps = 1_024

    let id: UInt64
    var age: UInt64 = 0
    /// Nil after a restart.
    var connection: ConnectionID?
    var state = State.active
    /// When it expires, or when a prepared one next asks for its outcome.
    var deadline: UInt64 = 0
    var steps = 0
    /// The versions that it has read.
    var reads: [(key: Int64, timestamp: UInt64)] = []
    var writes: [(key: Int64, value: StoredValue)] = []
    var locked: [Int64] = []
    /// The step that waits for a lock.
    var waiting: (step: Step, key: Int64, token: RequestToken)?

    func claim(isExclusive: Bool) -> LockTable.Claim {
        LockTable.Claim(id: id, age: age, isExclusive: isExclusive, isPrepared: state != .active)
    }

    func hasWritten(_ key: Int64) -> Bool { writes.contains { $0.key == key } }

    /// Takes a lock that no other transaction excludes.
    mutating func lock(_ key: Int64, isExclusive: Bool, in locks: inout LockTable) {
        if locks.grant(claim(isExclusive: isExclusive), at: key) { locked.append(key) }
    }
}

/// The record of a prepared branch has its writes and its locks.
extension Branch: WireCodable {
    func encode(into writer: inout ByteWriter) {
        switch state {
        case .committing(let timestamp): writer.write(id, true, timestamp)
        case .prepared(let decider): writer.write(id, false, decider)
        case .active, .aborted: preconditionFailure("only a prepared branch is logged")
        }
        writer.write(locked)
        writer.write(UInt32(writes.count))
        for (key, value) in writes { writer.write(key, value) }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        id = try reader.read()
        state =
            try reader.readBool() ? .committing(timestamp: try reader.read()) : .prepared(decider: try reader.read())
        locked = try reader.readList(limit: Self.mostSteps, of: "number of locks")
        for _ in 0..<(try reader.readCount(limit: Self.mostSteps, of: "number of writes")) {
            writes.append((try reader.read(), try reader.read()))
        }
    }
}
