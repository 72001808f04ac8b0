import ProtocolKit
import Verification

/// Has a bank show after the load that no account and no money is stuck.
///
/// Under a fast load, late money can explain almost any lack of funds, and a conflict any abort. Nothing is on its way
/// once the final balances are read, so a transfer that they cover must go through. Transfers that didn't commit are
/// *repeated*, if the balances cover them twice. Then come the ``Drains``. Their refusal is only a doubt, because the
/// bank's own earlier attempt may have reserved the money.
///
/// The tries go out in waves, while any of them succeed. Between two waves of transfers, one reads the balances, which
/// a bank answers when it has undone the aborted attempts.
struct SecondTries: Sendable {
    private struct Attempt {
        let transfer: TransferRecord
        let reason: AbortReason?
        let key: SecondTry.Key

        var wave: Int { SecondTry.wave(of: transfer) }
        var mayHaveTimedOut: Bool {
            reason == nil && transfer.outcome != .committed
                && transfer.returnedNanoseconds > transfer.invokedNanoseconds + 250_000_000
        }

        var event: Counterexample.Event {
            var event = transfer.event(abortedFor: reason)
            event.label += " (after the load)"
            return event
        }
    }

    /// The refunds may take as many again.
    static let mostWaves = 2_000

    private var doubted = DoubtedTransfers()
    private var drains: Drains
    private(set) var ledger = LateLedger()
    /// By payer.
    private var attempts: [UInt32: [Attempt]] = [:]
    private(set) var patience = Patience()
    var lures: Lures
    /// Why no try was sent, or why the tries show too little.
    var obstacle: String?
    private var refunds = Refunds()
    private var ledgerBeforeRefunds: LateLedger?
    /// Whether the refunds began while the tries still got further.
    private var refundsBeganEarly = false
    private let salt: UInt32

    init(accounts: Int, salt: UInt32) {
        drains = Drains(accounts: accounts)
        lures = Lures(accounts: accounts)
        self.salt = salt
    }

    mutating func adopt(_ scope: ScopeOfTries, shapes: [TransferShape]) {
        drains.shapes = shapes
        patience.isShared = scope.isShared
        lures.quota.isHurried = scope.isHurried
        lures.quota.hasFaults = scope.hasFaults
        drains.chosen.adopt(scope)
    }

    /// Takes a transfer of the load.
    mutating func note(_ transfer: TransferRecord, abortedFor reason: AbortReason?) {
        drains.note(transfer, abortedFor: reason)
        lures.quota.note(transfer, abortedFor: reason)
        guard !drains.chosen.isSample, transfer.outcome != .committed, reason != .noSuchAccount else { return }
        if reason == .insufficientFunds { doubted.note(refusal: transfer) } else { doubted.note(abort: transfer) }
    }

    /// The accounts that have paid or tried to.
    var payers: Int { attempts.count }

    private var isRefunding: Bool { ledgerBeforeRefunds != nil }

    var haveBegun: Bool { !attempts.isEmpty }

