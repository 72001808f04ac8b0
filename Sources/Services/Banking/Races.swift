import Verification

/// Tells whether the races of one turn have tested the check of funds; see ``Drains``.
///
/// One race is enough if a payment commits and another finds no funds. An abort may instead come before that check, or
/// be the bank's way to stop a double spend, so such a race is repeated. Failures alone show nothing.
struct Races: Sendable {
    private struct Answers {
        var committed = 0
        var aborted = 0
        var hasRefusal = false
    }

    /// The payments of one race.
    static let payments = 4

    private var byWave: [Int: Answers] = [:]

    /// The races in which a payment committed, or all were aborted.
    var answered: Int { byWave.values.count { $0.committed > 0 || $0.aborted == Self.payments } }

    var aborted: Int { byWave.values.count { $0.aborted == Self.payments } }

    var areConclusive: Bool { byWave.values.contains { $0.committed > 0 && $0.hasRefusal } }

    mutating func record(_ payment: TransferRecord, abortedFor reason: AbortReason?) {
        let wave = SecondTry.wave(of: payment)
        var answers = byWave[wave] ?? Answers()
        if payment.outcome == .committed { answers.committed += 1 }
        if reason != nil { answers.aborted += 1 }
        if reason == .insufficientFunds { answers.hasRefusal = true }
        byWave[wave] = answers
    }
}
