import ProtocolKit
import Testing
import Verification
import Workload

@testable import Banking

@Suite("After the load, each account receives money and spends exactly its balance")
struct BankDrainTests {
    private let conflict = Completion<BankResult>.answered(.aborted(.lockConflict))

    /// The verdicts that aren't `correct`, after a load without a flaw.
    private func objections(
        accounts: Int = 5, opening: [Int64]? = nil, prefix: String = "run", aborts: Int = 0, lastWave: Int = .max,
        outage: Range<Int> = 0..<0, hidesDebts: Bool = false, inspect: ([JudgedProperty]) -> Void = { _ in },
        ask: (BankJudge) -> Void = { _ in },
        _ bank: (AskedPayment, inout [Int64]) -> Completion<BankResult>
    ) throws
        -> [String]
    {
        var options = WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: accounts)
        options.keyPrefix = prefix
        var judge = BankJudge(
            options: options,
            promise: TransactionPromise(atomicity: .compensated, isolation: .readUncommitted))
        judge.expectSecondTries(ScopeOfTries(isShared: true))
        func record(_ operation: BankOperation, _ result: BankResult) {
            let time = UInt64(judge.count)
            judge.record(client: 0, user: 0, note: operation, completion: .answered(result), sent: 0, received: time)
        }
        let count = UInt32(accounts)
        record(.open(first: 0, count: count, balance: 1_000), .committed)
        let final = opening ?? [Int64](repeating: 1_000, count: accounts)
        record(.balances(first: 0, count: count), .values(final))
        for from in 0..<count {
            record(.transfer(id: UInt64(from), from: from, to: (from + 1) % count, amount: 1), .committed)
        }
        for number in 0..<aborts {
            record(.transfer(id: UInt64(accounts + number), from: 0, to: 1, amount: 1), .aborted(.lockConflict))
        }
        record(.balances(first: 0, count: count), .values(final))
        judge.answerSecondTries(from: final, endingAt: lastWave, outage: outage, hidesDebts: hidesDebts, bank)
        let verdicts = judge.verdicts(budgetNanoseconds: .seconds(60))
        inspect(verdicts)
        ask(judge)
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

    @Test("the money is paid back, whatever the funds show", arguments: 0..<5, [Int64(-1), 0, 1])
    func refunds(account: Int, credit: Int64) throws {
        let opening: [Int64] = [700, 50_000, 0, 300, 9]
        var left: [Int64] = []
        let found = try objections(opening: opening) { payment, balances in
            defer { left = balances }
            return payment.settle(in: &balances, credit: payment.from == account && !payment.isRefund ? credit : 0)
        }
        #expect(left == opening)
        #expect(found.isEmpty == (credit == 0))
    }

    @Test("money that can't be paid back is no pass")
    func failedRefund() throws {
        #expect(try objections { $0.isRefund ? conflict : $0.settle(in: &$1) } == ["true-refusals unknown"])
    }

    @Test("empty accounts get money for their turn", arguments: 0..<5, [Int64(-1), 0, 1])
    func emptyAccounts(account: Int, credit: Int64) throws {
        for opening: [Int64] in [[0, 0, 0, 0, 9], [9, 0, 0, 0, 0]] {
            let found = try objections(opening: opening) { $0.settle(in: &$1, credit: $0.from == account ? credit : 0) }
            #expect(found.isEmpty == (credit == 0))
        }
    }

    @Test("accounts that no transfer can empty are no pass")
    func richAccounts() throws {
        let found = try objections(opening: Array(repeating: 1 << 40, count: 5)) { $0.settle(in: &$1) }
        #expect(found == ["true-refusals unknown"])
    }

    @Test("two runs on one server share no id")
    func ids() throws {
        var ids: [UInt64] = []
        for prefix in ["first", "second"] {
            _ = try objections(prefix: prefix) {
                ids.append($0.id)
                return $0.settle(in: &$1)
            }
        }
        #expect(ids.count > 20 && Set(ids).count == ids.count && ids.allSatisfy { $0 <= Int64.max })
    }

    @Test("conflicts hide no overdraft in a bank that gives no reasons", arguments: [Int64(0), 1])
    func noReasons(credit: Int64) throws {
        var asked = 0
        let found = try objections(aborts: 20) { payment, balances in
            if payment.from == 3 { asked += 1 }
            let own = payment.from == 3 && asked >= 10 ? credit : 0
            return payment.amount > balances[payment.from] + own ? conflict : payment.settle(in: &balances, credit: own)
        }
        #expect(found == (credit == 0 ? [] : ["no-overdraft violated"]))
    }

    @Test("a check of funds without a lock is a violation, also behind a limit", arguments: 0..<5, [Int64(300), .max])
    func doubleSpend(account: Int, limit: Int64) throws {
        let found = try objections { payment, balances in
            guard payment.amount <= limit else { return conflict }
            let stale = payment.from == account ? payment.unlockedBalance - balances[account] : 0
            return payment.settle(in: &balances, credit: stale)
        }
        #expect(found == ["no-overdraft violated"])
    }