    /// - Parameter reason: nil unless the bank has answered with an abort.
    mutating func record(_ transfer: TransferRecord, abortedFor reason: AbortReason?) {
        let attempt = Attempt(transfer: transfer, reason: reason, key: SecondTry.Key(transfer, salt: salt))
        attempts[transfer.from, default: []].append(attempt)
        patience.note(time: transfer.invokedNanoseconds, isTrouble: reason != .insufficientFunds)
        ledger.record(transfer)
        refunds.record(transfer, for: attempt.key.purpose)
        lures.record(transfer, abortedFor: reason, at: attempt.key)
        switch attempt.key.purpose {
        case .repetition, .funding, .lure, .relay: break
        case .race:
            let isProgress = drains.record(race: transfer, abortedFor: reason, inTurn: attempt.key.number)
            if isProgress { patience.noteProgress(inWave: attempt.wave) }
        case .refund:
            if !isRefunding {
                refundsBeganEarly = !patience.isStalled(inWave: attempt.wave)
                patience.noteProgress(inWave: attempt.wave - 1)
                ledgerBeforeRefunds = ledger
            }
            drains.record(refund: transfer)
        case .overdraft:
            drains.recordOverdraft(inTurn: attempt.key.number, isRefused: reason == .insufficientFunds)
        case .drain: drains.record(drain: transfer, inTurn: attempt.key.number)
        }
        let mayBeRefusal = reason == .insufficientFunds || !drains.namesLackOfFunds
        if attempt.mayHaveTimedOut {
            patience.noteSlowWave(attempt.wave)
        } else if transfer.outcome == .committed || (attempt.key.purpose == .overdraft && mayBeRefusal) {
            patience.noteProgress(inWave: attempt.wave)
        } else if reason != .insufficientFunds, patience.suspectsLimit(inWave: attempt.wave) {
            drains.payInPieces()
        }
    }

    mutating func record(balances: ArraySlice<Int64>, from first: UInt32) {
        patience.noteRead(from: first, hasFailed: false)
        for (account, balance) in zip(first..., balances) { ledger.record(balance: balance, of: account) }
        if ledger.unread.isEmpty { drains.confirm(by: ledger) }
    }

    mutating func recordFailedRead(from first: UInt32, at time: UInt64) {
        patience.note(time: time, isTrouble: true)
        patience.noteRead(from: first, hasFailed: true)
    }

    private var allAttempts: [Attempt] { attempts.sorted { $0.key < $1.key }.flatMap { $0.value } }

    var events: [Counterexample.Event] { allAttempts.map { $0.event } }

    // MARK: Sending

    func operations(inWave wave: Int, after funds: FinalFunds, isEnding: Bool) -> WaveOfTries {
        guard wave < 2 * Self.mostWaves, !patience.givesUpReads else { return WaveOfTries() }
        if patience.hasFailedReads, wave % 2 == 0, !lures.repayments.isEmpty {
            let repayments = lures.repayments.flatMap { $0.operations(inWave: UInt16(wave), salt: salt) }
            return WaveOfTries(repayments)
        }
        guard ledger.unread.isEmpty else { return WaveOfTries(reads(among: UInt32(funds.balances.count))) }
        let tries = tries(inWave: wave, after: funds, isEnding: isEnding || wave >= Self.mostWaves)
        let operations = tries.flatMap { $0.operations(inWave: UInt16(wave), salt: salt) }
        var all = WaveOfTries(
            operations, hasRaces: tries.contains { [.race, .lure, .funding].contains($0.key.purpose) })
        var place = 0
        for one in tries {
            if one.delayNanoseconds > 0 { all.delays[place] = one.delayNanoseconds }
            if one.key.purpose == .race { all.races.append(place..<place + Int(one.copies)) }
            place += Int(one.copies)
        }
        return all
    }

    private func tries(inWave wave: Int, after funds: FinalFunds, isEnding: Bool) -> [SecondTry] {
        guard funds.balances.allSatisfy({ $0 >= 0 }) else { return [] }
        let isStalled = patience.isStalled(inWave: wave)
        if isRefunding { return isStalled && !patience.awaitsRecovery ? [] : nextRefunds(after: funds) }
        let isViolated = falseRefusal(after: funds) != nil || wrongBalance(after: funds) != nil || ledger.hasOverdraft
        guard !isStalled, !isViolated, !isEnding, lures.taken.isEmpty else { return nextRefunds(after: funds) }
        let balance = { ledger.balance(of: $0, after: funds) }
        let open = lures.added(to: nextTries(after: funds), balance: balance)
        guard open.isEmpty else { return open }
        guard drains.tooRichAccount(after: funds, balance: balance) == nil else { return nextRefunds(after: funds) }
        let relays = dueRelays(after: funds)
        return relays.isEmpty ? nextRefunds(after: funds) : relays
    }

