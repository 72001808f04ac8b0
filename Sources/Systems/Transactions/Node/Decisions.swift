import ByteCoding
import ProtocolKit

/// The commits that this node has decided, until all their shards have them durably. Of any other transaction it is
/// presumed that it aborted (Mohan, Lindsay & Obermarck 1986).
struct Decisions: Sendable {
    struct Decision: Sendable, WireCodable {
        var id: UInt64
        var timestamp: UInt64
        /// The other shards that haven't acknowledged it.
        var shards: NodeSet

        func encode(into writer: inout ByteWriter) { writer.write(id, timestamp, shards.rawValue) }
    }

    /// Beyond this many, commits that need another shard are refused.
    static let most = 1 << 18
    private static let mostResent = 4_096

    private var decisions: [UInt64: Decision] = [:]
    private var order = Fifo<(id: UInt64, due: UInt64)>()

    var count: Int { decisions.count }

    subscript(id: UInt64) -> Decision? { decisions[id] }

    mutating func add(_ decision: Decision, resendingAt due: UInt64) {
        guard !decision.shards.isEmpty, decisions.updateValue(decision, forKey: decision.id) == nil else { return }
        order.append((decision.id, due))
    }

    mutating func acknowledge(_ id: UInt64, by shard: NodeID) {
        decisions[id]?.shards.subtract(NodeSet(shard))
        if decisions[id]?.shards.isEmpty == true { decisions[id] = nil }
    }

    /// The decisions that have to be sent again. They are next due at `next`.
    mutating func overdue(at now: UInt64, next: UInt64) -> [Decision] {
        var overdue: [Decision] = []
        while let (id, due) = order.first, overdue.count < Self.mostResent, due <= now || decisions[id] == nil {
            order.removeFirst()
            if let decision = decisions[id] { overdue.append(decision) }
        }
        for decision in overdue { order.append((decision.id, next)) }
        return overdue
    }

    func write(into writer: inout ByteWriter) { writer.write(order.all.compactMap { decisions[$0.id] }) }

    mutating func restore(from reader: inout ByteReader) throws(WireError) {
        for _ in 0..<(try reader.readCount(limit: 1 << 28, of: "number of decisions")) {
            add(try reader.read(), resendingAt: 0)
        }
    }
}

extension Decisions.Decision {
    init(from reader: inout ByteReader) throws(WireError) {
        self.init(id: try reader.read(), timestamp: try reader.read(), shards: NodeSet(rawValue: try reader.read()))
    }
}