    @Test("aborts in the first races hide no double spend", arguments: [3, 4, 12])
    func abortedRaces(aborts: Int) throws {
        var asked = 0
        let found = try objections { payment, balances in
            guard payment.from == 2, payment.purpose == .race else { return payment.settle(in: &balances) }
            asked += 1
            if asked <= aborts { return conflict }
            return payment.settle(in: &balances, credit: payment.unlockedBalance - balances[2])
        }
        #expect(found == ["no-overdraft violated"])
    }

    @Test("a bank may abort all payments of a race, but races that only fail are no pass", arguments: 0..<3)
    func racesWithoutCommit(way: Int) throws {
        let ends = [conflict, .failed(.overloaded), .indeterminate(.timedOut)]
        let found = try objections { $0.purpose == .race ? ends[way] : $0.settle(in: &$1) }
        #expect(found == (way == 0 ? [] : ["true-refusals unknown"]))
    }

    @Test("every account has a race", arguments: [(300, Int64(1_000)), (4, 1), (4, 2)])
    func racesOfAll(accounts: Int, balance: Int64) throws {
        let found = try objections(accounts: accounts, opening: Array(repeating: balance, count: accounts)) {
            $0.settle(in: &$1, credit: $0.from == accounts - 2 ? $0.unlockedBalance - $1[$0.from] : 0)
        }
        #expect(found == ["no-overdraft violated"])
    }

    @Test("a race reaches two workers of a bank that picks them by id", arguments: UInt64(2)...8, [UInt64(0), 32])
    func workers(count: UInt64, shift: UInt64) throws {
        var workers: Set<UInt64> = []
        _ = try objections {
            if $0.purpose == .race, $0.from == 0 { workers.insert(($0.id >> shift) % count) }
            return $0.settle(in: &$1)
        }
        #expect(workers.count > 1)
    }

    @Test("a double spend of only small amounts is a violation", arguments: [Int64(3), 20, 100])
    func smallDoubleSpend(limit: Int64) throws {
        let found = try objections {
            $0.settle(in: &$1, credit: $0.amount <= limit ? $0.unlockedBalance - $1[$0.from] : 0)
        }
        #expect(found == ["no-overdraft violated"])
    }

    @Test("the check goes on after an outage, and the money is paid back", arguments: 0..<40)
    func outage(start: Int) throws {
        let opening = [Int64](repeating: 1_000, count: 5)
        var left = opening
        let found = try objections(outage: start..<start + 200) { payment, balances in
            defer { left = balances }
            return payment.settle(in: &balances)
        }
        #expect(left == opening)
        #expect(found.isEmpty)
    }

    @Test("a bank that stays down gets a list of the balances to restore")
    func lastingOutage() throws {
        var warning = ""
        let found = try objections(
            outage: 6..<1_000, ask: { warning = $0.warningOfLateTries ?? "" }, { $0.settle(in: &$1) })
        #expect(found == ["true-refusals unknown"])
        #expect(warning.contains(" 0=1000 1=1000"))
    }

