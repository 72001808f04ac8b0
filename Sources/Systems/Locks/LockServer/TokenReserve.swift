import ByteCoding
import ProtocolKit

/// The state that a lock server keeps on its disk.
struct LockHardState: Hashable, Sendable {
    /// No token above this has been given out.
    var tokensThrough = UInt64(0)
    /// An upper bound on the length of all active leases, in nanoseconds.
    var longestLease = UInt64(0)
}

extension LockHardState: WireCodable {
    func encode(into writer: inout ByteWriter) {
        writer.write(tokensThrough, longestLease)
    }

    init(from reader: inout ByteReader) throws(WireError) {
        (tokensThrough, longestLease) = (try reader.read(), try reader.read())
        // Leave headroom, because tokens and times are added to these values.
        guard max(tokensThrough, longestLease) <= UInt64.max >> 2 else {
            throw .invalid(what: "number of tokens or lease")
        }
    }
}

/// Issues strictly increasing fencing tokens, even across restarts, at the cost of one sync per thousand grants.
///
/// A block of tokens is reserved on disk before its first one is granted, and the next block once half of it is used
/// up. So under a steady load no grant waits for the disk. A restart skips the rest of the block. The same hard state
/// has the longest lease granted since the start. After a crash the server waits until that time has passed. A grant
/// whose lease is longer than any before waits for one sync.
struct TokenReserve: Sendable {
    static let block: UInt64 = 1_000

    private(set) var next: UInt64
    private var written: LockHardState
    private var durable: LockHardState
    private var underWay: [(state: LockHardState, ticket: Ticket)] = []
    private var longestGranted = UInt64(0)

    /// Creates a reserve that continues after the recovered state.
    init(recovered: LockHardState) {
        next = recovered.tokensThrough + 1
        written = recovered
        durable = recovered
    }

    /// Reserves the first block of this incarnation.
    mutating func reserveFirstBlock(_ effects: inout Effects<LockServer>) {
        write(through: next - 1 + Self.block, lease: written.longestLease, &effects)
    }

    /// Records that the previous incarnation's leases have expired, so the next write needn't cover them.
    mutating func formerLeasesPassed() {
        written.longestLease = 0
        durable.longestLease = 0
    }

    /// The next token for a grant with a lease, and the ticket that the grant has to wait for.
    mutating func take(lease: UInt64, _ effects: inout Effects<LockServer>) -> (token: UInt64, ticket: Ticket) {
        next += 1
        return (next - 1, cover(next - 1, lease: lease, &effects))
    }

    /// The ticket that the renewal of a lease has to wait for.
    mutating func renew(lease: UInt64, _ effects: inout Effects<LockServer>) -> Ticket {
        cover(next - 1, lease: lease, &effects)
    }

    /// Makes sure that the hard state covers a token and a lease.
    private mutating func cover(_ token: UInt64, lease: UInt64, _ effects: inout Effects<LockServer>) -> Ticket {
        longestGranted = max(longestGranted, lease)
        if lease > written.longestLease || token + Self.block / 2 > written.tokensThrough {
            let through = max(written.tokensThrough, token) + Self.block
            write(through: through, lease: max(longestGranted, written.longestLease), &effects)
        }
        guard token > durable.tokensThrough || lease > durable.longestLease else { return .none }
        let needed = underWay.first { $0.state.tokensThrough >= token && $0.state.longestLease >= lease }
        guard let needed else { preconditionFailure("a pending write covers the token and the lease") }
        return needed.ticket
    }

    private mutating func write(through: UInt64, lease: UInt64, _ effects: inout Effects<LockServer>) {
        written = LockHardState(tokensThrough: through, longestLease: lease)
        underWay.append((written, effects.writeHardState(written.encoded())))
    }

    /// Everything up to a ticket is durable.
    mutating func persisted(through ticket: Ticket) {
        while let first = underWay.first, first.ticket <= ticket {
            durable = first.state
            underWay.removeFirst()
        }
    }
}
