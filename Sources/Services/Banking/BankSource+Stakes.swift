import ProtocolKit
import Workload

// While a node is down, the load rewrites all its accounts. That would hide what the node has lost or missed.
extension BankSource: WriteStakingSource {
    /// Above those of the load and of its checks.
    private static let stakingUser = 1 << 20
    /// The least even amount; see ``SummedOperation``.
    private static let stakedAmount: Int64 = 2
    /// A transfer in doubt may keep its payee locked, so there are several.
    private static let stakedPayees = 4

    package static var stakesResembleLoad: Bool { false }
    package static var stakesBeforeLoad: Bool { false }

    /// The accounts that the load never uses.
    static func quietAccounts(_ options: WorkloadOptions) -> Range<Int> {
        let end = customers(options)
        return end - (options.quietAccounts?.count ?? 0)..<end
    }

    /// A later transfer from the same account hides the loss of an earlier one. So a quarter of the payers keep the first
    /// stakes, and the others keep a reservoir sample of the rest. Nil if a stake isn't in that sample.
    private static func payer(ofStake number: Int, among payers: Int) -> Int? {
        guard number >= payers else { return number }
        let kept = payers / 4
        var random = SeededGenerator(seed: UInt64(number))
        let drawn = kept + random.below(number + 1 - kept)
        return drawn < payers ? drawn : nil
    }

    /// A transfer between two quiet accounts. The first few are paid in turn, and the last keeps its opening balance.
    package static func stakedWrites(_ number: Int, options: WorkloadOptions, with extras: [ExtraWrite])
        -> [StakedWrite<BankOperation>]
    {
        let quiet = quietAccounts(options)
        let payers = quiet.dropFirst(stakedPayees).dropLast()
        guard options.keyPrefix != nil, options.mix.kinds.contains(BankOperationKind.transfer.name), !payers.isEmpty,
            let place = payer(ofStake: number, among: payers.count)
        else { return [] }
        let from = UInt32(payers.lowerBound + place)
        let to = UInt32(quiet.lowerBound + number % stakedPayees)
        let id = UInt64(Self.number(of: stakingUser, in: options)) << 32 + UInt64(number) + 1
        return [
            StakedWrite(
                write: .transfer(id: id, from: from, to: to, amount: stakedAmount),
                read: .balances(first: from, count: 1), removal: nil, kind: "a transfer", marker: nil, precursor: nil,
                contender: nil)
        ]
    }
}
