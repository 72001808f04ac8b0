import ProtocolKit
import Testing
import Verification
import Workload

@testable import Banking
@testable import Commit

/// A bank's history gets the same verdicts whether its judge settles periodically or not.
@Suite("Judging a bank in pieces")
struct BankJudgeTests {
    enum Fault: CaseIterable { case none, lostTransfer, audit }

    @Test("no transfer in doubt hides a lost one with an odd amount", arguments: [Int64(1), 2, 99, 100])
    func oddAmounts(amount: Int64) throws {
        var judge = BankJudge(
            options: WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: 2),
            promise: TransactionPromise(atomicity: .atomic, isolation: .readUncommitted))
        let lost = BankOperation.transfer(id: 1, from: 0, to: 1, amount: amount).withAmount(odd: true)
        let reverse = BankOperation.transfer(id: 2, from: 1, to: 0, amount: amount).withAmount(odd: false)
        let steps: [(BankOperation, Completion<BankResult>)] = [
            (.open(first: 0, count: 2, balance: 1_000), .answered(.committed)), (lost, .answered(.committed)),
            (reverse, .indeterminate(.timedOut)), (.balances(first: 0, count: 2), .answered(.values([1_000, 1_000]))),
        ]
        for (time, step) in zip(UInt64(1)..., steps) {
            judge.record(client: 0, user: 0, note: step.0, completion: step.1, sent: 2 * time, received: 2 * time + 1)
        }
        #expect(judge.verdicts(budgetNanoseconds: .seconds(60))[0].verdict.isViolated)
    }

    private static func run(_ fault: Fault, seed: UInt64, settles: Bool) throws -> (BankJudge, [JudgedProperty]) {
        let accounts = 5
        var judge = BankJudge(
            options: WorkloadOptions(mix: try OperationMix(parsing: "transfer=9,audit=1"), keyCount: accounts),
            promise: TransactionPromise(atomicity: .atomic, isolation: .serializable))
        var random = SeededGenerator(seed: seed)
        var balances = [Int64](repeating: BankSource.openingBalance, count: accounts)
        var time: UInt64 = 0
        func record(_ operation: BankOperation, _ completion: Completion<BankResult>) {
            time += 10
            judge.record(
                client: 0, user: 0, note: operation, completion: completion, sent: time, received: time + 5)
        }
        record(.open(first: 0, count: 5, balance: BankSource.openingBalance), .answered(.committed))
        for number in 1...200 as ClosedRange<UInt64> {
            let (from, to) = (random.below(accounts), random.below(accounts))
            let amount = 1 + Int64(random.below(100))
            let isLost = number % 40 == 0
            let happens = random.chance(isLost ? 0.5 : 0.8) && balances[from] >= amount
            if happens, !(fault == .lostTransfer && number == 61) {
                balances[from] -= amount
                balances[to] += amount
            }
            record(
                .transfer(id: number, from: UInt32(from), to: UInt32(to), amount: amount),
                isLost ? .indeterminate(.timedOut) : .answered(happens ? .committed : .aborted(.lockConflict)))
            if number % 20 == 0 {
                let error: Int64 = fault == .audit && number == 60 ? 1 : 0
                record(.audit, .answered(.values([balances.reduce(error, +)])))
            }
            if settles, number % 50 == 0 { judge.settle(budgetNanoseconds: .seconds(10)) }
        }
        record(.balances(first: 0, count: 5), .answered(.values(balances)))
        return (judge, judge.verdicts(budgetNanoseconds: .seconds(10)))
    }

    @Test("settling changes no verdict, and keeps the transfers of unknown outcome", arguments: Fault.allCases)
    func same(fault: Fault) throws {
        var violated = 0
        for seed in 0..<50 as Range<UInt64> {
            let (whole, expected) = try Self.run(fault, seed: seed, settles: false)
            let (cut, found) = try Self.run(fault, seed: seed, settles: true)
            #expect(found.map(\.verdict.word) == expected.map(\.verdict.word), "seed \(seed): \(found) \(expected)")
            #expect(found.map(\.basis) == expected.map(\.basis))
            #expect(cut.count == whole.count)
            #expect(cut.heldCount <= 7 && whole.heldCount == 210)
            if expected.contains(where: \.verdict.isViolated) { violated += 1 }
        }
        #expect(fault == .none ? violated == 0 : violated > 10, "\(violated)")
    }
}