    private func dueRelays(after funds: FinalFunds) -> [SecondTry] {
        guard lures.areWanted, lures.quota.wantsMore else { return [] }
        let accounts = drains.chosen.relayed(with: lures.quota.targets.suspects, after: funds)
        let relays = Relays(
            funds: funds, ledger: ledgerBeforeRefunds ?? ledger, accounts: accounts,
            largestAmount: drains.piece.largest,
            quota: lures.quota)
        return relays.tries
    }

    private func reads(among accounts: UInt32) -> [BankOperation] {
        let length = BankOperation.rangeLimit
        let starts = Set(ledger.unread.map { $0 / length * length })
        return starts.sorted().map { .balances(first: $0, count: min(length, accounts - $0)) }
    }

    /// A drain waits for the earlier tries on its accounts, because new money would hide a small reservation.
    private func nextTries(after funds: FinalFunds) -> [SecondTry] {
        var tries = openRepeats(after: funds)
        var busy = Set(tries.flatMap { $0.accounts })
        for drain in drains.open(after: funds, balance: { ledger.balance(of: $0, after: funds) }) {
            if busy.isDisjoint(with: drain.accounts) { tries.append(drain) }
            busy.formUnion(drain.accounts)
        }
        return Self.withoutClashes(tries)
    }

    /// The other payee of a race must not pay meanwhile: a saga may credit it first, and take that back.
    /// Opposite transfers could deadlock.
    private static func withoutClashes(_ tries: [SecondTry]) -> [SecondTry] {
        var payers: Set<UInt32> = []
        var payees: Set<UInt32> = []
        var routes: Set<[UInt32]> = []
        return tries.filter {
            guard !routes.contains([$0.to, $0.from]) else { return false }
            guard !payees.contains($0.from), $0.otherPayee.map(payers.contains) != true else { return false }
            routes.insert([$0.from, $0.to])
            payers.insert($0.from)
            if let payee = $0.otherPayee { payees.insert(payee) }
            return true
        }
    }

    /// An account with a wrong balance gets none, because that could hide the error or lose more.
    private func nextRefunds(after funds: FinalFunds) -> [SecondTry] {
        var busy = Set(ledger.mismatches(since: funds).map { $0.account })
        return refunds.open(by: ledger, since: funds, largest: drains.piece.largest).filter {
            guard busy.isDisjoint(with: $0.accounts) else { return false }
            busy.formUnion($0.accounts)
            return true
        }
    }

    private func openRepeats(after funds: FinalFunds) -> [SecondTry] {
        let transfers = doubted.repeats(within: funds.balances.indices.map(funds.least))
        let repeats = zip(UInt32(0)..., transfers).map {
            SecondTry(key: .init(.repetition, $0), from: $1.from, to: $1.to, receivers: $1.receivers, amount: $1.amount)
        }
        // Attempts without an answer may have spent the money.
        let covered = repeats.filter { $0.cost <= ledger.balances[$0.from, default: .max] }
        return covered.filter { attempts(at: $0).last?.transfer.outcome != .committed }
    }

    private func attempts(at secondTry: SecondTry) -> [Attempt] {
        attempts[secondTry.from, default: []].filter { $0.key == secondTry.key }
    }

    // MARK: Judging

    /// An account that was said not to exist, or a refusal although the payer could afford all its attempts twice.
    func falseRefusal(after funds: FinalFunds) -> Counterexample? {
        for attempt in allAttempts {
            let transfer = attempt.transfer
            if attempt.reason == .noSuchAccount { return transfer.lostAccount }
            guard attempt.reason == .insufficientFunds, attempt.key.purpose == .repetition else { continue }
            let earlier = attempts[transfer.from, default: []].filter { $0.wave <= attempt.wave }
            let asked = earlier.reduce(0) { $0 + $1.transfer.cost }
            let least = funds.least(of: Int(transfer.from))
            guard least >= 2 * asked else { continue }
            return transfer.falseRefusal(
                "account \(transfer.from) was said to lack the funds for \(transfer.cost) after the load, "
                    + "and by its final balance had at least \(least - asked + transfer.cost)")
        }
        return nil
    }

