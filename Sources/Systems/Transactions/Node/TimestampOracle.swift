import ProtocolKit

/// Issues timestamps, and knows which transactions are open.
///
/// A timestamp begins with the node's incarnation, which is durable. So timestamps rise over restarts without a write.
struct TimestampOracle: Sendable {
    static let mostOpen = 1 << 18
    static let mostIncarnations: UInt64 = 1 << 18
    private static let counterBits: UInt64 = 44

    private(set) var last: UInt64 = 0
    /// The connection of each open transaction; nil once its commit has begun.
    private var open: [UInt64: ConnectionID?] = [:]
    private var order = Fifo<(id: UInt64, deadline: UInt64)>()

    init(incarnation: UInt64 = 1) { last = (incarnation &- 1) << Self.counterBits }

    var count: Int { open.count }

    /// No open or future transaction has an earlier snapshot.
    var horizon: UInt64 { order.first?.id ?? last + 1 }

    mutating func next() -> UInt64 {
        last += 1
        return last
    }

    mutating func begin(on connection: ConnectionID, until deadline: UInt64) -> UInt64 {
        let id = next()
        open[id] = connection
        order.append((id, deadline))
        return id
    }

    /// Keeps an open transaction until it is closed, whatever its client does. Returns false if it isn't open, or is kept.
    mutating func keep(_ id: UInt64) -> Bool {
        guard case .some(.some) = open[id] else { return false }
        open[id] = .some(nil)
        return true
    }

    mutating func close(_ id: UInt64) { open[id] = nil }

    mutating func close(allOf connection: ConnectionID) { open = open.filter { $0.value != connection } }

    /// Closes the transactions that are too old, and so advances the horizon.
    mutating func expire(at now: UInt64) {
        while let (id, deadline) = order.first {
            if let connection = open[id] {
                guard connection != nil, deadline <= now else { return }
                close(id)
            }
            order.removeFirst()
        }
    }
}
