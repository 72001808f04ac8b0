import ProtocolKit

/// A transaction's number: its coordinator, that node's durable incarnation, and a counter. Numbers are never reused,
/// and later transactions of a coordinator have larger numbers.
struct TransactionID: Identifier {
    let rawValue: UInt64
    init(_ rawValue: UInt64) { self.rawValue = rawValue }

    static let zero = TransactionID(0)
    static let wireBound = UInt64.max

    init(coordinator: Int = 0, incarnation: UInt64, counter: UInt64) {
        rawValue = UInt64(coordinator) << 60 | incarnation << 40 | counter
    }

    /// The node that began the transaction.
    var coordinator: Int { Int(rawValue >> 60) }
    /// The coordinator's incarnation when it began the transaction.
    var incarnation: UInt64 { rawValue >> 40 & 0xF_FFFF }
}
