import ProtocolKit
import Testing
import Verification
import Workload

@testable import Banking
@testable import Commit

@Suite("The evidence for a bank's verdicts")
struct BankEvidenceTests {
    private static let promise = TransactionPromise(atomicity: .atomic, isolation: .serializable)

    /// A history of a bank with two accounts.
    private struct History {
        var judge: BankJudge
        private var id = UInt64(0)

        init(mix: String = BankService.defaultMix, keyPrefix: String? = nil) throws {
            let options = WorkloadOptions(mix: try OperationMix(parsing: mix), keyCount: 2, keyPrefix: keyPrefix)
            judge = BankJudge(options: options, promise: BankEvidenceTests.promise)
            record(.open(first: 0, count: 2, balance: 1_000), .committed, 0...1)
        }

        mutating func record(_ operation: BankOperation, _ result: BankResult, _ time: ClosedRange<UInt64>) {
            judge.record(
                client: 0, user: 0, note: operation, completion: .answered(result), sent: time.lowerBound,
                received: time.upperBound)
        }

        mutating func pay(_ amount: Int64, _ result: BankResult = .committed) {
            id += 1
            record(.transfer(id: id, from: 0, to: 1, amount: amount), result, 10...20)
        }

        /// Ends with the final balances and an audit at rest.
        mutating func end(_ balances: [Int64], audit: Int64 = 2_000) -> [JudgedProperty] {
            record(.balances(first: 0, count: 2), .values(balances), 100...101)
            record(.audit, .values([audit]), 102...103)
            return judge.verdicts(budgetNanoseconds: .seconds(60))
        }
    }

    private static func words(_ verdicts: [JudgedProperty]) -> [String] {
        verdicts.map { "\($0.property) \($0.verdict.word)" }
    }

    @Test("isolation is claimed only from an audit during a transfer that committed")
    func isolation() throws {
        for (time, isTested) in [(UInt64(2)...9, false), (21...30, false), (15...30, true), (5...11, true)] {
            var history = try History()
            history.pay(5)
            history.record(.audit, .values([2_000]), time)
            let verdicts = history.end([995, 1_005])
            let expected = ["atomic correct", "money-conserved correct"] + (isTested ? ["isolated correct"] : [])
            #expect(Self.words(verdicts) == expected)
            #expect(Self.promise.name(shownBy: verdicts) == (isTested ? "atomic, serializable" : "atomic"))
        }
    }

    @Test("the funds check is claimed only from refused overdrafts, and an overdrawn account violates it")
    func funds() throws {
        var refusing = try History()
        refusing.pay(5)
        refusing.pay(BankRequest.amountLimit, .aborted(.insufficientFunds))
        let verdicts = refusing.end([995, 1_005])
        let verdict = try #require(verdicts.last)
        #expect(verdict.property == "no-overdraft" && verdict.verdict.isCorrect && verdict.basis.hasPrefix("1 of 1 "))

        var paying = try History()
        paying.pay(2_001)
        #expect(Self.words(paying.end([-1_001, 3_001])).last == "no-overdraft violated")

        var draining = try History(mix: "transfer")
        for _ in 0..<11 { draining.pay(100) }
        #expect(Self.words(draining.end([-100, 2_100])).last == "no-overdraft violated")
    }

    @Test("an account that ends below zero comes with its last payments")
    func lastPayments() throws {
        var history = try History()
        history.pay(1_000)
        history.pay(1, .aborted(.lockConflict))
        history.pay(1_000)
        let example = history.end([-1_000, 3_000]).compactMap(\.verdict.counterexample).first
        #expect(example?.summary == "overdraft: account 0 ends at -1000" && example?.events.count == 2)
    }

