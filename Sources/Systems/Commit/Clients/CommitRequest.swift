import ByteCoding
import ProtocolKit
import RESP

/// A client's request to a node of a commit protocol: a bank request, a query after a lost answer, or a command for
/// operators while a coordinator is down.
///
/// Commands and their answers:
/// - `OUTCOME id from` (to the coordinator): `COMMITTED`, `ABORTED not-done` or `PENDING` for a transfer of account
///   `from`.
/// - `INDOUBT` (to a participant): its transactions in doubt, and those that were decided by hand.
/// - `RESOLVE transaction COMMIT` (to a participant): ends a transaction in doubt by hand; `ABORT` likewise.
/// - `FORGET transaction` (to a participant): takes a contradiction off the list.
public enum CommitRequest: Hashable, Sendable {
    case bank(BankRequest)
    /// Asks for the outcome of a transfer, and stops the transfer if that is still possible.
    case outcome(transfer: UInt64, payer: UInt32)
    /// Lists the transactions in doubt.
    case inDoubt
    /// Decides a transaction in doubt by hand.
    case resolve(transaction: UInt64, commits: Bool)
    /// Removes a transaction from the list after its manual decision has contradicted the outcome.
    case forget(transaction: UInt64)
}

extension CommitRequest: RequestEnvelope {
    /// A request to the bank.
    public init(carrying request: BankRequest) { self = .bank(request) }

    public init(_ command: RESPCommand) throws(CommandError) {
        if command.matches("OUTCOME") {
            guard command.count == 3 else { throw .wrongArguments(usage: "OUTCOME id from") }
            let id = try Self.number(command, 1, "id (from 1)")
            guard let payer = command.integer(2), (0..<Int64(BankRequest.accountLimit)).contains(payer) else {
                throw .notAnInteger(argument: "account (0 to 16777215)")
            }
            self = .outcome(transfer: id, payer: UInt32(payer))
        } else if command.matches("INDOUBT") {
            guard command.count == 1 else { throw .wrongArguments(usage: "INDOUBT") }
            self = .inDoubt
        } else if command.matches("RESOLVE") {
            guard command.count == 3, command.matches("COMMIT", at: 2) || command.matches("ABORT", at: 2) else {
                throw .wrongArguments(usage: "RESOLVE transaction COMMIT, or RESOLVE transaction ABORT")
            }
            self = .resolve(
                transaction: try Self.number(command, 1, "transaction"), commits: command.matches("COMMIT", at: 2))
        } else if command.matches("FORGET") {
            guard command.count == 2 else { throw .wrongArguments(usage: "FORGET transaction") }
            self = .forget(transaction: try Self.number(command, 1, "transaction"))
        } else {
            self = .bank(try BankRequest(command))
        }
    }

    private static func number(
        _ command: RESPCommand, _ index: Int, _ what: StaticString
    ) throws(CommandError) -> UInt64 {
        guard let number = command.integer(index), number > 0 else { throw .notAnInteger(argument: what) }
        return UInt64(number)
    }

    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .bank(let request): request.encode(into: &writer)
        case .outcome(let transfer, let payer): writer.writeCommand("OUTCOME", Int(clamping: transfer), Int(payer))
        case .inDoubt: writer.writeCommand("INDOUBT")
        case .resolve(let transaction, let commits):
            writer.writeArrayHeader(3)
            writer.writeBulk(literal: "RESOLVE")
            writer.writeBulk(decimal: Int(clamping: transaction))
            writer.writeBulk(literal: commits ? "COMMIT" : "ABORT")
        case .forget(let transaction): writer.writeCommand("FORGET", Int(clamping: transaction))
        }
    }
}
