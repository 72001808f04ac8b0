import ByteCoding
import ProtocolKit
import Replication

/// The pending writes of this node's clients, in arrival order, which is also delivery order.
///
/// They are numbered from 1 over the node's lifetime.
@usableFromInline
struct LocalWrites: Sendable {
    @usableFromInline
    struct Write: Sendable {
        @usableFromInline let token: RequestToken
        /// Whether the client asked for the zxid.
        @usableFromInline let isOrdered: Bool
        /// The command, which a follower keeps until the leader proposes it.
        @usableFromInline let payload: Bytes
        /// Its index in the history, or zero until that is known.
        @usableFromInline var index: LogIndex

        @inlinable
        init(token: RequestToken, isOrdered: Bool, payload: Bytes, index: LogIndex) {
            self.token = token
            self.isOrdered = isOrdered
            self.payload = payload
            self.index = index
        }
    }

    @usableFromInline var waiting = Fifo<Write>()
    /// Writes up to this number are delivered or abandoned.
    @usableFromInline var done = UInt64(0)
    /// Writes up to this number have a log index.
    @usableFromInline var assigned = UInt64(0)

    @inlinable
    init() {}

    /// The number of the last write.
    @inlinable
    var last: UInt64 { done &+ UInt64(waiting.count) }

    /// Adds a client's write; a leader passes its index, and a follower the payload to forward.
    @inlinable
    mutating func append(_ token: RequestToken, isOrdered: Bool, payload: Bytes = Bytes(), at index: LogIndex = .zero) {
        waiting.append(Write(token: token, isOrdered: isOrdered, payload: payload, index: index))
        if index != .zero { assigned = last }
    }

    /// Records the index of a forwarded write.
    ///
    /// Writes are proposed in order, and duplicates are ignored.
    @usableFromInline
    mutating func assign(_ number: UInt64, to index: LogIndex) {
        guard number == assigned + 1, number > done, number <= last else { return }
        waiting[Int(number - done) - 1].index = index
        assigned = number
    }

    /// Whether an index belongs to the first waiting write; must be called in log order.
    @inlinable
    func isNext(_ index: LogIndex) -> Bool { !waiting.isEmpty && waiting[0].index == index }

    /// The first waiting write is delivered.
    @inlinable
    mutating func removeFirst() {
        waiting.removeFirst()
        done &+= 1
    }

    /// The payloads of the writes after a number: at most `count`, and about `bytes` of them (at least one).
    @usableFromInline
    func payloads(after number: UInt64, count: Int, bytes: Int) -> ContiguousArray<Bytes> {
        var payloads: ContiguousArray<Bytes> = []
        var size = 0
        for offset in Int(number - done)..<waiting.count {
            let payload = waiting[offset].payload
            size += payload.count + 16
            if payloads.count == count || size > bytes && !payloads.isEmpty { break }
            payloads.append(payload)
        }
        return payloads
    }

    /// Abandons all writes and returns their connections.
    mutating func giveUp() -> [ConnectionID] {
        let connections = (0..<waiting.count).map { waiting[$0].token.connection }
        done = last
        assigned = done
        waiting.removeAll()
        return connections
    }
}

/// A read that a client waits for, with its place between the writes of this node's clients (``LocalWrites``).
@usableFromInline
struct WaitingRead: Sendable {
    @usableFromInline let token: RequestToken
    /// Whether the client asked for the zxid.
    @usableFromInline let isOrdered: Bool
    @usableFromInline let payload: Bytes
    /// The number of the last write that the same connection had sent before: the read sees it.
    @usableFromInline let after: UInt64
    /// The number of the last write that any client of this node had sent before: the read sees none of their later
    /// writes.
    @usableFromInline let end: UInt64

    @inlinable
    init(token: RequestToken, isOrdered: Bool, payload: Bytes, after: UInt64, end: UInt64) {
        self.token = token
        self.isOrdered = isOrdered
        self.payload = payload
        self.after = after
        self.end = end
    }
}

/// The pending reads with `sync`.
///
/// On the leader they wait for a quorum to answer a ping round. On a follower they wait for the leader's confirmation
/// and commit index.
@usableFromInline
struct SynchronisedReads<Response: Sendable>: Sendable {
    /// A client or follower that waits.
    @usableFromInline
    enum Reader: Sendable {
        /// A client of this node.
        case client(WaitingRead)
        /// A client of this node whose answer was taken before a later write was applied.
        case answered(Response, RequestToken)
        /// A follower's position in `learners`, its bond, and the number of its sync request.
        case learner(Int, Bond, UInt64)

        /// Where the client is answered.
        var token: RequestToken? {
            switch self {
            case .client(let read): read.token
            case .answered(_, let token): token
            case .learner: nil
            }
        }
    }

    @usableFromInline
    struct Batch: Sendable {
        /// The round or sync request that confirms the batch.
        @usableFromInline let number: UInt64
        @usableFromInline let count: Int

        @inlinable
        init(number: UInt64, count: Int) {
            self.number = number
            self.count = count
        }
    }

    /// All readers that wait. The first ones belong to `batches`, in order.
    @usableFromInline var waiting = Fifo<Reader>()
    @usableFromInline var batches = Fifo<Batch>()
    /// The number of leading readers in `waiting` that no longer need an answer computed.
    @usableFromInline var taken = 0
    /// A lower bound on the last write that may be applied before answers must be computed.
    @usableFromInline var horizon = UInt64.max
    /// How many of `waiting` belong to a batch.
    @usableFromInline var batched = 0
    /// A leader's last ping round, or a follower's last sync request.
    @usableFromInline var number = UInt64(0)
    /// The last confirmed round or sync request.
    @usableFromInline var confirmed = UInt64(0)
    /// The index that a follower must apply before it answers.
    @usableFromInline var required = LogIndex.zero

    @inlinable
    init() {}

    /// The maximum number of rounds in flight; further reads share the next round.
    @inlinable
    static var maximumBatches: Int { 64 }

    /// Whether reads wait for a round that may begin.
    @inlinable
    var isDue: Bool { waiting.count > batched && batches.count < Self.maximumBatches }

    /// Keeps a client's read until it is confirmed.
    @usableFromInline
    mutating func append(_ read: WaitingRead) {
        waiting.append(.client(read))
        horizon = min(horizon, read.end)
    }

    /// Assigns the unbatched readers to the next number.
    @usableFromInline
    mutating func beginBatch() {
        number += 1
        let count = waiting.count - batched
        guard count > 0, batches.count < Self.maximumBatches else { return }
        batches.append(Batch(number: number, count: count))
        batched += count
    }

    /// Removes and returns the confirmed readers.
    @usableFromInline
    mutating func takeConfirmed() -> [Reader] {
        var readers: [Reader] = []
        while let batch = batches.first, batch.number <= confirmed {
            for offset in 0..<batch.count { readers.append(waiting[offset]) }
            waiting.removeFirst(batch.count)
            batched -= batch.count
            taken = max(0, taken - batch.count)
            batches.removeFirst()
        }
        return readers
    }
}
