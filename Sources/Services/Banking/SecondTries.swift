import Verification

/// Has a bank show after the load that no account and no money is stuck.
///
/// Under a fast load, late money can explain almost any lack of funds, and a conflict any abort. Nothing is on its way
/// once the final balances are read, so a transfer that they cover must go through. Transfers that didn't commit are
/// *repeated*, if the balances cover them twice. Then come the ``Drains``. Their refusal is only a doubt, because the
/// bank's own earlier attempt may have reserved the money.
///
/// The tries go out in waves, until each has succeeded. Between two waves of transfers, one reads the balances, which a
/// bank answers when it has undone the aborted attempts.
struct SecondTries: Sendable {
    /// The accounts after the load.
    struct Funds {
        let final: [Int64]
        /// What is left if each transfer without an answer is still done or undone against the account.
        let least: [Int64]
    }

    private struct Attempt {
        let transfer: TransferRecord
        let reason: AbortReason?

        var wave: Int { SecondTry.wave(of: transfer) }
        var key: UInt64 { SecondTry.key(of: transfer) }
        var mayHaveTimedOut: Bool {
            reason == nil && transfer.outcome != .committed
                && transfer.returnedNanoseconds > transfer.invokedNanoseconds + 250_000_000
        }
    }

    /// A wave with an unanswered operation may have taken a whole timeout.
    private static let mostSlowWaves = 5

    var doubted = DoubtedTransfers()
    var drains: Drains
    /// By payer.
    private var attempts: [UInt32: [Attempt]] = [:]
    /// The accounts that an attempt has touched since they were read.
    private var unread: Set<UInt32> = []
    /// The waves with an unanswered attempt since the last commit.
    private var slowWaves: Set<Int> = []
    /// How often in a row the balances from this account on weren't answered.
    private var failedReads: [UInt32: Int] = [:]

    init(accounts: Int) { drains = Drains(accounts: accounts) }

    var haveBegun: Bool { !attempts.isEmpty }

    /// - Parameter reason: nil unless the bank has answered with an abort.
    mutating func record(_ transfer: TransferRecord, abortedFor reason: AbortReason?) {
        let attempt = Attempt(transfer: transfer, reason: reason)
        attempts[transfer.from, default: []].append(attempt)
        transfer.forEachChange { account, _ in unread.insert(UInt32(account)) }
        if SecondTry.isDrain(transfer) { drains.record(drain: transfer) }
        if transfer.outcome == .committed { slowWaves = [] }
        if attempt.mayHaveTimedOut { slowWaves.insert(attempt.wave) }
    }

    mutating func record(balances: [Int64], from first: UInt32) {
        failedReads[first] = nil
        for (account, balance) in zip(first..., balances) where unread.contains(account) {
            unread.remove(account)
            drains.record(balance: balance, of: account)
        }
    }

    mutating func recordFailedRead(from first: UInt32) { failedReads[first, default: 0] += 1 }

    private var allAttempts: [Attempt] { attempts.sorted { $0.key < $1.key }.flatMap { $0.value } }

    var events: [Counterexample.Event] {
        allAttempts.map { attempt in
            var event = attempt.transfer.event(abortedFor: attempt.reason)
            event.label += " (after the load)"
            return event
        }
    }

    // MARK: Sending

    func operations(inWave wave: Int, within funds: Funds) -> [BankOperation] {
        guard wave <= SecondTry.mostWaves, violation(within: funds) == nil else { return [] }
        guard failedReads.values.allSatisfy({ $0 < Self.mostSlowWaves }) else { return [] }
        guard unread.isEmpty else { return reads(among: UInt32(funds.final.count)) }
        guard wave < SecondTry.mostWaves, slowWaves.count < Self.mostSlowWaves else { return [] }
        return nextTries(within: funds).map { $0.operation(inWave: wave) }
    }

    private func reads(among accounts: UInt32) -> [BankOperation] {
        let length = BankOperation.rangeLimit
        let starts = Set(unread.map { $0 / length * length })
        return starts.sorted().map { .balances(first: $0, count: min(length, accounts - $0)) }
    }

    /// The open repeats, and the drains of accounts that no other transfer of the wave touches.
    private func nextTries(within funds: Funds) -> [SecondTry] {
        var tries = openRepeats(within: funds)
        var touched = Set(tries.flatMap { [$0.from] + Array($0.payees) })
        var drained: Set<UInt32> = []
        for drain in drains.open(after: funds.final) where (1...BankOperation.amountLimit).contains(drain.amount) {
            guard !touched.contains(drain.from), !drained.contains(drain.to) else { continue }
            drained.insert(drain.from)
            touched.insert(drain.to)
            tries.append(drain)
        }
        return tries
    }

    private func openRepeats(within funds: Funds) -> [SecondTry] {
        let repeats = doubted.repeats(within: funds.least).map { SecondTry(repeating: $0) }
        return repeats.filter { attempts(at: $0).last?.transfer.outcome != .committed }
    }

    private func attempts(at secondTry: SecondTry) -> [Attempt] {
        attempts[secondTry.from, default: []].filter { $0.key == secondTry.key }
    }

    // MARK: Judging

    /// An account that was said not to exist, or a refusal although the payer could afford all its attempts twice.
    func violation(within funds: Funds) -> Counterexample? {
        for attempt in allAttempts {
            let transfer = attempt.transfer
            if attempt.reason == .noSuchAccount { return transfer.lostAccount }
            guard attempt.reason == .insufficientFunds, !SecondTry.isDrain(transfer) else { continue }
            let earlier = attempts[transfer.from, default: []].filter { $0.wave <= attempt.wave }
            let asked = earlier.reduce(0) { $0 + $1.transfer.cost }
            let least = funds.least[Int(transfer.from)]
            guard least >= 2 * asked else { continue }
            return transfer.falseRefusal(
                "account \(transfer.from) was said to lack the funds for \(transfer.cost) after the load, "
                    + "and by its final balance had at least \(least - asked + transfer.cost)")
        }
        return nil
    }

    /// Describes the open try with the most attempts; nil if all have succeeded, or none was sent.
    func doubt(within funds: Funds) -> String? {
        guard haveBegun else { return nil }
        let open = (openRepeats(within: funds) + drains.open(after: funds.final)).map { attempts(at: $0) }
        guard let own = open.max(by: { $0.count < $1.count }) else { return nil }
        guard failedReads.isEmpty else { return "after the load, further transfers left the balances unreadable" }
        guard let last = own.last, last.transfer.outcome != .committed || unread.isEmpty else {
            return "after the load, the time ran out before each account had shown that it can pay"
        }
        let transfer = last.transfer
        let payment =
            SecondTry.isDrain(transfer)
            ? "its whole balance of \(transfer.amount) to account \(transfer.to)"
            : "\(transfer.amount) to account \(transfer.to), although its balance covered that"
        let subject = own.count == 1 ? "the transfer" : "the last of \(own.count) attempts"
        return "after the load, account \(transfer.from) couldn't pay \(payment): \(subject) \(Self.fate(of: last))"
    }

    private static func fate(of attempt: Attempt) -> String {
        switch (attempt.transfer.outcome, attempt.reason) {
        case (.committed, _): "was confirmed, but the balance didn't become 0"
        case (.indeterminate, _): "got no definite answer"
        case (_, nil): "failed"
        case (_, .insufficientFunds): "was refused for a lack of funds"
        default: "was aborted"
        }
    }
}
