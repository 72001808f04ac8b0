import Verification

/// Checks that every audit of a branch finds the money that the branch began with.
struct BranchAudits: Sendable {
    static let property = "money-conserved"

    private(set) var audits = 0
    private(set) var wrong = 0
    private var transfers = 0
    private var firstWrong: Counterexample?

    /// Adds a transaction that has committed.
    mutating func add(_ plan: TransactionPlan, _ answers: [StoredValue], user: Int, during time: (UInt64, UInt64)) {
        if plan.kind == .bank, answers.count == plan.steps.count { transfers += 1 }
        guard plan.kind == .bankAudit else { return }
        let expected = Int128(TransactionPlan.openingBalance) * Int128(TransactionService.partitions)
        for first in stride(from: 0, to: answers.count, by: TransactionService.partitions) {
            let balances = answers[first...].prefix(TransactionService.partitions).map(\.balance)
            let total = balances.reduce(Int128(0)) { $0 + Int128($1) }
            audits += 1
            guard total != expected else { continue }
            wrong += 1
            guard firstWrong == nil else { continue }
            let branch = "the branch of \(KeySpace.words(for: plan.steps[first].key))"
            let event = Counterexample.Event(
                actor: "user \(user)", label: "audit → \(balances)", startNanoseconds: time.0, endNanoseconds: time.1,
                isOffender: true)
            firstWrong = Counterexample(
                summary: "an audit found \(total) in \(branch), not \(expected)", events: [event])
        }
    }

    /// Nil unless money was moved and counted.
    var verdict: Verdict? { firstWrong.map { .violated($0) } ?? (audits > 0 && transfers > 0 ? .correct : nil) }
}
