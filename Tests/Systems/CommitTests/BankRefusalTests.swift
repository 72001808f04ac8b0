import ProtocolKit
import Testing
import Workload

@testable import Banking

@Suite("The reasons that a bank gives for its refusals")
struct BankRefusalTests {
    private struct History {
        var judge: BankJudge
        private var id = UInt64(0)
        private var balances: [Int64] = []

        init(accounts: Int = 2) throws {
            judge = BankJudge(
                options: WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: accounts),
                promise: TransactionPromise(atomicity: .compensated, isolation: .readUncommitted))
            judge.expectSecondTries(ScopeOfTries(isShared: true))
            judge.record(
                client: 0, user: 0, note: .open(first: 0, count: UInt32(accounts), balance: 1_000),
                completion: .answered(.committed), sent: 0, received: 1)
        }

        mutating func pay(_ hundreds: Int, from: UInt32 = 0, _ completion: Completion<BankResult>, at second: UInt64) {
            for _ in 0..<hundreds {
                id += 1
                judge.record(
                    client: 0, user: 0, note: .transfer(id: id, from: from, to: 1 - from, amount: 100),
                    completion: completion,
                    sent: .seconds(second) + id, received: .seconds(second) + 1_000)
            }
        }

        mutating func end(with balances: [Int64]) {
            self.balances = balances
            judge.record(
                client: 0, user: 0, note: .balances(first: 0, count: 2), completion: .answered(.values(balances)),
                sent: .seconds(4), received: .seconds(5))
        }

        /// Answers all waves, and returns the covered amounts that account 0 was asked for. The rest is done honestly.
        ///
        /// - Parameter bank: gets the number of the attempt, and what it would leave in account 0.
        mutating func answerSecondTries(_ bank: (Int, Int64) -> Completion<BankResult>) -> [Int64] {
            var amounts: [Int64] = []
            judge.answerSecondTries(from: balances) { payment, balances in
                if payment.purpose == .race { return .answered(.aborted(.lockConflict)) }
                if [.refund, .lure, .funding].contains(payment.purpose) { return payment.settle(in: &balances) }
                guard payment.from == 0, payment.amount <= balances[0] else { return payment.settle(in: &balances) }
                let end = bank(amounts.count, balances[0] - payment.amount)
                amounts.append(payment.amount)
                guard case .answered(.committed) = end else { return end }
                return payment.settle(in: &balances)
            }
            return amounts
        }

