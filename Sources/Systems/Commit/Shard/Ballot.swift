import ByteCoding
import ProtocolKit

/// A vote with piggybacked acknowledgements of earlier outcomes.
public struct Ballot: Hashable, Sendable {
    var id: TransactionID
    var vote: Vote
    var acknowledged: [UInt64] = []
}

/// A participant's answer to PREPARE.
enum Vote: Hashable, Sendable {
    case yes
    /// The decision was delegated to the participant, which has committed.
    case committed
    case no(AbortReason)
}

extension ByteReader {
    /// Reads an assignment of a transaction that writes.
    mutating func readWork() throws(WireError) -> Assignment {
        let assignment = try read(Assignment.self)
        if assignment.work.isReading { throw .invalid(what: "work to be voted on") }
        return assignment
    }

    /// Reads the numbers of transactions.
    mutating func readTransactions() throws(WireError) -> [UInt64] {
        try readList(limit: 1 << 16, of: "number of transactions")
    }
}

extension Ballot: WireCodable {
    /// Appends the vote and the acknowledgements.
    public func encode(into writer: inout ByteWriter) {
        writer.write(id, vote)
        writer.write(acknowledged)
    }

    /// Reads the vote and the acknowledgements.
    public init(from reader: inout ByteReader) throws(WireError) {
        (id, vote) = (try reader.read(), try reader.read())
        acknowledged = try reader.readTransactions()
    }
}

extension Vote: WireCodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .yes: writer.write(UInt8(0))
        case .committed: writer.write(UInt8(255))
        case .no(let reason): writer.write(reason)
        }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        switch try reader.read(UInt8.self) {
        case 0: self = .yes
        case 255: self = .committed
        case let code:
            guard let reason = AbortReason(rawValue: code) else { throw .unknownTag(what: "vote", value: UInt64(code)) }
            self = .no(reason)
        }
    }
}
