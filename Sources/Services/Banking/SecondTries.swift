import Verification

/// Tries refused, aborted and failed transfers again after the load.
///
/// Under a fast load, late money can explain almost any lack of funds, and a conflict any abort. Nothing is on its way
/// once the final balances are read, so a transfer that they cover must go through. First the transfers are *repeated*,
/// if the balances cover them twice. Then their payers are *drained* of the rest, which shows money that stayed
/// reserved. A refusal of that is only a doubt, because the bank's own earlier attempt may have reserved the money.
///
/// Only a commit clears a try. After any other end, a later wave sends it with a new id. Every other wave only reads
/// balances, which a bank answers when it has undone the aborted attempts.
struct SecondTries: Sendable {
    private struct Attempt {
        let transfer: TransferRecord
        let reason: AbortReason?

        var wave: UInt64 { (transfer.transaction & waveBits) >> waveBits.trailingZeroBitCount }
        /// The id that all attempts at one try share.
        var key: UInt64 { transfer.transaction & ~waveBits }
        var drains: Bool { transfer.transaction & drainMark != 0 }
        var mayHaveTimedOut: Bool {
            reason == nil && transfer.outcome != .committed
                && transfer.returnedNanoseconds > transfer.invokedNanoseconds + 250_000_000
        }
    }

    /// These bits of an id mark a second try, one that drains, and its wave.
    private static let mark: UInt64 = 1 << 31
    private static let drainMark: UInt64 = 1 << 30
    private static let waveBits: UInt64 = 63 << 24
    private static let mostWaves = 47
    /// A wave with an unanswered attempt may have taken a whole timeout.
    private static let mostSlowWaves = 5

    var doubted = DoubtedTransfers()
    /// By payer.
    private var attempts: [UInt32: [Attempt]] = [:]
    /// The reads between the waves of transfers that got no answer.
    var failedReads = 0

    var haveBegun: Bool { !attempts.isEmpty }

    static func includes(_ transfer: TransferRecord) -> Bool { transfer.transaction & mark != 0 }

    /// - Parameter reason: nil unless the bank has answered with an abort.
    mutating func record(_ transfer: TransferRecord, abortedFor reason: AbortReason?) {
        attempts[transfer.from, default: []].append(Attempt(transfer: transfer, reason: reason))
    }

    private var allAttempts: [Attempt] { attempts.sorted { $0.key < $1.key }.flatMap { $0.value } }

    var events: [Counterexample.Event] {
        allAttempts.map { attempt in
            var event = attempt.transfer.event(abortedFor: attempt.reason)
            event.label += " (after the load)"
            return event
        }
    }

    // MARK: Sending

    /// - Parameter funds: the least that each account had after the load.
    func operations(inWave wave: Int, within funds: [Int64]) -> [BankOperation] {
        let slowWaves = Set(allAttempts.filter { $0.mayHaveTimedOut }.map { $0.wave }).count + failedReads
        guard wave < Self.mostWaves, slowWaves < Self.mostSlowWaves else { return [] }
        guard violation(within: funds) == nil, refusedDrain(within: funds) == nil else { return [] }
        let open = openTries(within: funds)
        guard wave.isMultiple(of: 2) else { return Self.reads(ofPayersOf: open, accounts: UInt32(funds.count)) }
        let bits = UInt64(wave) << Self.waveBits.trailingZeroBitCount
        return open.map {
            .transfer(id: $0.transaction | bits, from: $0.from, to: $0.to, count: $0.receivers, amount: $0.amount)
        }
    }

    private static func reads(ofPayersOf transfers: [TransferRecord], accounts: UInt32) -> [BankOperation] {
        let length = BankOperation.rangeLimit
        let starts = Set(transfers.map { $0.from / length * length })
        return starts.sorted().map { .balances(first: $0, count: min(length, accounts - $0)) }
    }

    /// The repeats that haven't committed, and the drains of the payers that have no such repeat.
    private func openTries(within funds: [Int64]) -> [TransferRecord] {
        let cleared = Set(allAttempts.filter { $0.transfer.outcome == .committed }.map { $0.key })
        let repeats = doubted.repeats(within: funds)
            .map { Self.marked($0, with: Self.mark) }
            .filter { !cleared.contains($0.transaction) }
        let busyPayers = Set(repeats.map { $0.from })
        let drains = doubted.oneOfEachPayer
            .filter { !busyPayers.contains($0.from) }
            .compactMap { drain(after: $0, within: funds) }
        return repeats + drains
    }

