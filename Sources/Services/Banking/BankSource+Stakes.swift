import ProtocolKit
import Workload

// While a node is down, the load rewrites all its accounts. That would hide what the node has lost or missed.
extension BankSource: WriteStakingSource {
    /// Above those of the load and of its checks.
    private static let stakingUser = 1 << 20
    /// The least even amount; see ``SummedOperation``.
    private static let stakedAmount: Int64 = 2

    package static var stakesResembleLoad: Bool { false }
    package static var stakesBeforeLoad: Bool { false }

    /// The accounts that a load with all its operations in a hot spot never uses. Its last one pays its neighbour.
    static func quietAccounts(_ options: WorkloadOptions) -> Range<Int> {
        guard case .hotspot(let fraction, share: 1) = options.keys else { return 0..<0 }
        let end = customers(options)
        return min(end, Int((fraction * Double(end)).rounded(.up)) + 1)..<end
    }

    /// A transfer between two quiet accounts. One pair keeps its opening balances, and the others take turns.
    package static func stakedWrites(_ number: Int, options: WorkloadOptions, with extras: [ExtraWrite])
        -> [StakedWrite<BankOperation>]
    {
        let quiet = quietAccounts(options)
        let pairs = quiet.count / 2 - 1
        guard options.keyPrefix != nil, options.mix.kinds.contains(BankOperationKind.transfer.name), pairs > 0 else {
            return []
        }
        let first = UInt32(quiet.lowerBound + 2 * (number % pairs))
        let paysBack = UInt32(number / pairs % 2)
        let id = UInt64(Self.number(of: stakingUser, in: options)) << 32 + UInt64(number) + 1
        let transfer = BankOperation.transfer(
            id: id, from: first + paysBack, to: first + 1 - paysBack, amount: stakedAmount)
        return [
            StakedWrite(
                write: transfer, read: .balances(first: first, count: 2), removal: nil, kind: "a transfer",
                marker: nil, precursor: nil, contender: nil)
        ]
    }
}
