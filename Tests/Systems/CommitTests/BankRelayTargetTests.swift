import ProtocolKit
import Testing
import Verification
import Workload

@testable import Banking

@Suite("Relays reach each account at which a saga may abort")
struct BankRelayTargetTests {
    /// A load of 400 transfers, of which one to `payee` aborts.
    private func judge(after balances: [Int64], payee: UInt32) throws -> BankJudge {
        let count = UInt32(balances.count)
        var options = WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: balances.count)
        options.keyPrefix = "run"
        var judge = BankJudge(options: options, promise: .init(atomicity: .compensated, isolation: .readUncommitted))
        judge.expectSecondTries(ScopeOfTries(isShared: true, isSample: true))
        func record(_ operation: BankOperation, _ result: BankResult) {
            judge.record(client: 0, user: 0, note: operation, completion: .answered(result), sent: 0, received: 0)
        }
        record(.open(first: 0, count: count, balance: 1_000), .committed)
        record(.balances(first: 0, count: count), .values(balances))
        let payer = payee == 0 ? 1 : payee - 1
        record(.transfer(id: 1, from: 0, to: 1, amount: BankOperation.amountLimit), .aborted(.insufficientFunds))
        record(.transfer(id: 2, from: payer, to: payee, amount: 1), .aborted(.lockConflict))
        for number in 1...UInt64(200) {
            record(.transfer(id: 2 * number + 1, from: payer, to: payee, amount: 1), .committed)
            record(.transfer(id: 2 * number + 2, from: payee, to: payer, amount: 1), .committed)
        }
        record(.balances(first: 0, count: count), .values(balances))
        return judge
    }

    private func verdict(_ judge: BankJudge) -> Verdict? {
        judge.verdicts(budgetNanoseconds: .seconds(60)).first { $0.property == "no-overdraft" }?.verdict
    }

    @Test(
        "late aborts between two accounts are caught, also at an edge and outside the sample",
        arguments: [(64, 1, 0), (64, 0, 1), (64, 62, 63), (9, 7, 8), (3, 1, 0), (3, 1, 2), (2, 1, 0), (200, 14, 15)])
    func route(accounts: Int, from: Int, to: Int) throws {
        let balances = [Int64](repeating: 1_000, count: accounts)
        var judge = try judge(after: balances, payee: UInt32(to))
        judge.answerSecondTries(from: balances) { payment, balances in
            if payment.isFundedLure, (payment.from, payment.to) == (from, to) {
                return .answered(.aborted(.lockConflict))
            }
            return payment.settle(in: &balances, credit: payment.purpose == .relay ? 2 : 0)
        }
        #expect(verdict(judge)?.counterexample?.summary.contains("account \(to) fell") == true)
    }

    @Test("an exposed account passes only with relays of its own", arguments: [false, true])
    func exposed(isSpared: Bool) throws {
        var balances = [Int64](repeating: 1_000, count: 200)
        balances[14] = isSpared ? 20_000 : 1_000
        balances[15] = 5
        var judge = try judge(after: balances, payee: 15)
        judge.answerSecondTries(from: balances) { payment, balances in
            let aborts = payment.isFundedLure && payment.amount % 5 == 0
            return aborts ? .answered(.aborted(.lockConflict)) : payment.settle(in: &balances)
        }
        #expect(verdict(judge)?.word == (isSpared ? "unknown" : nil))
    }

    @Test("relays to distant accounts are paid back, even without answers")
    func distant() throws {
        let opening = [Int64](repeating: 1_000, count: 64)
        var judge = try judge(after: opening, payee: 0)
        var final: [Int64] = []
        var lost = 0
        judge.answerSecondTries(from: opening) { payment, balances in
            let end = payment.settle(in: &balances)
            final = balances
            guard abs(payment.from - payment.to) > 1 else { return end }
            lost += 1
            return .indeterminate(.disconnected)
        }
        #expect(lost > 0)
        #expect(final == opening)
    }

    @Test("partners change roles under a limit on transfers")
    func limit() throws {
        let balances = [Int64](repeating: 2_500, count: 8)
        var judge = try judge(after: balances, payee: 2)
        var lured: Set<Int> = []
        judge.answerSecondTries(from: balances) { payment, balances in
            if payment.amount > 100 { return .answered(.aborted(.lockConflict)) }
            if payment.isFundedLure { lured.insert(payment.to % 2) }
            return payment.settle(in: &balances)
        }
        #expect(lured == [0, 1])
    }
}
