import ByteCoding
import ProtocolKit
import Workload

extension BankJudge {
    public static var canPack: Bool { true }

    /// Writes the operation and its result whole.
    public static func pack(
        _ note: BankOperation, _ completion: Completion<BankResult>, options: WorkloadOptions,
        into writer: inout ByteWriter
    ) -> UInt32 {
        switch note {
        case .transfer(let id, let from, let to, let count, let amount):
            writer.write(UInt8(0), id, from, to, count, amount)
        case .audit: writer.write(UInt8(1))
        case .balances(let first, let count): writer.write(UInt8(2), first, count)
        case .open(let first, let count, let balance): writer.write(UInt8(3), first, count, balance)
        }
        completion.pack(into: &writer) { result, writer in
            switch result {
            case .committed: writer.write(UInt8(0))
            case .aborted(let reason): writer.write(UInt8(1), reason.rawValue)
            case .values(let values):
                writer.write(UInt8(2), UInt32(values.count))
                for value in values { writer.write(value) }
            }
        }
        return 0
    }

    public mutating func record(
        client: Int, user: Int, packed: inout ByteReader, sent: UInt64, received: UInt64
    ) throws(WireError) {
        let operation = try Self.operation(&packed)
        let completion = try Completion<BankResult>(packed: &packed, result: Self.result)
        record(client: client, user: user, note: operation, completion: completion, sent: sent, received: received)
    }

    private static func operation(_ reader: inout ByteReader) throws(WireError) -> BankOperation {
        switch try reader.read(UInt8.self) {
        case 0:
            return .transfer(
                id: try reader.read(), from: try reader.read(), to: try reader.read(), count: try reader.read(),
                amount: try reader.read())
        case 1: return .audit
        case 2: return .balances(first: try reader.read(), count: try reader.read())
        case 3: return .open(first: try reader.read(), count: try reader.read(), balance: try reader.read())
        default: throw .invalid(what: "packed operation")
        }
    }

    private static func result(_ reader: inout ByteReader) throws(WireError) -> BankResult {
        switch try reader.read(UInt8.self) {
        case 0: return .committed
        case 1:
            guard let reason = AbortReason(rawValue: try reader.read()) else { throw .invalid(what: "abort reason") }
            return .aborted(reason)
        case 2:
            var values: [Int64] = []
            for _ in 0..<(try reader.read(UInt32.self)) { values.append(try reader.read()) }
            return .values(values)
        default: throw .invalid(what: "packed result")
        }
    }
}
