import ProtocolKit
import Testing
import Workload

@testable import Banking

@Suite("The reasons that a bank gives for its refusals")
struct BankRefusalTests {
    private struct History {
        var judge: BankJudge
        private var id = UInt64(0)

        init(accounts: Int = 2) throws {
            judge = BankJudge(
                options: WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: accounts),
                promise: TransactionPromise(atomicity: .compensated, isolation: .readUncommitted))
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
            judge.record(
                client: 0, user: 0, note: .balances(first: 0, count: 2), completion: .answered(.values(balances)),
                sent: .seconds(4), received: .seconds(5))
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

    @Test(
        "a refusal that late money explains is tried again after the load, and its payer is drained",
        arguments: [(nil, nil), (0, "violated"), (1, "unknown")] as [(Int?, String?)])
    func secondTry(refusedWave: Int?, expected: String?) throws {
        var history = try History()
        history.pay(10, .answered(.committed), at: 1)
        history.pay(5, from: 1, .answered(.committed), at: 2)
        history.pay(1, refused, at: 3)
        #expect(history.judge.secondTries.isEmpty)
        history.end(with: [500, 1_500])
        let tries = history.judge.secondTries.joined().compactMap { $0 as? BankOperation }
        #expect(
            tries == [
                .transfer(id: 16 | 2 << 30, from: 0, to: 1, amount: 100),
                .transfer(id: 16 | 3 << 30, from: 0, to: 1, amount: 400),
            ])
        for (wave, transfer) in tries.enumerated() {
            history.judge.record(
                client: 0, user: 0, note: transfer, completion: wave == refusedWave ? refused : .answered(.committed),
                sent: .seconds(6), received: .seconds(7))
        }
        #expect(history.verdict == expected)
        #expect(history.judge.verdicts(budgetNanoseconds: .seconds(60))[0].verdict == .correct)
    }

    @Test("money that a transfer without an answer may still take pays for no second try", arguments: [3, 4])
    func secondTryBesideUnanswered(hundreds: Int) throws {
        var history = try History()
        history.pay(5, .answered(.committed), at: 1)
        history.pay(hundreds, .indeterminate(.timedOut), at: 2)
        history.pay(1, refused, at: 3)
        history.end(with: [500, 1_500])
        #expect(history.judge.secondTries[0].count == (hundreds == 3 ? 1 : 0))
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
