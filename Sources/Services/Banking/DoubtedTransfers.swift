import Verification

/// A sample of the transfers of the load that weren't seen to commit, from which ``SecondTries`` are made.
struct DoubtedTransfers: Sendable {
    /// What a false refusal or a lasting abort may depend on.
    private enum Trait: Hashable {
        case payer(UInt32)
        case payee(UInt32)
        case amount(Int64)
    }

    /// Each trait keeps transfers of several payers, because some will be too poor for a second try.
    private struct Slot: Hashable {
        let trait: Trait
        let payerGroup: UInt32

        init(_ trait: Trait, of transfer: TransferRecord) {
            self.trait = trait
            payerGroup = transfer.from % 7
        }
    }

    private static let mostTries = 3_000

    private var refused: [Slot: TransferRecord] = [:]
    private var aborted: [Slot: TransferRecord] = [:]

    /// Takes a transfer that found no funds.
    mutating func note(refusal: TransferRecord) { Self.add(refusal, to: &refused) }

    /// Takes a transfer that was aborted or failed for a reason that should pass, such as a conflict.
    mutating func note(abort: TransferRecord) { Self.add(abort, to: &aborted) }

    private static func add(_ transfer: TransferRecord, to sample: inout [Slot: TransferRecord]) {
        guard transfer.amount <= BankSource.largestAmount else { return }
        sample[Slot(.payer(transfer.from), of: transfer)] = transfer
        sample[Slot(.payee(transfer.to), of: transfer)] = transfer
        sample[Slot(.amount(transfer.amount), of: transfer)] = transfer
    }

    /// Transfers with as many of the traits as possible. Each payer can afford all of its own twice.
    ///
    /// - Parameter funds: the least that each account has.
    func repeats(within funds: [Int64]) -> [TransferRecord] {
        var left = funds
        var covered: Set<Trait> = []
        var chosen: [TransferRecord] = []
        for transfer in Self.latestFirst(refused) + Self.latestFirst(aborted) where chosen.count < Self.mostTries {
            let traits: [Trait] = [.payer(transfer.from), .payee(transfer.to), .amount(transfer.amount)]
            guard !covered.isSuperset(of: traits), left[Int(transfer.from)] >= 2 * transfer.cost else { continue }
            left[Int(transfer.from)] -= 2 * transfer.cost
            covered.formUnion(traits)
            chosen.append(transfer)
        }
        return chosen
    }

    private static func latestFirst(_ sample: [Slot: TransferRecord]) -> [TransferRecord] {
        Set(sample.values).sorted { ($0.invokedNanoseconds, $0.transaction) > ($1.invokedNanoseconds, $1.transaction) }
    }
}

extension TransferRecord {
    /// What the payer pays.
    var cost: Int64 { amount &* Int64(receivers) }
}
