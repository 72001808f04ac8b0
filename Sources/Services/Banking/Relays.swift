/// Plans one pass in which accounts ask to spend money that is still on its way to them; see ``Lures``.
///
/// One account of each pair is poor. It gets a lure from the next pair, and asks to pay its partner 1 more than it has.
/// An abort may depend on the amount or on the participant. So lures have the load's amounts, and the partners change
/// roles, which also sends the money back.
struct Relays {
    private static let passesOfRole = 16
    private static let passesOfFirstRole = 3
    /// Partners keep their roles if a change would take more transfers.
    private static let mostPieces: Int64 = 40

    let funds: FinalFunds
    let ledger: LateLedger
    /// The accounts that may take part.
    let accounts: Set<UInt32>
    let largestAmount: Int64
    let quota: RelayQuota

    /// The numbers of these tries follow those of the turns.
    static func firstNumber(accounts: Int) -> UInt32 { UInt32(accounts) + 1 }

    var tries: [SecondTry] {
        let side = poorSide
        let poor = accounts.filter { $0 % 2 == side && accounts.contains($0 ^ 1) }.sorted()
        let shifts = poor.compactMap(shift(from:))
        let free = accounts.subtracting(shifts.flatMap { $0.accounts })
        let ready = poor.filter { free.contains($0) && free.contains(neighbour(of: $0)) && balance(payer(of: $0)) > 0 }
        // Every second one rests, so that no two relays meet.
        let first = ready.count > 1 ? quota.passes % 2 : 0
        return stride(from: first, to: ready.count, by: 2).flatMap { lureAndRelay(by: ready[$0]) } + shifts
    }

    /// The drains leave the odd accounts poor.
    private var poorSide: UInt32 {
        let canChange = accounts.allSatisfy { funds.balances[Int($0)] / largestAmount < Self.mostPieces / 2 }
        guard canChange, funds.balances.count > 3 else { return 1 }
        let changes = (quota.passes + Self.passesOfRole - Self.passesOfFirstRole) / Self.passesOfRole
        return UInt32(1 - changes % 2)
    }

    private func balance(_ account: UInt32) -> Int64 { ledger.balance(of: account, after: funds) }

    private func key(_ purpose: SecondTry.Purpose, _ account: UInt32) -> SecondTry.Key {
        SecondTry.Key(purpose, Self.firstNumber(accounts: funds.balances.count) + account)
    }

    /// The other neighbour, because opposite transfers deadlock a bank that locks the payer first.
    private func neighbour(of account: UInt32) -> UInt32 {
        funds.balances.count > 2 ? 2 * account &- (account ^ 1) : account ^ 1
    }

    /// If the neighbour has run out of money, it changes places with the partner.
    private func payer(of account: UInt32) -> UInt32 {
        let neighbour = neighbour(of: account)
        return balance(neighbour) < min(BankSource.largestAmount, balance(account ^ 1)) ? account ^ 1 : neighbour
    }

    /// Nil if the account is poor enough.
    private func shift(from account: UInt32) -> SecondTry? {
        let money = balance(account)
        guard money > balance(account ^ 1) || money >= largestAmount else { return nil }
        return SecondTry(key: key(.funding, account), from: account, to: account ^ 1, amount: min(money, largestAmount))
    }

    private func lureAndRelay(by account: UInt32) -> [SecondTry] {
        let payer = payer(of: account)
        let payee = payer == account ^ 1 ? neighbour(of: account) : account ^ 1
        let spread = 1 + (61 * Int64(account) + 37 * Int64(quota.passes)) % BankSource.largestAmount
        let amount = min(quota.passes % 7 == 0 ? 1 : spread, balance(payer))
        let lure = SecondTry(key: key(.lure, account), from: payer, to: account, amount: amount)
        var relay = SecondTry(key: key(.relay, account), from: account, to: payee, amount: balance(account) + 1)
        relay.delayNanoseconds = delay(ofRelayBy: account)
        return [lure, relay]
    }

    /// The credit may come at any step of a lure. So relays are spread over its latency, and a quarter more for undoing.
    private func delay(ofRelayBy account: UInt32) -> UInt64 {
        let sixteenths = (7 * UInt64(account / 2) + 3 * UInt64(quota.passes / 2)) % 20
        return quota.meanLatency * sixteenths / 16
    }
}
