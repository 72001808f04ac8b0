import ByteCoding
import ProtocolKit
import RESP

/// A client's request to a bank.
///
/// | command | answer |
/// |---|---|
/// | `TRANSFER id from to amount` | `COMMITTED` or `ABORTED reason` |
/// | `TRANSFER id from to amount count` | the same; each of `count` accounts from `to` on gets the amount |
/// | `AUDIT` | an array: the sum of each participant's accounts, all read at one instant |
/// | `BALANCES first count` | an array of balances, all read at one instant |
/// | `BALANCE account` | the same for one account |
/// | `OPEN first count balance` | `COMMITTED` or `ABORTED reason`; accounts that are open stay as they are |
///
/// A transfer's id must be unique: the upper 32 bits identify the user, and the lower 32 bits are a sequence number.
/// Each user's newest 64 ids are remembered, and duplicates and older ids are refused. The id 0 is anonymous and can
/// be reused.
public struct BankRequest: Hashable, Sendable {
    /// The operation asked for.
    public let operation: BankOperation

    /// A request for an operation.
    public init(_ operation: BankOperation) { self.operation = operation }
}

extension BankRequest {
    /// Account numbers are below this.
    public static let accountLimit: UInt32 = BankOperation.accountLimit
    /// Largest amount and opening balance.
    public static let amountLimit: Int64 = BankOperation.amountLimit
    /// The maximum number of accounts that one `BALANCES` reads or one `TRANSFER` pays.
    public static let rangeLimit: UInt32 = BankOperation.rangeLimit
}

extension BankRequest: ClientRequest {
    public init(_ command: RESPCommand) throws(CommandError) {
        if command.matches("TRANSFER") {
            guard command.count == 5 || command.count == 6 else {
                throw .wrongArguments(usage: "TRANSFER id from to amount [count]")
            }
            guard let id = command.integer(1), id >= 0 else { throw .notAnInteger(argument: "id") }
            let (from, to) = (try Self.account(command, 2), try Self.account(command, 3))
            let amount = try Self.number(command, 4, 1...Self.amountLimit, "amount (1 to 4294967296)")
            var count = Int64(1)
            if command.count == 6 {
                let most = min(Int64(Self.rangeLimit), Int64(Self.accountLimit - to))
                count = try Self.number(command, 5, 1...most, "count (1 to 1000)")
            }
            operation = .transfer(id: UInt64(id), from: from, to: to, count: UInt16(count), amount: amount)
        } else if command.matches("AUDIT") {
            guard command.count == 1 else { throw .wrongArguments(usage: "AUDIT") }
            operation = .audit
        } else if command.matches("BALANCE") {
            guard command.count == 2 else { throw .wrongArguments(usage: "BALANCE account") }
            operation = .balances(first: try Self.account(command, 1), count: 1)
        } else if command.matches("BALANCES") {
            guard command.count == 3 else { throw .wrongArguments(usage: "BALANCES first count") }
            let count = try Self.number(command, 2, 1...Int64(Self.rangeLimit), "count (1 to 1000)")
            operation = .balances(first: try Self.account(command, 1), count: UInt32(count))
        } else if command.matches("OPEN") {
            guard command.count == 4 else { throw .wrongArguments(usage: "OPEN first count balance") }
            let first = try Self.account(command, 1)
            let count = try Self.number(command, 2, 1...Int64(Self.accountLimit - first), "count (up to 16777216)")
            let balance = try Self.number(command, 3, 0...Self.amountLimit, "balance (0 to 4294967296)")
            operation = .open(first: first, count: UInt32(count), balance: balance)
        } else {
            throw .unknownCommand(command.text(0))
        }
    }

    private static func number(
        _ command: RESPCommand, _ index: Int, _ range: ClosedRange<Int64>, _ what: StaticString
    ) throws(CommandError) -> Int64 {
        guard let number = command.integer(index), range.contains(number) else {
            throw .notAnInteger(argument: what)
        }
        return number
    }

    private static func account(_ command: RESPCommand, _ index: Int) throws(CommandError) -> UInt32 {
        UInt32(try number(command, index, 0...Int64(accountLimit) - 1, "account (0 to 16777215)"))
    }

    public func encode(into writer: inout ByteWriter) {
        switch operation {
        case .transfer(let id, let from, let to, let count, let amount):
            writer.writeArrayHeader(count == 1 ? 5 : 6)
            writer.writeBulk(literal: "TRANSFER")
            writer.writeBulk(decimal: Int(clamping: id))
            writer.writeBulk(decimal: Int(from))
            writer.writeBulk(decimal: Int(to))
            writer.writeBulk(decimal: Int(amount))
            if count != 1 { writer.writeBulk(decimal: Int(count)) }
        case .audit: writer.writeCommand("AUDIT")
        case .balances(let first, let count): writer.writeCommand("BALANCES", Int(first), Int(count))
        case .open(let first, let count, let balance):
            writer.writeCommand("OPEN", Int(first), Int(count), Int(balance))
        }
    }
}

extension ByteWriter {
    /// Appends a command whose arguments are numbers.
    mutating func writeCommand(_ name: StaticString, _ arguments: Int...) {
        writeArrayHeader(1 + arguments.count)
        writeBulk(literal: name)
        for argument in arguments { writeBulk(decimal: argument) }
    }
}
