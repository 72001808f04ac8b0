import ProtocolKit
import Testing
import Verification
import Workload

@testable import Banking

@Suite("An overdraft that later money covers")
struct BankCeilingTests {
    /// Account 0 pays all that it has, and 100 more from the time 20 to 30. It gets 100 at the time 50.
    private func verdict(
        credit: Completion<BankResult>, sent: UInt64, atomicity: TransactionPromise.Atomicity = .atomic,
        settles: Bool = false
    ) throws -> String? {
        var judge = BankJudge(
            options: WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: 2),
            promise: TransactionPromise(atomicity: atomicity, isolation: .readUncommitted))
        func record(_ operation: BankOperation, _ end: Completion<BankResult>, at time: UInt64) {
            judge.record(client: 0, user: 0, note: operation, completion: end, sent: time, received: time + 10)
        }
        func pay(from: UInt32, _ end: Completion<BankResult> = .answered(.committed), at time: UInt64) {
            record(.transfer(id: UInt64(judge.count), from: from, to: 1 - from, amount: 100), end, at: time)
        }
        record(.open(first: 0, count: 2, balance: 1_000), .answered(.committed), at: 0)
        for _ in 0..<10 { pay(from: 0, at: 10) }
        if settles { judge.settle(budgetNanoseconds: .seconds(60)) }
        pay(from: 0, at: 20)
        pay(from: 1, credit, at: sent)
        pay(from: 1, at: 50)
        if settles { judge.settle(budgetNanoseconds: .seconds(60)) }
        let left: Int64 = if case .answered(.aborted) = credit { 0 } else { 100 }
        record(.balances(first: 0, count: 2), .answered(.values([left, 2_000 - left])), at: 70)
        let verdicts = judge.verdicts(budgetNanoseconds: .seconds(60))
        #expect(verdicts[0].verdict == .correct)
        return verdicts.first { $0.property == "no-overdraft" }?.verdict.word
    }

    @Test("only money that was sent before a payment ended can cover it", arguments: [UInt64(30), 31], [false, true])
    func timing(sent: UInt64, settles: Bool) throws {
        for credit: Completion<BankResult> in [.answered(.committed), .indeterminate(.timedOut)] {
            #expect(try verdict(credit: credit, sent: sent, settles: settles) == (sent == 31 ? "violated" : nil))
        }
    }

    @Test("the money of an aborted transfer leaves a doubt only in a saga", arguments: [false, true])
    func abortedCredit(isSaga: Bool) throws {
        let found = try verdict(
            credit: .answered(.aborted(.lockConflict)), sent: 20, atomicity: isSaga ? .compensated : .atomic)
        #expect(found == (isSaga ? "unknown" : "violated"))
    }

    @Test(
        "a saga that may undo an unanswered transfer is unknown if the payee needed the money, and never confirmed",
        arguments: [(Int64(5), "unknown"), (50, nil)] as [(Int64, String?)])
    func unansweredCredit(opening: Int64, expected: String?) {
        let promise = TransactionPromise(atomicity: .compensated, isolation: .readUncommitted)
        var funds = FundsEvidence(opening: [opening, 100], promise: promise, isForeign: true)
        func pay(_ amount: Int64, from: UInt32, _ outcome: TransferRecord.Outcome, at second: UInt64) {
            let transfer = TransferRecord(
                transaction: second, from: from, to: 1 - from, receivers: 1, amount: amount, outcome: outcome,
                client: 0, invokedNanoseconds: .seconds(second),
                returnedNanoseconds: outcome == .indeterminate ? .max : .seconds(second) + 1)
            let answer: BankResult = outcome == .aborted ? .aborted(.insufficientFunds) : .committed
            funds.record(transfer, outcome == .indeterminate ? .indeterminate(.timedOut) : .answered(answer))
            funds.check(among: [transfer])
        }
        pay(BankOperation.amountLimit, from: 0, .aborted, at: 1)
        pay(1, from: 1, .committed, at: 2)
        #expect(funds.gap == nil)
        pay(20, from: 1, .indeterminate, at: 3)
        pay(20, from: 0, .committed, at: 60)
        #expect(funds.verdict(final: [0, 100], after: [], late: nil, trustsAnswers: true)?.verdict.word == expected)
        #expect(funds.gap?.contains("without a definite answer") == true)
    }

    @Test("money that arrives before the abort's answer doesn't clear a foreign saga", arguments: [false, true])
    func coveredBeforeAnswer(isForeign: Bool) {
        func transfer(from: UInt32, _ outcome: TransferRecord.Outcome, _ span: Range<UInt64>) -> TransferRecord {
            TransferRecord(
                transaction: span.lowerBound, from: from, to: 1 - from, receivers: 1, amount: 5, outcome: outcome,
                client: 0, invokedNanoseconds: span.lowerBound, returnedNanoseconds: span.upperBound)
        }
        let promise = TransactionPromise(atomicity: .compensated, isolation: .readUncommitted)
        var funds = FundsEvidence(opening: [0, 100], promise: promise, isForeign: isForeign)
        funds.check(among: [
            transfer(from: 1, .aborted, 0..<9), transfer(from: 0, .committed, 1..<2),
            transfer(from: 1, .committed, 7..<8),
        ])
        let found = funds.verdict(final: [0, 100], after: [], late: nil, trustsAnswers: true)
        #expect(found?.verdict.word == (isForeign ? "unknown" : nil))
    }
}