    /// A balance that the tries don't explain.
    func wrongBalance(after funds: FinalFunds) -> Counterexample? {
        guard let (account, found, expected) = ledger.mismatches(since: funds).first else { return nil }
        let own = allAttempts.filter { [$0.transfer.from, $0.transfer.to].contains(account) }
        return Counterexample(
            summary: "wrong balance: account \(account) ended the load with \(funds.balances[Int(account)]); "
                + "after further transfers it should have \(expected), but has \(found)",
            events: own.sorted { $0.wave < $1.wave }.suffix(12).map { $0.event })
    }

    /// The last attempts that overdrew an account.
    var overdraft: Counterexample? {
        guard let (account, balance) = ledger.overdrafts.min(by: { $0.key < $1.key }) else { return nil }
        let own = attempts[account, default: []].filter { $0.key.purpose != .refund }
        let last = own.filter { $0.wave == own.last?.wave }
        let paid = last.count { $0.key.purpose != .relay && $0.transfer.outcome == .committed }
        let cause = paid > 1 ? "by \(paid) payments at the same time" : "after the load"
        let lure = allAttempts.filter {
            $0.key.purpose == .lure && $0.transfer.to == account && $0.wave == last.last?.wave
        }
        return Counterexample(
            summary: "overdraft: account \(account) fell to \(balance) \(cause)",
            events: (lure + last).map { $0.transfer.outcome == .committed ? $0.event.asOffender : $0.event })
    }

    /// Says which money is still to be paid back; nil if none is.
    func debts(after funds: FinalFunds) -> String? {
        let open = refunds.open(by: ledger, since: funds, largest: .max)
        guard !open.isEmpty || !ledger.unread.isEmpty else { return nil }
        guard ledger.unread.isEmpty else { return "some accounts' money may still be with their neighbours" }
        let named = open.prefix(3).map { "account \($0.from) owes \($0.amount) to account \($0.to)" }
        let more = open.count > named.count ? ["and \(open.count - named.count) more"] : []
        return "not all money was paid back: " + (named + more).joined(separator: ", ")
    }

    /// What a user needs to pay the money back by hand.
    func balancesToRestore(after funds: FinalFunds) -> String { funds.listing(accountsToRestore(after: funds)) }

    /// These have both sides of each transfer, so restoring them keeps the total.
    private func accountsToRestore(after funds: FinalFunds) -> Set<UInt32> {
        let changed = ledger.balances.filter { $0.value != funds.balances[Int($0.key)] }.keys
        let indebted = refunds.open(by: ledger, since: funds, largest: .max).flatMap { $0.accounts }
        return ledger.unread.union(changed).union(indebted).union(ledger.unanswered)
    }

    /// Lists each account that a try may touch, because some tries are still under way.
    func noticeOfRefunds(after funds: FinalFunds, busy: Set<UInt32>) -> String {
        let near = drains.chosen.turns(after: funds).flatMap { [$0 &- 1, $0, $0 + 1] }
        let all = accountsToRestore(after: funds).union(busy).union(near)
        let listing = funds.listing(all.filter { $0 < funds.balances.count })
        return "\(listing)\npaying back the money that the check has moved; if you quit now, restore the balances above"
    }

    var warningOfUnanswered: String? {
        let open = allAttempts.map { $0.transfer }.filter { $0.outcome == .indeterminate }
        guard !open.isEmpty else { return nil }
        let largest = open.sorted { $0.amount > $1.amount }.prefix(3)
        let named = largest.map { "\($0.amount) from account \($0.from) to account \($0.to)" }
        let more = open.count > named.count ? ["and \(open.count - named.count) more"] : []
        return "transfers after the load got no answer, and may still move money: "
            + (named + more).joined(separator: ", ")
    }

