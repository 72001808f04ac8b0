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
        guard money > balance(account ^ 1) || money + 2 > largestAmount else { return nil }
        return SecondTry(key: key(.funding, account), from: account, to: account ^ 1, amount: min(money, largestAmount))
    }

    private func lureAndRelay(by account: UInt32) -> [SecondTry] {
        let payer = payer(of: account)
        let payee = payer == account ^ 1 ? neighbour(of: account) : account ^ 1
        let spread = 1 + (61 * Int64(account) + 37 * Int64(quota.passes)) % BankSource.largestAmount
        let amount = min(quota.passes % 7 == 0 ? 1 : spread, balance(payer))
        var lure = SecondTry(key: key(.lure, account), from: payer, to: account, amount: amount)
        guard var rival = rival(of: lure, payee: payee) else {
            return [lure, relay(by: account, to: payee, beyond: 0)]
        }
        // A conflict may abort the first transfer or the second.
        let gap = quota.meanLatency / 8
        if quota.passes / 6 % 3 == 2 { rival.delayNanoseconds = gap } else { lure.delayNanoseconds = gap }
        return [rival, lure, relay(by: account, to: payee, beyond: rival.to == account ? 1 : 0)]
    }

    /// A transfer of 1 that conflicts with the lure. In turn there is none, one by its payer, and one by its payee.
    private func rival(of lure: SecondTry, payee: UInt32) -> SecondTry? {
        guard quota.hasAborts, lure.amount > 1 else { return nil }
        let key = key(.relay, UInt32(funds.balances.count) + lure.to)
        switch (Int(lure.to / 4) + quota.passes / 2) % 3 {
        case 1 where balance(lure.from) > lure.amount:
            return SecondTry(key: key, from: lure.from, to: lure.to, amount: 1)
        case 2 where balance(lure.to) > 0: return SecondTry(key: key, from: lure.to, to: payee, amount: 1)
        default: return nil
        }
    }

    /// The credit may come at any step of a lure. So relays are spread over its latency, and a quarter more for undoing.
    private func relay(by account: UInt32, to payee: UInt32, beyond income: Int64) -> SecondTry {
        var relay = SecondTry(
            key: key(.relay, account), from: account, to: payee, amount: balance(account) + income + 1)
        let sixteenths = (7 * UInt64(account / 2) + 3 * UInt64(quota.passes / 2)) % 20
        let latency = quota.passes / 4 % 2 == 1 ? quota.latencyOfSlowAborts : quota.meanLatency
        relay.delayNanoseconds = latency * sixteenths / 16
        return relay
    }
}
