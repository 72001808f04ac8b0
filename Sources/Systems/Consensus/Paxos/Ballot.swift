import ByteCoding
import ProtocolKit
import Replication

/// A ballot number (Lamport 2001, section 2.2): numbers are totally ordered, and no two proposers share one, because
/// each ends with its proposer.
///
/// From the most significant bit: the round, the proposer's durable incarnation (optional), and the proposer.
public struct Ballot: Identifier {
    /// All fields packed in order of significance.
    public let rawValue: UInt64

    private static var nodeBits: UInt64 { 8 }
    private static var incarnationBits: UInt64 { 23 }
    /// The bound on received ballots, which keeps rounds from overflowing.
    public static var wireBound: UInt64 { 1 << 63 }

    /// Wraps a raw value.
    @inlinable
    public init(_ rawValue: UInt64) { self.rawValue = rawValue }

    /// A proposer's ballot.
    ///
    /// - Parameter incarnation: the proposer's durable incarnation; zero if a ballot is made durable before it is used.
    public init(round: UInt64, incarnation: UInt64 = 0, node: NodeID) {
        precondition(node.rawValue < 1 << Self.nodeBits, "a ballot has room for nodes 0 to 255")
        precondition(incarnation < 1 << Self.incarnationBits, "a ballot has room for 2^23 incarnations")
        let place = round << Self.incarnationBits | incarnation
        rawValue = place << Self.nodeBits | UInt64(node.rawValue)
    }

    /// A ballot lower than all real ballots.
    @inlinable
    public static var zero: Ballot { Ballot(0) }

    /// The part that proposers raise to outbid each other.
    public var round: UInt64 { rawValue >> (Self.nodeBits + Self.incarnationBits) }
    /// The proposer's incarnation; zero if ballots carry none.
    public var incarnation: UInt64 { rawValue >> Self.nodeBits & (1 << Self.incarnationBits - 1) }
    /// The proposer.
    public var node: NodeID { NodeID(UInt32(rawValue & (1 << Self.nodeBits - 1))) }
}

extension Ballot: CustomStringConvertible {
    /// Round, incarnation if there is one, node: `7.2`, `7.3.2`.
    public var description: String { incarnation == 0 ? "\(round).\(node)" : "\(round).\(incarnation).\(node)" }
}

/// Bounds on what a peer may send.
@usableFromInline
enum PaxosLimits {
    /// The minimum batch size for a part of a promise, since each part costs a round trip.
    static let promiseValues = 16
    /// How many slots past its commit index an acceptor accepts, which bounds the memory for gaps.
    @usableFromInline static let reach = UInt64(1) << 17
}
