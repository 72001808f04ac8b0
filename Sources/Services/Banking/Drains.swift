import Verification

/// Has the accounts of the load pay all that they have, which shows money that stayed reserved.
///
/// A drain asks for a balance that has just been read, and nobody pays the account meanwhile: new money would hide a
/// small reservation. Only a later balance of zero clears the account, whatever the bank has answered.
struct Drains: Sendable {
    /// How likely an account is to hold a reservation, by its part in the load.
    private enum Role: Comparable, CaseIterable { case unused, payee, payer, refusedPayer, abortedPayer }

    private struct Account {
        var role = Role.unused
        /// The other side of the transfer that gave it the role.
        var partner: UInt32 = 0
    }

    private static let mostAccounts = 3_000

    private var accounts: [Account]
    /// The balances that were read after the final ones.
    private var newBalances: [UInt32: Int64] = [:]
    /// Whether any of an account's drains may have committed.
    private var mayHavePaid: [UInt32: Bool] = [:]
    private var cleared: Set<UInt32> = []

    init(accounts count: Int) { accounts = Array(repeating: Account(), count: count) }

    /// Takes a transfer of the load.
    mutating func note(_ transfer: TransferRecord, abortedFor reason: AbortReason?) {
        let unpaid: Role = reason == .insufficientFunds ? .refusedPayer : .abortedPayer
        raise(transfer.from, to: transfer.outcome == .committed ? .payer : unpaid, partner: transfer.to)
        raise(transfer.to, to: .payee, partner: transfer.from)
    }

    private mutating func raise(_ account: UInt32, to role: Role, partner: UInt32) {
        guard role >= accounts[Int(account)].role else { return }
        accounts[Int(account)] = Account(role: role, partner: partner)
    }

    mutating func record(drain: TransferRecord) {
        mayHavePaid[drain.from] = mayHavePaid[drain.from] == true || drain.outcome != .aborted
    }

    mutating func record(balance: Int64, of account: UInt32) {
        newBalances[account] = balance
        if balance == 0, mayHavePaid[account] == true { cleared.insert(account) }
    }

    /// The drains of the accounts that aren't cleared.
    ///
    /// Even accounts come first. Their partners are odd, so two waves are enough.
    func open(after final: [Int64]) -> [SecondTry] {
        let chosen = chosenAccounts.filter { !cleared.contains($0) }
        return chosen.sorted { ($0 % 2, $0) < ($1 % 2, $1) }.compactMap { account in
            let balance = newBalances[account] ?? final[Int(account)]
            guard balance > 0 || mayHavePaid[account] != nil else { return nil }
            return SecondTry(draining: account, of: balance, into: accounts[Int(account)].partner)
        }
    }

    private var chosenAccounts: [UInt32] {
        var chosen: [UInt32] = []
        for role in Role.allCases.reversed() where role != .unused {
            for number in accounts.indices where accounts[number].role == role && chosen.count < Self.mostAccounts {
                chosen.append(UInt32(number))
            }
        }
        return chosen
    }
}
