import ProtocolKit
import Verification

/// Checks that all confirmations of a coin name one payee, which a user has tried to pay.
///
/// It sees only the users' coins. An attacker's own double spends are figures of the trial.
public struct PaymentJudge: HistoryJudge {
    private struct Sighting: Sendable {
        var payee: UInt64
        var user: UInt32
        var sent: UInt64
        var received: UInt64
    }

    public private(set) var count = 0
    private var confirmed: [UInt64: Sighting] = [:]
    private var repeats = 0
    private var wrong: Counterexample?

    public init(options: WorkloadOptions, promise: PaymentPromise) {}

    /// Records a finished payment. A coin belongs to one user, so its operations come in their order.
    public mutating func record(
        client: Int, user: Int, note order: PaymentOrder, completion: Completion<PaymentResult>, sent: UInt64,
        received: UInt64
    ) {
        count += 1
        guard case .answered(let result) = completion, wrong == nil else { return }
        let coin = order.payment.coin
        let sighting = Sighting(payee: result.payee, user: UInt32(clamping: user), sent: sent, received: received)
        guard let first = confirmed[coin] else {
            confirmed[coin] = sighting
            guard result.payee != order.payment.payee, !order.isRepeat else { return }
            return wrong = Self.example(
                "coin \(coin) went to payee \(result.payee), whom no user paid", coin, [sighting])
        }
        repeats += 1
        guard first.payee != result.payee else { return }
        wrong = Self.example(
            "coin \(coin) was confirmed for two payees, \(first.payee) and \(result.payee)", coin, [first, sighting])
    }

    private static func example(_ summary: String, _ coin: UInt64, _ sightings: [Sighting]) -> Counterexample {
        Counterexample(
            summary: summary,
            events: sightings.enumerated().map { place, sighting in
                .init(
                    actor: "user \(sighting.user)", label: "pay coin \(coin) → payee \(sighting.payee)",
                    startNanoseconds: sighting.sent,
                    endNanoseconds: sighting.received, isOffender: place == sightings.count - 1)
            })
    }

    /// Whether each of the users' coins was spent once.
    public func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        let untried = "no attempt to spend a confirmed coin again was answered; that needs pay-again and a longer run"
        let verdict = wrong.map(Verdict.violated) ?? (repeats > 0 ? .correct : .unknown(reason: untried))
        let basis = "\(confirmed.count) confirmed coins of users, and \(repeats) attempts to spend them again"
        return [JudgedProperty(property: "users-coins-spent-once", verdict: verdict, basis: basis)]
    }
}

extension PaymentJudge: UserNamingJudge {}
