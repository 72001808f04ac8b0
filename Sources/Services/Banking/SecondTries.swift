import Verification

/// Repeats refused transfers after the load.
///
/// Under a fast load, late money can explain almost any lack of funds. No money is on its way once the final balances
/// are read, so a transfer that they cover must find its funds.
struct SecondTries: Sendable {
    /// What a false refusal may depend on.
    private enum Trait: Hashable {
        case payer(UInt32)
        case payee(UInt32)
        case amount(Int64)
    }

    /// This bit of an id marks a second try.
    private static let mark: UInt64 = 1 << 31
    private static let most = 3_000

    /// The last refused transfer with each trait.
    private var refused: [Trait: TransferRecord] = [:]
    /// What each account has been asked to pay in second tries.
    private var asked: [Int: Int64] = [:]
    /// The second tries that were refused.
    private var refusedAgain: [TransferRecord] = []

    static func includes(_ transfer: TransferRecord) -> Bool { transfer.transaction & mark != 0 }

    /// Takes a transfer of the load that found no funds.
    mutating func note(refusal: TransferRecord) {
        guard refusal.amount <= BankSource.largestAmount else { return }
        refused[.payer(refusal.from)] = refusal
        refused[.payee(refusal.to)] = refusal
        refused[.amount(refusal.amount)] = refusal
    }

    /// The latest refused transfers that the payers can afford together.
    ///
    /// - Parameter funds: the least that each account has.
    func operations(within funds: [Int64]) -> [BankOperation] {
        var left = funds
        var operations: [BankOperation] = []
        let latest = Set(refused.values).sorted { $0.invokedNanoseconds > $1.invokedNanoseconds }
        for refusal in latest where operations.count < Self.most {
            let payer = Int(refusal.from)
            guard left[payer] >= Self.claim(of: refusal) else { continue }
            left[payer] -= Self.claim(of: refusal)
            operations.append(
                .transfer(
                    id: refusal.transaction | Self.mark, from: refusal.from, to: refusal.to, count: refusal.receivers,
                    amount: refusal.amount))
        }
        return operations
    }

    mutating func record(_ transfer: TransferRecord, isRefused: Bool) {
        asked[Int(transfer.from), default: 0] += Self.claim(of: transfer)
        if isRefused { refusedAgain.append(transfer) }
    }

    /// The first second try that was refused although its payer could afford all of them.
    func falseRefusal(within funds: [Int64]) -> Counterexample? {
        for refusal in refusedAgain {
            let payer = Int(refusal.from)
            guard payer < funds.count, let asked = asked[payer], funds[payer] >= asked else { continue }
            let cost = refusal.amount * Int64(refusal.receivers)
            let least = funds[payer] - asked + Self.claim(of: refusal)
            return Counterexample(
                summary: "false refusal: account \(payer) was said to lack the funds for \(cost) after the load, "
                    + "and had at least \(least)",
                events: [refusal.event.asOffender])
        }
        return nil
    }

    /// Twice the cost, because the bank's own earlier attempt may have reserved the money.
    private static func claim(of transfer: TransferRecord) -> Int64 { 2 * transfer.amount * Int64(transfer.receivers) }
}
