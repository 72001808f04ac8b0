import Verification

/// Tries refused transfers again after the load.
///
/// Under a fast load, late money can explain almost any lack of funds. No money is on its way once the final balances
/// are read, so a transfer that they cover must find its funds. First the refused transfers are *repeated*, if the
/// balances cover them twice. Then their payers are *drained* of the rest. A refusal of that is only a doubt, because
/// the bank's own earlier attempt may have reserved the money.
struct SecondTries: Sendable {
    /// What a false refusal may depend on.
    private enum Trait: Hashable {
        case payer(UInt32)
        case payee(UInt32)
        case amount(Int64)
    }

    /// These bits of an id mark a second try, and one that drains.
    private static let mark: UInt64 = 1 << 31
    private static let drainMark: UInt64 = 1 << 30
    private static let mostRepeats = 3_000

    /// The last refused transfer with each trait.
    private var refused: [Trait: TransferRecord] = [:]
    /// What each account has been asked to pay in repeats.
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

    /// The repeats, and then the drains.
    ///
    /// - Parameter funds: the least that each account has.
    func waves(within funds: [Int64]) -> [[BankOperation]] {
        let latest = Set(refused.values).sorted {
            ($0.invokedNanoseconds, $0.transaction) > ($1.invokedNanoseconds, $1.transaction)
        }
        var spent = [Int64](repeating: 0, count: funds.count)
        var repeats: [BankOperation] = []
        for refusal in latest where repeats.count < Self.mostRepeats {
            let payer = Int(refusal.from)
            guard funds[payer] >= 2 * (spent[payer] + refusal.cost) else { continue }
            spent[payer] += refusal.cost
            repeats.append(
                .transfer(
                    id: refusal.transaction | Self.mark, from: refusal.from, to: refusal.to, count: refusal.receivers,
                    amount: refusal.amount))
        }
        var drains: [BankOperation] = []
        for refusal in latest.prefix(Self.mostRepeats) where refused[.payer(refusal.from)] == refusal {
            let rest = funds[Int(refusal.from)] &- spent[Int(refusal.from)]
            guard (1...BankOperation.amountLimit).contains(rest) else { continue }
            let id = refusal.transaction | Self.mark | Self.drainMark
            drains.append(.transfer(id: id, from: refusal.from, to: refusal.to, amount: rest))
        }
        return [repeats, drains]
    }

    mutating func record(_ transfer: TransferRecord, isRefused: Bool) {
        if !Self.drains(transfer) { asked[Int(transfer.from), default: 0] += transfer.cost }
        if isRefused { refusedAgain.append(transfer) }
    }

    /// The first repeat that was refused although its payer could afford all its repeats twice.
    func falseRefusal(within funds: [Int64]) -> Counterexample? {
        for refusal in refusedAgain where !Self.drains(refusal) {
            let payer = Int(refusal.from)
            guard payer < funds.count, let asked = asked[payer], funds[payer] >= 2 * asked else { continue }
            let least = funds[payer] - asked + refusal.cost
            return Counterexample(
                summary: "false refusal: \(Self.claim(refusal)), and had at least \(least)",
                events: [refusal.event.asOffender])
        }
        return nil
    }

    /// Describes the first drain that was refused although its payer had the money.
    func doubt(within funds: [Int64]) -> String? {
        let refusal = refusedAgain.first { refusal in
            let payer = Int(refusal.from)
            return Self.drains(refusal) && payer < funds.count
                && funds[payer] >= asked[payer, default: 0] + refusal.cost
        }
        return refusal.map { "\(Self.claim($0)), although it had that much" }
    }

    private static func drains(_ transfer: TransferRecord) -> Bool { transfer.transaction & drainMark != 0 }

    private static func claim(_ refusal: TransferRecord) -> String {
        "account \(refusal.from) was said to lack the funds for \(refusal.cost) after the load"
    }
}

extension TransferRecord {
    /// What the payer pays.
    var cost: Int64 { amount &* Int64(receivers) }
}
