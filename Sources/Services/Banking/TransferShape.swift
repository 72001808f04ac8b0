import ProtocolKit

/// A kind of transfer that a bank may carry out on a path of its own.
struct TransferShape: Sendable {
    /// From the payer to the first payee.
    let distance: UInt32
    let receivers: UInt16

    /// Those that a load has besides plain transfers.
    static func special(in options: WorkloadOptions) -> [TransferShape] {
        var shapes: [TransferShape] = []
        if let distance = BankSource.localDistance(options) { shapes.append(Self(distance: distance, receivers: 1)) }
        if options.mix.kinds.contains(BankOperationKind.payout.name) {
            shapes.append(Self(distance: 1, receivers: UInt16(BankSource.payees)))
        }
        return shapes
    }

    /// A race whose payments cost at least `amount` each.
    func race(inTurn turn: UInt32, from: UInt32, for amount: Int64) -> SecondTry {
        let share = (amount - 1) / Int64(receivers) + 1
        return SecondTry(key: .init(.race, turn), from: from, to: from + distance, receivers: receivers, amount: share)
    }
}
