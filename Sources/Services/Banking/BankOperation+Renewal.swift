import ProtocolKit

extension BankOperation: RenewableOperation {
    private static let mostRenewedAccounts = 1_000
    /// The least even amount; see ``SummedOperation``.
    private static let renewedAmount: Int64 = 2

    package static func writesToFirstKeys(options: WorkloadOptions) -> [BankOperation] {
        guard options.mix.kinds.contains(BankOperationKind.transfer.name) else { return [] }
        let count = UInt32(min(BankSource.customers(options), mostRenewedAccounts))
        return stride(from: 0, to: count, by: 2).map { from in
            .transfer(id: 0, from: from, to: from + 1 < count ? from + 1 : from - 1, amount: renewedAmount)
        }
    }

    package static func showsService(_ declined: any Sendable) -> Bool {
        declined as? BankResult == .aborted(.insufficientFunds)
    }

    /// None: a balance keeps the trace of each transfer.
    package var readsBeforeRenewal: [BankOperation] { [] }

    package func renewal(serial: Int, users: Int, options: WorkloadOptions) -> BankOperation? {
        guard writes, case .transfer(_, let from, let to, let count, _) = self else { return nil }
        let id = UInt64(BankSource.number(of: users, in: options)) << 32 + UInt64(serial)
        return .transfer(id: id, from: from, to: to, count: count, amount: Self.renewedAmount)
    }
}
