import ProtocolKit
import Testing
import Verification
import Workload

@testable import Banking

@Suite("A user who asks for money that is in doubt")
struct SpenderTests {
    private static let answers: [Character: Completion<BankResult>] = [
        "c": .answered(.committed), "f": .answered(.aborted(.insufficientFunds)),
        "a": .answered(.aborted(.lockConflict)), "?": .indeterminate(.disconnected), "-": .failed(.rejected),
    ]

    private func options() throws -> WorkloadOptions {
        var options = WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: 10)
        options.spentAccounts = 16
        options.quietAccounts = 26..<30
        return options
    }

    private func source(user: Int, users: Int) throws -> BankSource {
        BankSource(user: user, users: users, options: try options())
    }

    @Test(
        "after a payment without an answer its payer asks for nearly all, and then gets no more money",
        arguments: [
            ("ccc", "10:12 11:22 10:16"), ("c?-acc", "10:12 11:22 11:56 11:56 11:56 12:22"),
            ("?fc", "10:12 10:44 12:12"), ("????c", "10:12 10:44 10:44 10:44 12:12"),
            ("ca-fcc", "10:12 11:22 11:22 11:22 11:22 10:16"),
        ])
    func payments(answers: String, expected: String) throws {
        var source = try source(user: 0, users: 4)
        var ids: Set<UInt64> = []
        var payments: [String] = []
        for answer in answers {
            let operation = source.next()
            guard case .transfer(let id, let from, _, _, let amount) = operation else { continue }
            ids.insert(id)
            payments.append("\(from):\(amount)")
            _ = source.followUp(operation, try #require(Self.answers[answer]))
        }
        #expect(payments.joined(separator: " ") == expected)
        #expect(ids.count == answers.count)
    }

    @Test(
        "it audits and overdraws as the mix says, but not while a payment is in doubt",
        arguments: ["c", "?"] as [Character], [BankOperationKind.audit, .overdraft])
    func otherKinds(answer: Character, kind: BankOperationKind) throws {
        var options = try options()
        options.mix = try OperationMix(parsing: "transfer=1,\(kind.name)=9")
        var source = BankSource(user: 0, users: 4, options: options)
        var payment = source.next()
        while BankOperationKind(payment) == kind { payment = source.next() }
        _ = source.followUp(payment, try #require(Self.answers[answer]))
        let next = (0..<3).map { _ in BankOperationKind(source.next()) }
        #expect(next.contains(kind) == (answer == "c"))
    }

    @Test("a payer can afford each usual payment twice, so a check of funds hides no repeated debit")
    func affordable() throws {
        var source = try source(user: 0, users: 4)
        var balances: [UInt32: Int64] = [10: 50, 11: 50]
        for _ in 0..<200 {
            let operation = source.next()
            guard case .transfer(_, let from, let to, _, let amount) = operation else { continue }
            #expect(try #require(balances[from]) >= 2 * amount)
            balances[from]? -= amount
            balances[to]? += amount
            _ = source.followUp(operation, .answered(.committed))
        }
    }

    @Test("a saga isn't doubted because a spender has asked for too much", arguments: [0..<0, 0..<2])
    func exposure(spent: Range<Int>) {
        func transfer(from: UInt32, _ amount: Int64, _ outcome: TransferRecord.Outcome, at time: UInt64)
            -> TransferRecord
        {
            TransferRecord(
                transaction: time, from: from, to: 1 - from, receivers: 1, amount: amount, outcome: outcome, client: 0,
                invokedNanoseconds: time, returnedNanoseconds: outcome == .indeterminate ? .max : time + 1)
        }
        var floors = BalanceFloors(opening: [50, 50], spent: spent)
        floors.note(aborted: transfer(from: 1, 12, .aborted, at: 0))
        floors.check(among: [transfer(from: 0, 12, .indeterminate, at: 2), transfer(from: 0, 44, .committed, at: 4)])
        #expect(floors.exposed == (spent.isEmpty ? [0] : []))
    }

    @Test("its accounts open with so little that it needs no large amounts")
    func smallAmounts() throws {
        var source = try source(user: 0, users: 4)
        #expect(BankOperationKind(source.next()) == .transfer)
        #expect(
            BankSource.prologue(options: try options()) == [
                .open(first: 0, count: 10, balance: 1_000), .open(first: 10, count: 16, balance: 50),
                .open(first: 26, count: 4, balance: 1_000),
            ])
    }

    @Test("every user has accounts of its own", arguments: [1, 2, 4, 8])
    func accounts(spenders: Int) throws {
        var users = try (0..<spenders).map { try source(user: $0, users: spenders) }
        var owners: [UInt32: Set<Int>] = [:]
        for user in users.indices {
            // Without answers, a spender soon has no accounts left.
            for case .transfer(_, let from, let to, _, _) in (0..<100).map({ _ in users[user].next() }) {
                for account in [from, to] where account >= 10 { owners[account, default: []].insert(user) }
            }
        }
        #expect(owners.keys.sorted() == Array(10..<26))
        #expect(Set(owners.values) == Set((0..<spenders).map { [$0] }))
    }
}
