import ByteCoding
import ProtocolKit
import RESP

/// The coordinator's answer.
public enum BankResponse: Hashable, Sendable {
    /// The transaction's outcome, or the balances read.
    case result(BankResult)
    /// The transfer has no outcome yet, or it can't be determined at the moment. The client should ask again.
    case pending
    /// Transactions in doubt, and those decided by hand.
    case doubts([DoubtfulTransaction])
    /// The request wasn't served.
    case refused(Refusal)
}

extension BankResponse: ClientResponse {
    private static let committedWord: Bytes = "COMMITTED"
    private static let pendingWord: Bytes = "PENDING"

    public static func refusal(_ refusal: Refusal) -> Self { .refused(refusal) }

    public var refusal: Refusal? {
        if case .refused(let refusal) = self { refusal } else { nil }
    }

    /// Reads `COMMITTED`, `ABORTED reason`, `PENDING` or an array of integers or of transactions; nil for anything
    /// else.
    public init?(_ value: RESPValue) {
        switch value {
        case .simple(Self.committedWord): self = .result(.committed)
        case .simple(Self.pendingWord): self = .pending
        case .simple(let text):
            let line = text.text
            guard let reason = AbortReason.allCases.first(where: { line == "ABORTED \($0.word)" }) else { return nil }
            self = .result(.aborted(reason))
        case .array(let elements):
            if case .array? = elements.first {
                let doubts = elements.compactMap(DoubtfulTransaction.init)
                guard doubts.count == elements.count else { return nil }
                self = .doubts(doubts)
                return
            }
            var values: [Int64] = []
            values.reserveCapacity(elements.count)
            for element in elements {
                guard case .integer(let number) = element else { return nil }
                values.append(number)
            }
            self = .result(.values(values))
        default: return nil
        }
    }

    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .result(.committed): writer.writeSimple("COMMITTED")
        case .result(.aborted(let reason)):
            writer.write(literal: "+ABORTED ")
            writer.write(literal: reason.word)
            writer.writeLineEnd()
        case .result(.values(let values)):
            writer.writeArrayHeader(values.count)
            for value in values { writer.writeInteger(value) }
        case .pending: writer.writeSimple("PENDING")
        case .doubts(let doubts):
            writer.writeArrayHeader(doubts.count)
            for doubt in doubts { doubt.encode(into: &writer) }
        case .refused: preconditionFailure("a refusal is encoded by the client port")
        }
    }
}
