import ProtocolKit
import Workload

/// Plans one pass in which accounts ask to spend money that is still on its way to them; see ``Lures``.
///
/// One account of each pair is poor. It gets a lure from one neighbour, and asks to pay the other 1 more than it has.
/// An abort may depend on the amount or on an account. So lures have the load's amounts and come from both sides, and
/// the partners change roles.
struct Relays {
    private static let passesOfRole = 16
    private static let passesOfFirstRole = 3
    /// If a change of roles takes more transfers, it waits until the quota has its minimum.
    private static let mostEarlyPieces = 100
    /// An account at an odd distance is rich, and one at a large prime distance is mostly at another participant.
    private static let distances: [UInt32] = [1, 7, 5, 3, 2]

    let funds: FinalFunds
    let ledger: LateLedger
    /// The accounts that may take part, in whole pairs.
    let accounts: Set<UInt32>
    let largestAmount: Int64
    let quota: RelayQuota

    /// The numbers of these tries follow those of the turns.
    static func firstNumber(accounts: Int) -> UInt32 { UInt32(accounts) + 1 }

    var tries: [SecondTry] {
        let side = poorSide
        let poor = accounts.filter { $0 % 2 == side && counterpart(of: $0) != nil }.sorted()
        let shifts = poor.compactMap(shift(from:))
        // Otherwise a role could end before a rich account has become poor.
        guard shifts.allSatisfy({ balance($0.from) <= 3 * largestAmount }) else { return shifts }
        var busy = Set(shifts.flatMap { $0.accounts })
        var tries: [SecondTry] = []
        for account in quota.targets.ordered(poor) {
            let own = lureAndRelay(by: account)
            let used = own.flatMap { $0.accounts }
            guard busy.isDisjoint(with: used) else { continue }
            busy.formUnion(used)
            tries += own
        }
        return tries + shifts
    }

    /// The drains leave the odd accounts poor.
    private var poorSide: UInt32 {
        let sums = accounts.map { funds.balances[Int($0)] &+ funds.balances[Int(partner(of: $0))] }
        let pieces = Int((sums.max() ?? 0) / largestAmount)
        let first = pieces > Self.mostEarlyPieces ? RelayQuota.usualPasses : Self.passesOfFirstRole
        guard quota.passes >= first else { return 1 }
        return UInt32((quota.passes - first) / max(Self.passesOfRole, pieces) % 2)
    }

    private func balance(_ account: UInt32) -> Int64 { ledger.balance(of: account, after: funds) }

    private func key(_ purpose: SecondTry.Purpose, _ account: UInt32) -> SecondTry.Key {
        SecondTry.Key(purpose, Self.firstNumber(accounts: funds.balances.count) + account)
    }

    /// With an odd number of accounts, the last but one has two partners.
    private func partner(of account: UInt32) -> UInt32 {
        account ^ 1 < funds.balances.count ? account ^ 1 : account - 1
    }

    /// The other neighbour, or at an edge an account beyond the partner.
    ///
    /// The partner can't be both payer and payee, because opposite transfers deadlock a bank that locks the payer first.
    private func counterpart(of account: UInt32) -> UInt32? {
        let partner = partner(of: account)
        guard accounts.contains(partner) else { return nil }
        guard funds.balances.count > 2 else { return partner }
        let candidates = Self.distances.flatMap { [account + $0, account &- $0] }
        // The refunds go through the accounts in between.
        return candidates.first { other in
            other != partner && accounts.contains(other)
                && (min(account, other)...max(account, other)).allSatisfy(accounts.contains)
        }
    }

    /// Nil if the account is poor enough.
    private func shift(from account: UInt32) -> SecondTry? {
        let money = balance(account)
        let partner = partner(of: account)
        guard money > balance(partner) || money + 2 > largestAmount else { return nil }
        return SecondTry(key: key(.funding, account), from: account, to: partner, amount: min(money, largestAmount))
    }

    private func lureAndRelay(by account: UInt32) -> [SecondTry] {
        guard var payee = counterpart(of: account) else { return [] }
        var payer = partner(of: account)
        var random = SeededGenerator(seed: UInt64(quota.passes)).split(UInt64(account))
        if random.chance(0.5) { swap(&payer, &payee) }
        if balance(payer) < min(BankSource.largestAmount, balance(payee)) { swap(&payer, &payee) }
        guard balance(payer) > 0 else { return [] }
        let wanted = random.below(7) == 0 ? 1 : 1 + Int64(random.below(Int(BankSource.largestAmount)))
        var lure = SecondTry(key: key(.lure, account), from: payer, to: account, amount: min(wanted, balance(payer)))
        guard var rival = rival(of: lure, payee: payee, &random) else {
            return [lure, relay(by: account, to: payee, beyond: 0, &random)]
        }
        // A conflict may abort the first transfer or the second.
        let gap = quota.meanLatency / 8
        if random.below(3) == 0 { rival.delayNanoseconds = gap } else { lure.delayNanoseconds = gap }
        return [rival, lure, relay(by: account, to: payee, beyond: rival.to == account ? 1 : 0, &random)]
    }

    /// A transfer of 1 that conflicts with the lure. There is none, one by its payer, or one by its payee.
    private func rival(of lure: SecondTry, payee: UInt32, _ random: inout SeededGenerator) -> SecondTry? {
        guard quota.hasAborts, lure.amount > 1 else { return nil }
        let key = key(.relay, UInt32(funds.balances.count) + lure.to)
        switch random.below(3) {
        case 1 where balance(lure.from) > lure.amount:
            return SecondTry(key: key, from: lure.from, to: lure.to, amount: 1)
        case 2 where balance(lure.to) > 0: return SecondTry(key: key, from: lure.to, to: payee, amount: 1)
        default: return nil
        }
    }

    /// The credit may come at any step of a lure. So relays are spread over its latency, and a quarter more for undoing.
    private func relay(
        by account: UInt32, to payee: UInt32, beyond income: Int64, _ random: inout SeededGenerator
    ) -> SecondTry {
        var relay = SecondTry(
            key: key(.relay, account), from: account, to: payee, amount: balance(account) + income + 1)
        let latency = quota.passes / 4 % 2 == 1 ? quota.latencyOfSlowAborts : quota.meanLatency
        relay.delayNanoseconds = latency * random.below(20) / 16
        return relay
    }
}
