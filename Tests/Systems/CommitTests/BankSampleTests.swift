import ProtocolKit
import Testing
import Workload

@testable import Banking
@testable import Commit

@Suite("After the load, a sample of a running bank's accounts is tried")
struct BankSampleTests {
    private let scope = ScopeOfTries(isShared: true, isSample: true)

    /// The verdicts that aren't `correct`. The load is recorded last, as that of another rank may be.
    private func objections(
        accounts: Int = 1_000, mix: String = "transfer", lastWave: Int = .max,
        _ bank: (AskedPayment, inout [Int64]) -> Completion<BankResult>
    ) throws -> [String] {
        var options = WorkloadOptions(mix: try OperationMix(parsing: mix), keyCount: accounts)
        options.keyPrefix = "run"
        var judge = BankJudge(
            options: options, promise: TransactionPromise(atomicity: .atomic, isolation: .readUncommitted))
        judge.expectSecondTries(scope)
        func record(_ operation: BankOperation, _ result: BankResult) {
            judge.record(client: 0, user: 0, note: operation, completion: .answered(result), sent: 0, received: 0)
        }
        let balances = [Int64](repeating: 1_000, count: accounts)
        record(.open(first: 0, count: UInt32(accounts), balance: 1_000), .committed)
        for _ in 0..<2 { record(.balances(first: 0, count: UInt32(accounts)), .values(balances)) }
        judge.answerSecondTries(from: balances, endingAt: lastWave, scope: scope, bank)
        record(.transfer(id: 1, from: 1, to: 2, amount: 5), .committed)
        record(.transfer(id: 2, from: 2, to: 1, amount: 5), .committed)
        record(.transfer(id: 3, from: 2, to: 1, amount: 5), .aborted(.lockConflict))
        let verdicts = judge.verdicts(budgetNanoseconds: .seconds(60))
        return verdicts.filter { !$0.verdict.isCorrect }.map { "\($0.property) \($0.verdict.word)" }
    }

    @Test("an honest bank passes after at most 64 drains, and gets its money back", arguments: [3, 64, 1_000, 2_501])
    func honest(accounts: Int) throws {
        var drained: Set<Int> = []
        var left: [Int64] = []
        let found = try objections(accounts: accounts) { payment, balances in
            defer { left = balances }
            if payment.purpose == .drain { drained.insert(payment.from) }
            return payment.settle(in: &balances)
        }
        #expect(found.isEmpty)
        #expect(drained.count == min(accounts, 64) && drained.isSuperset(of: [0, accounts - 1]))
        #expect(left.allSatisfy { $0 == 1_000 })
    }

    @Test("a credit of 1 and a check without a lock are violations", arguments: [false, true])
    func broken(lacksLock: Bool) throws {
        let found = try objections { $0.settle(in: &$1, credit: lacksLock ? $0.unlockedBalance - $1[$0.from] : 1) }
        #expect(found == ["no-overdraft violated"])
    }

    @Test("there is no pass without the tries")
    func untried() throws {
        #expect(try objections(lastWave: 0) { $0.settle(in: &$1) } == ["true-refusals unknown"])
    }

    @Test("a load of audits gets no tries")
    func readOnly() throws {
        var asked = 0
        _ = try objections(mix: "audit") {
            asked += 1
            return $0.settle(in: &$1)
        }
        #expect(asked == 0)
    }

    @Test("our participants take each id of the tries")
    func ids() throws {
        var memory = TransferMemory()
        _ = try objections {
            #expect(memory.objection(to: $0.id) == nil)
            memory.note($0.id, committed: true)
            return $0.settle(in: &$1)
        }
    }
}
