import ProtocolKit
import Testing
import Workload

@testable import Banking
@testable import Commit

@Suite("After the load, a sample of a running bank's accounts is tried")
struct BankSampleTests {
    /// The verdicts that aren't `correct`.
    private func objections(
        accounts: Int = 1_000, mix: String = "transfer", lastWave: Int = .max, suspect: UInt32? = nil, rich: Int = 0,
        conflicts: UInt32 = 0, ask: (BankJudge) -> Void = { _ in },
        _ bank: (AskedPayment, inout [Int64]) -> Completion<BankResult>
    ) throws -> [String] {
        var options = WorkloadOptions(mix: try OperationMix(parsing: mix), keyCount: accounts)
        options.keyPrefix = "run"
        var judge = BankJudge(
            options: options, promise: TransactionPromise(atomicity: .atomic, isolation: .readUncommitted))
        judge.expectSecondTries(ScopeOfTries(isShared: true, isSample: true))
        func record(_ operation: BankOperation, _ result: BankResult) {
            judge.record(client: 0, user: 0, note: operation, completion: .answered(result), sent: 0, received: 0)
        }
        let balances = (0..<BankSource.accounts(options)).map { Int64($0 < rich ? 10_001 : 1_000) }
        record(.open(first: 0, count: UInt32(balances.count), balance: 1_000), .committed)
        for _ in 0..<2 { record(.balances(first: 0, count: UInt32(balances.count)), .values(balances)) }
        record(.transfer(id: 1, from: 1, to: 2, amount: 5), .committed)
        record(.transfer(id: 2, from: 2, to: 1, amount: 5), .committed)
        for from in 0..<conflicts {
            record(.transfer(id: 9 + UInt64(from), from: from, to: from + 1, amount: 5), .aborted(.lockConflict))
        }
        if let suspect { record(.transfer(id: 4, from: suspect, to: suspect + 1, amount: 5), .aborted(.unavailable)) }
        judge.answerSecondTries(from: balances, endingAt: lastWave, bank)
        ask(judge)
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
        #expect(drained.count == min(accounts, 64 - accounts % 2) && drained.isSuperset(of: [0, accounts - 1]))
        #expect(left.allSatisfy { $0 == 1_000 })
    }

    @Test("a credit of 1 and a check without a lock are violations", arguments: [false, true])
    func broken(lacksLock: Bool) throws {
        let found = try objections { $0.settle(in: &$1, credit: lacksLock ? $0.unlockedBalance - $1[$0.from] : 1) }
        #expect(found == ["no-overdraft violated"])
    }

    @Test("the sample has each of eight participants", arguments: [500, 1_024], 0..<8)
    func participants(accounts: Int, broken: Int) throws {
        let found = try objections(accounts: accounts) { $0.settle(in: &$1, credit: $0.from % 8 == broken ? 1 : 0) }
        #expect(found == ["no-overdraft violated"])
    }

    @Test("a reservation that an abort has left is found outside the sample")
    func reservation() throws {
        let found = try objections(suspect: 77) { $0.settle(in: &$1, credit: $0.from == 77 ? -5 : 0) }
        #expect(found == ["true-refusals unknown"])
    }

    @Test("many conflicts hide no account that an abort has left wrong", arguments: [901, 1_401, 1_402])
    func manySuspects(wrong: Int) throws {
        let found = try objections(accounts: 1_500, suspect: 1_401, conflicts: 1_200) {
            $0.settle(in: &$1, credit: $0.from == wrong ? 1 : 0)
        }
        #expect(found == ["no-overdraft violated"])
    }

    @Test("rich accounts aren't emptied, and a pass needs others", arguments: [500, 1_000])
    func richAccounts(rich: Int) throws {
        let found = try objections(rich: rich) {
            #expect($0.from >= rich)
            return $0.settle(in: &$1)
        }
        #expect(found == (rich == 1_000 ? ["true-refusals unknown"] : []))
    }

    @Test("a load with local transfers has local races", arguments: [false, true])
    func localRaces(lacksLock: Bool) throws {
        let found = try objections(mix: "transfer=1,local=1") {
            let isUnlocked = lacksLock && ($0.to - $0.from) % BankSource.stride == 0
            return $0.settle(in: &$1, credit: isUnlocked ? $0.unlockedBalance - $1[$0.from] : 0)
        }
        #expect(found == (lacksLock ? ["no-overdraft violated"] : []))
    }

    @Test("a load with payouts has races of payouts", arguments: ["payout", "payout=1,local=1"], [false, true])
    func payoutRaces(mix: String, lacksLock: Bool) throws {
        var left: [Int64] = []
        let found = try objections(mix: mix) { payment, balances in
            defer { left = balances }
            let isUnlocked = lacksLock && payment.receivers > 1
            return payment.settle(
                in: &balances, credit: isUnlocked ? payment.unlockedBalance - balances[payment.from] : 0)
        }
        #expect(Set(left) == [1_000])
        #expect(found == (lacksLock ? ["no-overdraft violated"] : []))
    }

    @Test("a payment that skips the check after it has lost twice is a violation")
    func lastRetry() throws {
        let found = try objections {
            let spent = $0.unlockedBalance - $1[$0.from]
            return $0.settle(in: &$1, credit: spent == 2 * $0.amount ? spent : 0)
        }
        #expect(found == ["no-overdraft violated"])
    }

    @Test("no-overdraft doesn't hold if payees are credited first", arguments: [false, true])
    func untested(creditsFirst: Bool) throws {
        var judge = BankJudge(
            options: WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: 2),
            promise: TransactionPromise(atomicity: .compensated, isolation: .readUncommitted))
        judge.expectSecondTries(ScopeOfTries(isShared: true, isSample: true))
        let history: [(BankOperation, BankResult)] = [
            (.open(first: 0, count: 2, balance: 1_000), .committed),
            (.transfer(id: 1, from: 0, to: 1, amount: 5), .committed),
            (.transfer(id: 2, from: 0, to: 1, amount: 1 << 32), .aborted(.insufficientFunds)),
            (.audit, .values([creditsFirst ? 2_000 + 1 << 32 : 2_005])),
            (.balances(first: 0, count: 2), .values([995, 1_005])),
        ]
        for (operation, result) in history {
            judge.record(client: 0, user: 0, note: operation, completion: .answered(result), sent: 0, received: 0)
        }
        judge.answerSecondTries(from: [995, 1_005]) {
            #expect(!creditsFirst || $0.purpose != .lure)
            return $0.settle(in: &$1)
        }
        let found = judge.verdicts(budgetNanoseconds: .seconds(60)).first { $0.property == "no-overdraft" }
        #expect(found?.verdict.word == (creditsFirst ? "unknown" : "correct"))
    }

    @Test("the balances to restore have both sides of each transfer, done or under way")
    func restoring() throws {
        let underWay = WaveOfTries([BankOperation.transfer(id: 9, from: 77, to: 90, count: 2, amount: 1)])
        var touched: Set = [77, 90, 91]
        var notice = ""
        func bank(_ payment: AskedPayment, _ balances: inout [Int64]) -> Completion<BankResult> {
            touched.formUnion([payment.from, payment.to])
            return payment.isRefund ? .answered(.aborted(.insufficientFunds)) : payment.settle(in: &balances)
        }
        _ = try objections(
            mix: "transfer=1,local=1", ask: { notice = $0.noticeOfUndoing(during: underWay) ?? "" }, bank)
        #expect(touched.filter { !notice.contains(" \($0)=1000") }.isEmpty)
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
