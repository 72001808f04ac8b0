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

    /// The accounts that the load never uses.
    static func quietAccounts(_ options: WorkloadOptions) -> Range<Int> {
        let end = customers(options)
        return end - (options.quietAccounts?.count ?? 0)..<end
    }

    /// A later transfer hides the loss of an earlier one. So the pairs keep a reservoir sample of all stakes, and the
    /// first pair takes the rest.
    private static func pair(ofStake number: Int, among pairs: Int) -> Int {
        guard number >= pairs else { return number }
        var random = SeededGenerator(seed: UInt64(number))
        let drawn = random.below(number + 1)
        return drawn < pairs ? drawn : 0
    }

    /// A transfer between two quiet accounts. The last pair keeps its opening balances.
    package static func stakedWrites(_ number: Int, options: WorkloadOptions, with extras: [ExtraWrite])
        -> [StakedWrite<BankOperation>]
    {
        let quiet = quietAccounts(options)
        let pairs = quiet.count / 2 - 1
        guard options.keyPrefix != nil, options.mix.kinds.contains(BankOperationKind.transfer.name), pairs > 0 else {
            return []
        }
        let first = UInt32(quiet.lowerBound + 2 * pair(ofStake: number, among: pairs))
        let paysBack = UInt32(number < pairs ? 0 : number % 2)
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
