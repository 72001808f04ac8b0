import ProtocolKit
import Testing
import Verification
import Workload

@testable import Banking

@Suite("Relays wait for the aborts that the load had")
struct BankRareAbortTests {
    /// One transfer in `period` aborts, unless a rule picks the lures that do.
    ///
    /// The time limit leaves about 400 lures, and the minimum is about 100.
    private func judge(
        period: Int, credit: Int64 = 0, isHurried: Bool = false, isSaga: Bool = true, hasFaults: Bool = false,
        opening: Int64 = 1_000, refusal: AbortReason = .insufficientFunds, aborts: ((AskedPayment) -> Bool)? = nil
    ) throws -> BankJudge {
        var options = WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: 64)
        options.keyPrefix = "run"
        let promise = TransactionPromise(atomicity: isSaga ? .compensated : .atomic, isolation: .readUncommitted)
        var judge = BankJudge(options: options, promise: promise)
        judge.expectSecondTries(
            ScopeOfTries(isShared: true, isSample: true, isHurried: isHurried, hasFaults: hasFaults))
        func record(_ operation: BankOperation, _ result: BankResult) {
            judge.record(client: 0, user: 0, note: operation, completion: .answered(result), sent: 0, received: 0)
        }
        let balances = [Int64](repeating: opening, count: 64)
        record(.open(first: 0, count: 64, balance: 1_000), .committed)
        record(.balances(first: 0, count: 64), .values(balances))
        record(.transfer(id: 1, from: 0, to: 1, amount: BankOperation.amountLimit), .aborted(refusal))
        record(.transfer(id: 2, from: 0, to: 1, amount: 1), .aborted(.lockConflict))
        for number in 0..<UInt32(period) {
            record(.transfer(id: UInt64(3 + number), from: number % 2, to: 1 - number % 2, amount: 1), .committed)
        }
        record(.balances(first: 0, count: 64), .values(balances))
        var lures = 0
        judge.answerSecondTries(from: balances) { payment, balances in
            if payment.isFundedLure {
                lures += 1
                if aborts?(payment) ?? (lures % period == 0) { return .answered(.aborted(.lockConflict)) }
            }
            return payment.settle(in: &balances, credit: payment.purpose == .relay ? 2 * credit : 0)
        }
        return judge
    }

    private func words(_ judge: BankJudge) -> [String] {
        judge.verdicts(budgetNanoseconds: .seconds(60)).map { "\($0.property) \($0.verdict.word)" }
    }

    @Test("a saga that rarely takes spent money back is caught")
    func rare() throws {
        let judge = try judge(period: 300, credit: 1)
        #expect(words(judge).contains("no-overdraft violated"))
    }

    @Test("aborts of some amounts or at one participant are reached", arguments: 0..<4, [1...10, 70...100])
    func selective(participant: Int, amounts: ClosedRange<Int>) throws {
        let judge = try judge(period: 40, credit: 1) { $0.to % 4 == participant && amounts.contains(Int($0.amount)) }
        let example = judge.verdicts(budgetNanoseconds: .seconds(60)).first { $0.property == "no-overdraft" }
        #expect(example?.verdict.counterexample?.summary.contains("after the load") == true)
    }

    @Test("an honest saga passes if its aborts come again, but only an atomic bank gets no-overdraft")
    func honest() throws {
        let judge = try judge(period: 30)
        #expect(words(judge) == ["compensated correct"])
        #expect(judge.warningOfUntested?.contains("without any client seeing it") == true)
        let atomic = try self.judge(period: 30, isSaga: false)
        #expect(words(atomic) == ["atomic correct", "no-overdraft correct"])
        #expect(atomic.warningOfUntested == nil)
    }

    @Test("a bank that gives no reason for refusing an overdraft is told what isn't confirmed")
    func unnamed() throws {
        let judge = try judge(period: 30, refusal: .lockConflict)
        #expect(words(judge) == ["compensated correct"])
        #expect(judge.warningOfUntested?.contains("error 22") == true)
    }

    @Test("a saga's aborts that need the load are no pass, even if a few others come")
    func outOfReach() throws {
        let few = { (lure: AskedPayment) in lure.amount % 40 == 0 }
        #expect(try words(judge(period: 2, aborts: few)) == ["compensated correct", "no-overdraft unknown"])
        #expect(try words(judge(period: 2, hasFaults: true, aborts: few)) == ["compensated correct"])
        #expect(try words(judge(period: 2, isSaga: false, aborts: few)) == ["atomic correct", "no-overdraft correct"])
    }

    @Test("an untested abort is no pass if its payee may have spent the money", arguments: [Int64(9), 10])
    func exposure(opening: Int64) throws {
        let judge = try judge(period: 20, hasFaults: true, opening: opening) { _ in false }
        #expect(words(judge) == ["compensated correct"] + (opening < 10 ? ["no-overdraft unknown"] : []))
    }

    @Test("some lures meet a rival on either side, and some relays wait for a slow abort")
    func circumstances() {
        var quota = RelayQuota()
        for wave in 0..<UInt64(4) {
            let lure = TransferRecord(
                transaction: wave << 5, from: 2, to: 1, receivers: 1, amount: 5,
                outcome: wave < 3 ? .committed : .aborted,
                client: 0, invokedNanoseconds: 0, returnedNanoseconds: wave < 3 ? 10 : 1_600)
            quota.record(lure: lure, abortedFor: wave < 3 ? nil : .lockConflict)
        }
        let funds = FinalFunds(balances: (0..<64).map { $0 % 2 == 0 ? 5 : 1_000 }, margins: [])
        let tries = Relays(funds: funds, ledger: LateLedger(), accounts: Set(0..<64), largestAmount: 999, quota: quota)
            .tries
        let rivals = tries.filter { $0.key.purpose == .relay && $0.amount == 1 }
        #expect(Set(rivals.map { $0.from % 2 }) == [0, 1])
        #expect(tries.contains { $0.delayNanoseconds >= 1_500 })
    }

    @Test("too few aborts in the time allowed confirm nothing", arguments: [(300, false), (30, true)])
    func untested(period: Int, isHurried: Bool) throws {
        let judge = try judge(period: period, isHurried: isHurried)
        #expect(words(judge) == ["compensated correct"])
        #expect(judge.warningOfUntested?.contains("the load had 1 in \(period + 1)") == true)
    }
}