    @Test("a run in which nothing was done, or everything aborted, has no verdict")
    func vacuous() throws {
        var idle = try History(mix: "audit")
        let verdicts = idle.end([1_000, 1_000])
        #expect(verdicts.allSatisfy(\.verdict.isUnknown) && verdicts[0].verdict.reason?.contains("--mix") == true)
        var aborting = try History()
        aborting.pay(5, .aborted(.lockConflict))
        aborting.pay(BankRequest.amountLimit, .aborted(.insufficientFunds))
        aborting.record(.audit, .values([2_000]), 15...30)
        let aborted = aborting.end([1_000, 1_000])
        #expect(Self.words(aborted) == ["atomic unknown", "money-conserved unknown"])
    }

    @Test("servers that others have used are judged from the balances that the run found", arguments: [true, false])
    func usedBefore(isRead: Bool) throws {
        var history = try History(keyPrefix: "run")
        if isRead {
            history.record(.balances(first: 0, count: 2), .values([300, 400]), 2...3)
            history.record(.audit, .values([5_000]), 4...5)
        }
        history.pay(5)
        let verdicts = history.end([295, 405], audit: 5_000)
        #expect(verdicts.map(\.verdict.word) == (isRead ? ["correct", "correct"] : ["unknown", "unknown"]))
    }

    @Test("a long chain of unanswered transfers is explained account by account", arguments: [Int64(0), 1])
    func chain(error: Int64) {
        var random = SeededGenerator(seed: 1)
        var final = [Int64](repeating: 1_000, count: 101)
        let transfers = (UInt32(0)..<301).map { number in
            let (from, amount) = (number / 3 % 100, Int64(1 + random.below(100)))
            if number == 300 || random.chance(0.5) {
                final[Int(from)] -= amount
                final[Int(from) + 1] += amount
            }
            return TransferRecord(
                transaction: UInt64(number), from: from, to: from + 1, amount: amount,
                outcome: number == 300 ? .committed : .indeterminate, client: 0, invokedNanoseconds: 0,
                returnedNanoseconds: .max)
        }
        final[30] -= error
        final[70] += error
        let history = BankHistory(
            initialBalances: Array(repeating: 1_000, count: 101), finalBalances: final, transfers: transfers)
        #expect(AtomicityChecker.check(history).word == (error == 0 ? "correct" : "violated"))
    }

    @Test(
        "equal transfers without an answer count by their number, up to a limit",
        arguments: [(30, Int64(8), "correct"), (30, 7, "violated"), (30, 32, "violated"), (62, 8, "unknown")])
    func equalTransfers(count: Int, moved: Int64, verdict: String) {
        // Half of them go each way, and two more have committed.
        let transfers = (0..<UInt32(count + 2)).map { number in
            TransferRecord(
                transaction: UInt64(number), from: number % 2, to: 1 - number % 2, amount: 2,
                outcome: number < 2 ? .committed : .indeterminate, client: 0, invokedNanoseconds: 0,
                returnedNanoseconds: .max)
        }
        let history = BankHistory(
            initialBalances: [100, 100], finalBalances: [100 - moved, 100 + moved], transfers: transfers)
        #expect(AtomicityChecker.check(history).word == verdict)
    }

    @Test("unanswered transfers that share no account are explained group by group", arguments: [Int64(0), 1])
    func groups(error: Int64) {
        // Thirty pairs of accounts, each with two unanswered transfers, of which the first has happened.
        let transfers = (UInt32(0)..<61).map { number in
            TransferRecord(
                transaction: UInt64(number), from: number & ~1, to: number | 1, amount: number % 2 == 0 ? 10 : 25,
                outcome: number == 60 ? .committed : .indeterminate, client: 0, invokedNanoseconds: 0,
                returnedNanoseconds: .max)
        }
        var final = (0..<62).map { Int64($0 % 2 == 0 ? 90 : 110) }
        (final[30], final[31]) = (final[30] - error, final[31] + error)
        let history = BankHistory(
            initialBalances: Array(repeating: 100, count: 62), finalBalances: final, transfers: transfers)
        #expect(AtomicityChecker.check(history).word == (error == 0 ? "correct" : "violated"))
    }
}