    /// Nil if the payer may have nothing left.
    private func drain(after doubted: TransferRecord, within funds: [Int64]) -> TransferRecord? {
        let paid = attempts[doubted.from, default: []].filter { $0.transfer.outcome != .aborted }
        var drain = Self.marked(doubted, with: Self.mark | Self.drainMark)
        drain.receivers = 1
        drain.amount = funds[Int(doubted.from)] &- Self.cost(of: paid)
        return (1...BankOperation.amountLimit).contains(drain.amount) ? drain : nil
    }

    private static func marked(_ transfer: TransferRecord, with marks: UInt64) -> TransferRecord {
        var copy = transfer
        copy.transaction = transfer.transaction & ~waveBits | marks
        return copy
    }

    private static func cost(of attempts: [Attempt]) -> Int64 { attempts.reduce(0) { $0 + $1.transfer.cost } }

    // MARK: Judging

    /// An account that was said not to exist, or a refusal although the payer could afford all its attempts twice.
    func violation(within funds: [Int64]) -> Counterexample? {
        for attempt in allAttempts {
            let transfer = attempt.transfer
            if attempt.reason == .noSuchAccount { return transfer.lostAccount }
            guard attempt.reason == .insufficientFunds, let spare = spare(at: attempt, within: funds),
                spare >= funds[Int(transfer.from)] - spare
            else { continue }
            return transfer.falseRefusal(
                "\(Self.claim(transfer)), and by its final balance had at least \(spare + transfer.cost)")
        }
        return nil
    }

    /// Describes a try that hasn't cleared the bank; nil if all have, or none was sent.
    func doubt(within funds: [Int64]) -> String? {
        guard haveBegun else { return nil }
        if let drain = refusedDrain(within: funds) { return "\(Self.claim(drain)), although it had that much" }
        guard let open = openTries(within: funds).first ?? unansweredDrain else { return nil }
        let own = attempts[open.from, default: []].filter { $0.key == open.transaction & ~Self.waveBits }
        let payment = "after the load, account \(open.from) couldn't pay \(open.amount) to account \(open.to)"
        return "\(payment), although its balance covered that: \(Self.fate(of: own))"
    }

    private func refusedDrain(within funds: [Int64]) -> TransferRecord? {
        allAttempts.first { $0.drains && $0.reason == .insufficientFunds && spare(at: $0, within: funds) != nil }?
            .transfer
    }

    /// Such a drain may have taken all money, and can't be sent again. It counts if its payer has paid nothing else.
    private var unansweredDrain: TransferRecord? {
        let unanswered = allAttempts.filter { $0.drains && $0.transfer.outcome == .indeterminate }.map { $0.transfer }
        return unanswered.first { attempts[$0.from, default: []].allSatisfy { $0.transfer.outcome != .committed } }
    }

    /// The payer's money if all its attempts through this wave hold theirs; nil if they exceed its funds.
    private func spare(at attempt: Attempt, within funds: [Int64]) -> Int64? {
        let payer = attempt.transfer.from
        let asked = Self.cost(of: attempts[payer, default: []].filter { $0.wave <= attempt.wave })
        guard payer < funds.count, funds[Int(payer)] >= asked else { return nil }
        return funds[Int(payer)] - asked
    }

    private static func claim(_ refusal: TransferRecord) -> String {
        "account \(refusal.from) was said to lack the funds for \(refusal.cost) after the load"
    }

    private static func fate(of attempts: [Attempt]) -> String {
        guard let last = attempts.last else { return "other transfers used up the time" }
        let subject = attempts.count == 1 ? "the transfer" : "the last of \(attempts.count) attempts"
        switch last.reason {
        case nil: return "\(subject) \(last.transfer.outcome == .indeterminate ? "got no answer" : "failed")"
        case .insufficientFunds: return "\(subject) was refused for a lack of funds"
        default: return "\(subject) was aborted"
        }
    }
}