    /// Describes what the bank has failed to show; nil if all tries have succeeded.
    func doubt(after funds: FinalFunds) -> String? {
        if let obstacle, !haveBegun { return obstacle }
        // A violation of another property has ended the tries.
        guard !ledger.hasOverdraft, wrongBalance(after: funds) == nil else { return nil }
        guard funds.balances.allSatisfy({ $0 >= 0 }) else { return nil }
        if let payment = lures.taken.first {
            return "after the load, account \(payment.from) spent the money of a transfer that didn't commit"
        }
        if drains.chosen.isSample, drains.chosen.fullTurns(after: funds).isEmpty {
            return
                "the funds weren't tested, because accounts with over \(DrainedAccounts.richestOfSample) are spared; "
                + "a larger --key-count opens new ones"
        }
        if let account = drains.tooRichAccount(after: funds, balance: { ledger.balance(of: $0, after: funds) }) {
            return "account \(account) and its neighbour have \(drains.piece.reach) or more, "
                + "too much to check with transfers of at most \(drains.piece.largest)"
        }
        guard !patience.hasFailedReads else { return "after the load, further transfers left the balances unreadable" }
        if let change = ledger.changeOfTotal(since: funds) {
            return "after the load, further transfers changed the sum of the balances by \(change)"
        }
        let open = (nextTries(after: funds) + nextRefunds(after: funds)).map { attempts(at: $0) }
        if open.isEmpty, ledger.unread.isEmpty { return passingRefusal ?? lackOfRelays(after: funds) ?? obstacle }
        guard let own = open.max(by: { $0.count < $1.count }), let last = own.last, own.count > 1,
            last.transfer.outcome != .committed, last.key.purpose == .refund || !refundsBeganEarly
        else {
            return "the trial ended before each account had paid and received money after the load"
        }
        let transfer = last.transfer
        if last.key.purpose == .race {
            return "after the load, payments at the same time from account \(transfer.from) didn't show that money "
                + "is spent only once: the last of \(own.count) attempts \(Self.fate(of: last))"
        }
        let payment = "a transfer of \(transfer.amount) from account \(transfer.from) to account \(transfer.to)"
        let lack =
            last.key.purpose == .overdraft
            ? "was neither done nor refused for a lack of funds"
            : "didn't go through, although the balance covered it"
        return "after the load, \(payment) \(lack): the last of \(own.count) attempts \(Self.fate(of: last))"
    }

    func doubtOfRelays(under promise: TransactionPromise) -> String? {
        lures.quota.doubt(under: promise, namesLackOfFunds: drains.namesLackOfFunds)
    }

    private func lackOfRelays(after funds: FinalFunds) -> String? {
        guard !lures.quota.hasMinimum, !dueRelays(after: funds).isEmpty else { return nil }
        return "the check after the load ended before it had tried to spend the money of transfers that abort"
    }

    /// A covered payment that was refused, although the next attempt at it found the same balance.
    private var passingRefusal: String? {
        let all = allAttempts.filter { [.drain, .funding, .refund].contains($0.key.purpose) }
        for (attempt, next) in zip(all, all.dropFirst()) where attempt.reason == .insufficientFunds {
            let transfer = attempt.transfer
            guard next.key == attempt.key, next.transfer.amount == transfer.amount else { continue }
            return "after the load, account \(transfer.from) was said to lack the funds for \(transfer.amount), "
                + "although it had that much before and afterwards"
        }
        return nil
    }

    private static func fate(of attempt: Attempt) -> String {
        switch (attempt.transfer.outcome, attempt.reason) {
        case (.indeterminate, _): "got no definite answer"
        case (_, nil): "failed"
        case (_, .insufficientFunds): "was refused for a lack of funds"
        default: "was aborted"
        }
    }
}
