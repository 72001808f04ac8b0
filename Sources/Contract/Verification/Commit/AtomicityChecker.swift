/// Checks the bank workload: every transfer is atomic, and money is conserved.
///
/// The properties are those of atomic commitment as Bernstein, Hadzilacos & Goodman state them ("Concurrency Control
/// and Recovery in Database Systems", 1987, section 7.3): AC1, all participants that decide reach the same decision;
/// AC2, a decision is not reversed; AC3, commit only if all voted yes. (AC4 and AC5 are about progress.) In addition,
/// acknowledged commits are durable, aborted transfers leave no trace, and balances add up.
public enum AtomicityChecker {
    /// Judges `history`.
    ///
    /// The verdict is unknown if nothing committed, neither balances nor audits were read, a transaction is still in
    /// doubt on a participant, unanswered transfers can't be told apart by their effects, or `deadline` passed. A
    /// violation takes precedence over an unknown verdict.
    ///
    /// - Complexity: O(n log n) in transfers, log entries and audits.
    public static func check(_ history: BankHistory, deadline: ContinuousClock.Instant? = nil) -> Verdict {
        if let deadline, ContinuousClock.now >= deadline { return .unknown(reason: "no time was left to judge") }
        if let reason = reasonNotToJudge(history) { return .unknown(reason: reason) }
        let decisions = TransactionDecisions(history)
        var verdicts = [decisions.verdict, audits(history)]
        if let final = history.finalBalances {
            let explanation = BalanceExplanation(history, decisions, final, deadline: deadline).verdict
            verdicts += [conservation(history, final, detail: explanation.counterexample), explanation]
        } else if history.audits.isEmpty {
            verdicts.append(.unknown(reason: "neither final balances nor audits were read"))
        }
        let hasCommitted = decisions.hasCommits || history.transfers.contains { $0.outcome == .committed }
        if !hasCommitted { verdicts.append(.unknown(reason: "no transfer committed")) }
        return Verdict.combined(verdicts)
    }

    private static func reasonNotToJudge(_ history: BankHistory) -> String? {
        let accounts = history.initialBalances.count
        if history.transfers.isEmpty { return "no transfers" }
        if let final = history.finalBalances, final.count != accounts {
            return "\(accounts) accounts at the start, \(final.count) at the end"
        }
        if let stray = history.transfers.first(where: { $0.lastAccount >= accounts }) {
            return "transfer \(stray.transaction) names an account that does not exist"
        }
        if !history.homes.isEmpty {
            guard history.homes.count == accounts, history.homes.allSatisfy(history.participantLogs.indices.contains)
            else { return "the accounts' homes do not fit the accounts and participants" }
        }
        let transactions = history.transfers.map(\.transaction).sorted()
        if let twice = zip(transactions, transactions.dropFirst()).first(where: { $0 == $1 }) {
            return "two transfers are called \(twice.0)"
        }
        return nil
    }

    private static func audits(_ history: BankHistory) -> Verdict {
        let total = history.initialBalances.reduce(0, &+)
        guard let wrong = history.audits.first(where: { $0.total != total }) else { return .correct }
        let concurrent = history.transfers.filter {
            $0.invokedNanoseconds <= wrong.returnedNanoseconds && $0.returnedNanoseconds >= wrong.invokedNanoseconds
        }
        return .violated(
            Counterexample(
                summary: "conservation: an audit found \(wrong.total) in all, not \(total)",
                events: [wrong.event.asOffender] + concurrent.prefix(12).map(\.event)))
    }

    /// - Parameter detail: names accounts that no outcome of the transfers explains.
    private static func conservation(_ history: BankHistory, _ final: [Int64], detail: Counterexample?) -> Verdict {
        let before = history.initialBalances.reduce(0, &+)
        let after = final.reduce(0, &+)
        if before == after { return .correct }
        return .violated(
            Counterexample(
                summary: "conservation: the accounts held \(before) before the load, and \(after) after it",
                events: detail?.events ?? [], notes: detail.map { [$0.summary] + $0.notes } ?? []))
    }
}
