import ProtocolKit
import Testing

@testable import Banking

/// A transfer that a test's bank is asked for.
struct AskedPayment {
    let from: Int
    let to: Int
    let receivers: Int
    let amount: Int64
    let id: UInt64
    /// What a check of funds without a lock finds: in a race, the payer's balance before the wave.
    let unlockedBalance: Int64
    /// Whether a transfer to the payer is under way at the same time.
    let hasIncoming: Bool

    var purpose: SecondTry.Purpose? { SecondTry.purpose(ofID: id) }
    var wave: Int { Int(UInt16(truncatingIfNeeded: id >> 5)) }
    var isFundedLure: Bool { purpose == .lure && amount <= unlockedBalance }
    var isRefund: Bool { purpose == .refund }

    /// Pays if the balance and the credit cover the amount.
    func settle(in balances: inout [Int64], credit: Int64 = 0) -> Completion<BankResult> {
        let cost = amount * Int64(receivers)
        guard cost <= balances[from] + credit else { return .answered(.aborted(.insufficientFunds)) }
        balances[from] -= cost
        for payee in to..<to + receivers { balances[payee] += amount }
        return .answered(.committed)
    }
}

extension BankJudge {
    /// Answers each wave backwards, so that the judge can't rely on an order. A wave takes a second.
    mutating func answerSecondTries(
        from final: [Int64], endingAt lastWave: Int = .max, outage: Range<Int> = 0..<0, hidesDebts: Bool = false,
        _ bank: (AskedPayment, inout [Int64]) -> Completion<BankResult>
    ) {
        var balances = final
        var ids: Set<UInt64> = []
        for wave in 0... {
            let before = balances
            let tries = secondTries(inWave: wave, isEnding: wave >= lastWave)
            let operations = tries.operations.compactMap { $0 as? BankOperation }
            if operations.isEmpty { return }
            if outage.contains(wave) { #expect(tries.idleWaves >= min(wave - outage.lowerBound, 1)) }
            var payees: Set<UInt32> = []
            for case .transfer(_, _, let to, _, _) in operations { payees.insert(to) }
            for (place, operation) in operations.enumerated().reversed() {
                var end = Completion<BankResult>.failed(.rejected)
                switch operation {
                case _ where outage.contains(wave): break
                case .transfer(let id, let from, let to, let count, let amount):
                    #expect(ids.insert(id).inserted)
                    let seen = (tries.hasRaces ? before : balances)[Int(from)]
                    let payment = AskedPayment(
                        from: Int(from), to: Int(to), receivers: Int(count), amount: amount, id: id,
                        unlockedBalance: seen,
                        hasIncoming: tries.hasRaces && payees.contains(from))
                    end = bank(payment, &balances)
                case .balances where hidesDebts && balances.contains { $0 < 0 }: break
                case .balances(let first, let count):
                    end = .answered(.values(Array(balances[Int(first)..<Int(first + count)])))
                default: Issue.record("\(operation) is no second try")
                }
                let time = UInt64.seconds(6 + UInt64(wave))
                record(
                    client: place % 4, user: place % 4, note: operation, completion: end, sent: time,
                    received: time + .seconds(1))
            }
        }
    }
}