    @Test("a user learns of transfers that may still happen, and of the balances", arguments: [false, true])
    func unanswered(losesOne: Bool) throws {
        var judge: BankJudge?
        var asked = 0
        func bank(_ payment: AskedPayment, _ balances: inout [Int64]) -> Completion<BankResult> {
            asked += 1
            return losesOne && asked == 1 ? .indeterminate(.timedOut) : payment.settle(in: &balances)
        }
        _ = try objections(accounts: 2, ask: { judge = $0 }, bank)
        let end = ": 501 from account 0 to account 1; balances to restore, as ACCOUNT=BALANCE: 0=1000 1=1000"
        #expect(judge?.warningOfLateTries?.hasSuffix(end) == (losesOne ? true : nil))
        #expect(
            judge?.noticeOfUndoing(during: WaveOfTries())?.contains(" 0=1000 1=1000\n") == true)
    }

    @Test(
        "spending money that is only on its way is no pass, and a saga that waits gets it back",
        arguments: [false, true])
    func lure(waits: Bool) throws {
        var left: [Int64] = []
        let found = try objections(accounts: 8, hidesDebts: waits) { payment, balances in
            defer { left = balances }
            return payment.settle(in: &balances, credit: payment.hasIncoming && payment.purpose != .lure ? 1 : 0)
        }
        #expect(found == [waits ? "true-refusals unknown" : "no-overdraft violated"])
        #expect(left.allSatisfy { $0 == 1_000 })
    }

    @Test("spending a funded credit that then aborts is a violation", arguments: [Int64(0), 1])
    func relay(credit: Int64) throws {
        var lures = 0
        let found = try objections(accounts: 8, aborts: 1) { payment, balances in
            if payment.isFundedLure { lures += 1 }
            if payment.isFundedLure, lures == 7 { return conflict }
            return payment.settle(in: &balances, credit: payment.purpose == .relay && payment.hasIncoming ? credit : 0)
        }
        #expect(found == (credit == 0 ? [] : ["no-overdraft violated"]))
    }

    @Test("no wave has opposite transfers, which could deadlock", arguments: [3, 4, 5, 16])
    func deadlocks(accounts: Int) throws {
        var routes: Set<[Int]> = []
        var purposes: Set<SecondTry.Purpose?> = []
        let found = try objections(accounts: accounts, aborts: 1) {
            routes.insert([$0.wave, $0.from, $0.to])
            purposes.insert($0.purpose)
            return $0.settle(in: &$1)
        }
        #expect(found.isEmpty && purposes.isSuperset(of: [.lure, .relay]))
        #expect(routes.filter { routes.contains([$0[0], $0[2], $0[1]]) }.isEmpty)
    }

    @Test("relays go on when a payer has run out of money", arguments: 2...5)
    func poorPayer(accounts: Int) throws {
        var lures = 0
        let found = try objections(accounts: accounts, opening: Array(repeating: 10, count: accounts), aborts: 1) {
            if $0.isFundedLure { lures += 1 }
            return $0.settle(in: &$1)
        }
        #expect(found.isEmpty && lures >= 12)
    }

    @Test("relays that are cut short or only fail are no pass")
    func missingRelays() throws {
        var first = Int.max
        let whole = try objections(aborts: 1) {
            if $0.purpose == .relay { first = min(first, $0.wave) }
            return $0.settle(in: &$1)
        }
        #expect(whole.isEmpty)
        for lastWave in [first, first + 2] {
            #expect(try objections(aborts: 1, lastWave: lastWave) { $0.settle(in: &$1) } == ["true-refusals unknown"])
        }
        let failing = try objections(aborts: 1) {
            $0.isFundedLure ? .failed(.overloaded) : $0.settle(in: &$1)
        }
        #expect(failing == ["true-refusals unknown"])
    }

    @Test("an interruption isn't blamed on the bank")
    func interruption() throws {
        var last: Verdict?
        _ = try objections(lastWave: 4, inspect: { last = $0.last?.verdict }, { $0.settle(in: &$1) })
        #expect(
            last == .unknown(reason: "the trial ended before each account had paid and received money after the load"))
    }

    @Test("a check that is cut short pays the money back, and is no pass", arguments: 0..<16)
    func cutShort(lastWave: Int) throws {
        var left = [Int64](repeating: 1_000, count: 5)
        let found = try objections(lastWave: lastWave) { payment, balances in
            defer { left = balances }
            return payment.settle(in: &balances)
        }
        #expect(left.allSatisfy { $0 == 1_000 })
        #expect(found == ["true-refusals unknown"])
    }

    @Test("a debt from before the load is neither a violation nor a pass")
    func debt() throws {
        #expect(try objections(opening: [9, -50, 9, 9, 9]) { $0.settle(in: &$1) } == ["no-overdraft unknown"])
    }

    @Test("pieces grow towards the bank's limit")
    func largePieces() throws {
        let found = try objections(accounts: 2, opening: [100_000, 100_000]) {
            $0.amount > 10_000 ? conflict : $0.settle(in: &$1)
        }
        #expect(found.isEmpty)
    }

    @Test("a lock on the payee doesn't hide a double spend", arguments: 1..<4)
    func payeeLock(account: Int) throws {
        var payees: Set<Int> = []
        let found = try objections { payment, balances in
            let overlaps = payment.purpose == .race && payment.from == account && payees.insert(payment.to).inserted
            return payment.settle(in: &balances, credit: overlaps ? payment.unlockedBalance - balances[account] : 0)
        }
        #expect(found == ["no-overdraft violated"])
    }

    @Test("an honest bank with aborts and lost answers passes, and gets all money back", arguments: UInt64(0)..<20)
    func unreliable(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var left: [Int64] = []
        let found = try objections(accounts: 9) { payment, balances in
            defer { left = balances }
            let end = random.chance(0.3) ? conflict : payment.settle(in: &balances)
            return random.chance(0.1) ? .indeterminate(.timedOut) : end
        }
        #expect(found.isEmpty)
        #expect(left == Array(repeating: 1_000, count: 9))
    }

    @Test("a wrong balance keeps no other account from its refund")
    func refundsBesideLoss() throws {
        var left: [Int64] = []
        let found = try objections(accounts: 8) { payment, balances in
            defer { left = balances }
            if payment.from == 0, payment.purpose == .drain { balances[1] -= 1 }
            return payment.settle(in: &balances)
        }
        #expect(found == ["compensated violated"])
        #expect(left[4...].allSatisfy { $0 == 1_000 })
    }

    @Test("a check that would need too many pieces ends early")
    func tooManyPieces() throws {
        var asked = 0
        let found = try objections(accounts: 2, opening: [1_000_000, 1_000_000]) {
            asked += 1
            return $0.amount > 1_000 ? conflict : $0.settle(in: &$1)
        }
        #expect(found == ["true-refusals unknown"] && asked < 100)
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
            guard payment.from == 0, payment.purpose != .race, payment.amount <= balances[0] else {
                return payment.settle(in: &balances)
            }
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
            if hasLimit ? payment.amount > 700 : payment.from == 1 && asked < 10 { return conflict }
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
            $0.amount > 300 ? conflict : $0.settle(in: &$1, credit: $0.from == 1 ? -reserved : 0)
        }
        #expect(found == (reserved == 0 ? [] : ["true-refusals unknown"]))
    }
}
