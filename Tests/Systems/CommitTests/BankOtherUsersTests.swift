import ProtocolKit
import Testing
import Workload

@testable import Banking

@Suite("Bank audits on servers with other users")
struct BankOtherUsersTests {
    @Test(
        "a changed total is a violation only if it can't be money in further accounts",
        arguments: [
            ([Int64(0), -10, 0], "violated"), ([0, 10, 0], "unknown"), ([0, 10, 10], "unknown"),
            ([500, 510, 500], "unknown"),
        ],
        [false, true])
    func totals(example: (surpluses: [Int64], verdict: String), isShared: Bool) throws {
        var options = WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: 2)
        options.keyPrefix = "run"
        var judge = BankJudge(options: options, promise: TransactionPromise(atomicity: .atomic, isolation: .snapshot))
        judge.expectSecondTries(ScopeOfTries(isShared: isShared, allowsOtherUsers: isShared))
        let audits = example.surpluses.map { BankResult.values([2_000 + $0]) }
        let history: [(BankOperation, BankResult)] = [
            (.open(first: 0, count: 2, balance: 1_000), .committed),
            (.balances(first: 0, count: 2), .values([1_000, 1_000])), (.audit, audits[0]),
            (.transfer(id: 1, from: 0, to: 1, amount: 1), .committed), (.audit, audits[1]),
            (.balances(first: 0, count: 2), .values([999, 1_001])), (.audit, audits[2]),
        ]
        for (time, (operation, result)) in zip(UInt64(0)..., history) {
            judge.record(client: 0, user: 0, note: operation, completion: .answered(result), sent: time, received: time)
        }
        let found = judge.verdicts(budgetNanoseconds: .seconds(60)).first { $0.property == "money-conserved" }
        #expect(found?.verdict.word == (isShared ? example.verdict : "violated"))
    }
}
