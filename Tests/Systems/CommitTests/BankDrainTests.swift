import ProtocolKit
import Testing
import Workload

@testable import Banking

@Suite("After the load, each account receives money and spends exactly its balance")
struct BankDrainTests {
    private let conflict = Completion<BankResult>.answered(.aborted(.lockConflict))

    /// The verdicts that aren't `correct`, after a load without a flaw.
    private func objections(accounts: Int = 5, _ bank: (AskedPayment, inout [Int64]) -> Completion<BankResult>) throws
        -> [String]
    {
        var judge = BankJudge(
            options: WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: accounts),
            promise: TransactionPromise(atomicity: .compensated, isolation: .readUncommitted))
        func record(_ operation: BankOperation, _ result: BankResult) {
            let time = UInt64(judge.count)
            judge.record(client: 0, user: 0, note: operation, completion: .answered(result), sent: time, received: time)
        }
        let count = UInt32(accounts)
        record(.open(first: 0, count: count, balance: 1_000), .committed)
        for from in 0..<count {
            record(.transfer(id: UInt64(from), from: from, to: (from + 1) % count, amount: 1), .committed)
        }
        let final = [Int64](repeating: 1_000, count: accounts)
        record(.balances(first: 0, count: count), .values(final))
        judge.answerSecondTries(from: final, bank)
        let verdicts = judge.verdicts(budgetNanoseconds: .seconds(60))
        return verdicts.filter { !$0.verdict.isCorrect }.map { "\($0.property) \($0.verdict.word)" }
    }

    @Test("an account that can spend 1 too little or too much is no pass", arguments: 0..<5, [Int64(-1), 0, 1])
    func exactFunds(account: Int, credit: Int64) throws {
        let found = try objections { $0.settle(in: &$1, credit: $0.from == account ? credit : 0) }
        #expect(found == [-1: ["true-refusals unknown"], 0: [], 1: ["no-overdraft violated"]][credit])
    }

    @Test("an account that can't receive is no pass", arguments: 0..<5)
    func lockedPayee(account: Int) throws {
        let found = try objections { $0.to == account ? conflict : $0.settle(in: &$1) }
        #expect(found == ["true-refusals unknown"])
    }

    @Test("no account of a large bank is left out")
    func largeBank() throws {
        let found = try objections(accounts: 3_500) { $0.settle(in: &$1, credit: $0.from == 3_499 ? 1 : 0) }
        #expect(found == ["no-overdraft violated"])
    }

    @Test(
        "the balances must agree with the answers", arguments: ["commit", "abort", "none"],
        ["both", "payer", "neither"])
    func answers(answer: String, moved: String) throws {
        let found = try objections { payment, balances in
            guard payment.from == 0, payment.amount <= balances[0] else { return payment.settle(in: &balances) }
            if moved != "neither" { balances[0] -= payment.amount }
            if moved == "both" { balances[payment.to] += payment.amount }
            return ["commit": .answered(.committed), "abort": conflict][answer] ?? .indeterminate(.timedOut)
        }
        switch (answer, moved) {
        case ("commit", "both"), ("none", "both"): #expect(found.isEmpty)
        case ("abort", "neither"), ("none", _): #expect(found == ["true-refusals unknown"])
        default: #expect(found == ["compensated violated"])
        }
    }

    @Test("neither conflicts nor a limit on a transfer hide a missing check of funds", arguments: [false, true])
    func hiddenCredit(hasLimit: Bool) throws {
        var asked = 0
        let found = try objections { payment, balances in
            if payment.from == 1 { asked += 1 }
            if hasLimit ? payment.amount > 1_500 : payment.from == 1 && asked < 10 { return conflict }
            return payment.settle(in: &balances, credit: payment.from == 1 ? 1 : 0)
        }
        #expect(found == ["no-overdraft violated"])
    }

    @Test("a bank that aborts most transfers gets the passes that it needs")
    func manyConflicts() throws {
        var asked = 0
        let found = try objections { payment, balances in
            asked += 1
            return asked.isMultiple(of: 15) ? payment.settle(in: &balances) : conflict
        }
        #expect(found.isEmpty)
    }

    @Test("a bank that limits a transfer pays in pieces, which hide no reservation", arguments: [Int64(0), 1])
    func limit(reserved: Int64) throws {
        let found = try objections {
            $0.amount > 500 ? conflict : $0.settle(in: &$1, credit: $0.from == 1 ? -reserved : 0)
        }
        #expect(found == (reserved == 0 ? [] : ["true-refusals unknown"]))
    }
}