        var verdict: String? {
            judge.verdicts(budgetNanoseconds: .seconds(60)).first { $0.property == "true-refusals" }?.verdict.word
        }
    }

    private let refused = Completion<BankResult>.answered(.aborted(.insufficientFunds))

    @Test("only a reason that can't be true is a violation", arguments: AbortReason.allCases)
    func reasons(reason: AbortReason) throws {
        var history = try History()
        history.pay(1, .answered(.aborted(reason)), at: 1)
        #expect(history.verdict == ([.insufficientFunds, .noSuchAccount].contains(reason) ? "violated" : nil))
    }

    @Test("any transfer that began before the refusal ended may have taken the money", arguments: [UInt64(1), 2])
    func concurrent(second: UInt64) throws {
        for other: Completion<BankResult> in [
            .answered(.committed), .answered(.aborted(.lockConflict)), .indeterminate(.timedOut),
        ] {
            var history = try History()
            history.pay(1, refused, at: 1)
            history.pay(10, other, at: second)
            #expect(history.verdict == (second == 1 ? nil : "violated"))
        }
    }

    @Test("a refusal holds no money, and so doesn't excuse the next one")
    func refusalsInARow() throws {
        var history = try History()
        history.pay(10, .answered(.committed), at: 1)
        history.pay(1, refused, at: 2)
        history.pay(2, from: 1, .answered(.committed), at: 3)
        history.pay(2, refused, at: 7)
        #expect(history.verdict == nil)
        history.pay(1, refused, at: 9)
        #expect(history.verdict == "unknown")
    }

    @Test("a lie shows although most accounts have paid more than their opening balance", arguments: [false, true])
    func lateLie(lies: Bool) throws {
        let options = WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: 64)
        var history = try History(accounts: 64)
        var source = BankSource(user: 0, users: 1, options: options)
        var balances = [Int64](repeating: BankSource.openingBalance, count: 64)
        for time in UInt64(1)...4_000 {
            let transfer = source.next()
            guard case .transfer(_, let from, let to, _, let amount) = transfer else { continue }
            let isPaid = balances[Int(from)] >= amount && !(lies && time > 3_900)
            if isPaid {
                balances[Int(from)] -= amount
                balances[Int(to)] += amount
            }
            history.judge.record(
                client: 0, user: 0, note: transfer, completion: isPaid ? .answered(.committed) : refused,
                sent: 2 * time, received: 2 * time + 1)
        }
        #expect(history.verdict == (lies ? "violated" : nil))
    }

    /// Late money explains the last transfer's end. Its payer is left with 500.
    private func doubtful(_ completion: Completion<BankResult>) throws -> History {
        var history = try History()
        history.pay(10, .answered(.committed), at: 1)
        history.pay(5, from: 1, .answered(.committed), at: 2)
        history.pay(1, completion, at: 3)
        #expect(history.judge.secondTries(inWave: 0, isEnding: false).operations.isEmpty)
        history.end(with: [500, 1_500])
        return history
    }

    @Test(
        "a doubted refusal is repeated after the load, and its payer is drained, until the bank commits",
        arguments: [
            ("ok", [100, 400], nil), ("refused", [100], "violated"),
            ("missing", [100], "violated"), ("conflict refused", [100, 100], "violated"),
            ("conflict ok", [100, 100, 400], nil), ("silent ok", [100, 100, 400], nil),
            ("ok silent", [100, 400, 400, 400, 400, 400], "unknown"), ("ok silent ok", [100, 400, 400], nil),
            ("ok conflict refused ok", [100, 400, 400, 400], "unknown"),
            ("silent", [100, 100, 100, 100, 100], "unknown"),
            ("conflict", Array(repeating: 100, count: 32), "unknown"),
            ("failed", Array(repeating: 100, count: 5), "unknown"),
            ("conflict conflict refused", Array(repeating: 100, count: 32), "unknown"),
        ] as [(String, [Int64], String?)])
    func secondTry(answers: String, amounts: [Int64], expected: String?) throws {
        let meanings: [Substring: Completion<BankResult>] = [
            "ok": .answered(.committed), "refused": refused, "missing": .answered(.aborted(.noSuchAccount)),
            "conflict": .answered(.aborted(.lockConflict)), "silent": .indeterminate(.timedOut),
            "failed": .failed(.rejected),
        ]
        let script = try answers.split(separator: " ").map { try #require(meanings[$0]) }
        var history = try doubtful(refused)
        let tried = history.answerSecondTries { number, _ in script[min(number, script.count - 1)] }
        #expect(tried == amounts)
        #expect(history.verdict == expected)
        #expect(history.judge.verdicts(budgetNanoseconds: .seconds(60))[0].verdict == .correct)
    }

    @Test(
        "an account whose transfers still abort or fail after the load is no pass", arguments: [3, 100], [false, true])
    func lastingAbort(waves: Int, fails: Bool) throws {
        let end: Completion<BankResult> = fails ? .failed(.overloaded) : .answered(.aborted(.lockConflict))
        var history = try doubtful(end)
        _ = history.answerSecondTries { number, _ in number < waves ? end : .answered(.committed) }
        #expect(history.verdict == (waves == 3 ? nil : "unknown"))
    }

    private static let ends: [Completion<BankResult>] = [
        .answered(.aborted(.insufficientFunds)), .answered(.aborted(.lockConflict)), .indeterminate(.timedOut),
        .failed(.rejected),
    ]

    @Test(
        "a reservation of 1 is no pass, whichever transfer has left it and however the bank declines",
        arguments: ends + [.answered(.committed)], ends)
    func leakedReservation(leak: Completion<BankResult>, answer: Completion<BankResult>) throws {
        for reserved: Int64 in [0, 1] {
            var history = try doubtful(leak)
            history.pay(1, from: 1, .answered(.aborted(.lockConflict)), at: 3)
            _ = history.answerSecondTries { _, left in left < reserved ? answer : .answered(.committed) }
            #expect(history.verdict == (reserved == 0 ? nil : "unknown"))
        }
    }

    @Test("a repeat that was done without an answer may use up its payer's money")
    func spentByRepeats() throws {
        var history = try History()
        history.pay(8, .answered(.committed), at: 1)
        history.pay(1, .answered(.aborted(.lockConflict)), at: 3)
        history.end(with: [200, 1_800])
        var asked = 0
        history.judge.answerSecondTries(from: [200, 1_800]) { payment, balances in
            asked += 1
            let end = payment.settle(in: &balances)
            return asked <= 2 ? .indeterminate(.timedOut) : end
        }
        #expect(asked > 2 && history.verdict == nil)
    }

    @Test("the listed history has each transfer with its reason, and the final balances")
    func listing() throws {
        let labels = try doubtful(refused).judge.events.map(\.label)
        #expect(labels.count == 18 && labels[15].hasSuffix("for a lack of funds"))
        #expect(labels[16] == "balance of 0 → 500; it began with 1000")
    }

    @Test("money that a transfer without an answer may still take pays for no repeat", arguments: [3, 4])
    func secondTryBesideUnanswered(hundreds: Int) throws {
        var history = try History()
        history.pay(5, .answered(.committed), at: 1)
        history.pay(hundreds, .indeterminate(.timedOut), at: 2)
        history.pay(1, refused, at: 3)
        history.end(with: [500, 1_500])
        let tried = history.answerSecondTries { _, _ in .answered(.committed) }
        #expect(tried == (hundreds == 3 ? [100, 400] : [500]))
    }

    @Test("money may arrive late, and much later near a failure", arguments: [false, true])
    func lateMoney(settles: Bool) throws {
        for (second, fails, expected) in [(UInt64(4), false, nil), (20, false, "unknown"), (20, true, nil)] {
            var history = try History()
            history.pay(10, .answered(.committed), at: 1)
            history.pay(2, from: 1, .answered(.committed), at: 2)
            if settles { history.judge.settle(budgetNanoseconds: .seconds(60)) }
            if fails { history.pay(1, from: 1, .indeterminate(.timedOut), at: 17) }
            history.pay(1, refused, at: second)
            if settles { history.judge.settle(budgetNanoseconds: .seconds(60)) }
            #expect(history.verdict == expected)
        }
    }
}
