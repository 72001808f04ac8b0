import ByteCoding
import ProtocolKit
import RESP

/// A transaction in doubt at a participant, or one that was decided by hand, as `INDOUBT` lists it.
public struct DoubtfulTransaction: Hashable, Sendable {
    /// The state of the transaction.
    public enum Standing: String, CaseIterable, Sendable {
        /// The participant has voted yes and doesn't know the outcome. It keeps its locks.
        case inDoubt = "in-doubt"
        /// Decided by hand; the outcome isn't known yet.
        case committedByHand = "committed-by-hand"
        /// Decided by hand; the outcome isn't known yet.
        case abortedByHand = "aborted-by-hand"
        /// An operator committed the transaction here, but the outcome was abort: only this participant has done its
        /// work.
        case wronglyCommitted = "WRONGLY-COMMITTED"
        /// An operator aborted the transaction here, but the outcome was commit: only this participant hasn't done its
        /// work.
        case wronglyAborted = "WRONGLY-ABORTED"
    }

    /// The transaction's number, which `RESOLVE` takes.
    public var transaction: UInt64
    /// The state of the transaction.
    public var standing: Standing
    /// The transaction's coordinator.
    public var coordinator: Int
    /// How long ago this participant last asked for the outcome, or voted.
    public var milliseconds: UInt64
    /// The client command that started the transaction.
    public var command: String
    /// The accounts that the transaction locks here. Empty if it locks the whole shard or has been decided.
    public var accounts: [UInt32]
}

extension DoubtfulTransaction {
    private static let names: [Bytes] = ["transaction", "state", "coordinator", "waits-ms", "command", "accounts"]

    /// Appends names and values alternately.
    func encode(into writer: inout ByteWriter) {
        let values: [RESPValue] = [
            .integer(Int64(clamping: transaction)), .bulk(Bytes(standing.rawValue)), .integer(Int64(coordinator)),
            .integer(Int64(clamping: milliseconds)), .bulk(Bytes(command)),
            .array(accounts.map { .integer(Int64($0)) }),
        ]
        writer.writeArrayHeader(2 * values.count)
        for (name, value) in zip(Self.names, values) {
            writer.writeBulk(name)
            writer.write(value)
        }
    }

    /// Reads the form of ``encode(into:)``; nil for anything else.
    init?(_ value: RESPValue) {
        guard case .array(let parts) = value, parts.count == 2 * Self.names.count,
            zip(Self.names, stride(from: 0, to: parts.count, by: 2)).allSatisfy({ parts[$1] == .bulk($0) }),
            case (.integer(let id), .bulk(let word), .integer(let node)) = (parts[1], parts[3], parts[5]),
            case (.integer(let waited), .bulk(let command), .array(let list)) = (parts[7], parts[9], parts[11]),
            let standing = Standing(rawValue: word.text), id >= 0, node >= 0, waited >= 0
        else { return nil }
        let accounts = list.compactMap { element -> UInt32? in
            if case .integer(let account) = element { UInt32(exactly: account) } else { nil }
        }
        guard accounts.count == list.count, Bytes(command.text) == command else { return nil }
        (transaction, self.standing, coordinator) = (UInt64(id), standing, Int(node))
        (milliseconds, self.command, self.accounts) = (UInt64(waited), command.text, accounts)
    }
}
