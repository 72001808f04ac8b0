import ProtocolKit
import Testing

@testable import Commit

/// TCC's three pitfalls on an unreliable network, tested at one participant.
@Suite("Try, confirm, cancel")
struct ReservationTests {
    /// A participant that keeps account 0 with 1,000.
    private final class Participant {
        var ledger: Ledger
        var effects = Effects<TryConfirmCancel>()

        init(_ mutation: String? = nil) throws {
            let settings = try TryConfirmCancelSystem(options: VariantOptions(), mutation: mutation).settings
            ledger = Ledger(node: NodeID(1), sharding: Sharding(participants: 2), settings: settings)
            _ = ask(4, .transaction, .open(first: 0, count: 1, balance: 1_000))
        }

        func ask(
            _ number: UInt64, _ kind: LocalTransaction.Kind, _ work: Work = .pay(Payment(from: 0, to: 1, amount: 10)),
            oldest: UInt64 = 4
        ) -> LocalAnswer.Result {
            let question = LocalTransaction(
                number: TransactionID(number), kind: kind, oldest: TransactionID(oldest), work: work)
            _ = ledger.heed(question)
            return ledger.execute(ExecutionRecord(transaction: question, message: .zero), &effects).result
        }

        var balance: Int64? { ledger.accounts.balances.first ?? nil }
    }

    @Test("a local transaction that arrives twice is executed once")
    func twice() throws {
        let participant = try Participant()
        for _ in 0..<2 { #expect(participant.ask(8, .try) == .done) }
        #expect(participant.balance == 990)
        for _ in 0..<2 { #expect(participant.ask(8, .cancel) == .done) }
        #expect(participant.balance == 1_000)
        #expect(participant.ask(12, .try) == .done)
        for _ in 0..<2 { #expect(participant.ask(12, .confirm) == .done) }
        #expect(participant.balance == 990)

        let careless = try Participant("repeat-compensation")
        #expect(careless.ask(8, .try) == .done)
        for _ in 0..<2 { #expect(careless.ask(8, .cancel) == .done) }
        #expect(careless.balance == 1_010, "the planted fault gives the money back twice")
    }

    @Test("a cancel whose try never came succeeds and changes nothing")
    func emptyCancel() throws {
        let participant = try Participant()
        #expect(participant.ask(8, .cancel) == .done)
        #expect(participant.balance == 1_000)
        let careless = try Participant("refuse-empty-cancel")
        #expect(careless.ask(8, .cancel) != .done, "with the planted fault the coordinator never comes to an end")
    }

    @Test("a try that comes after its cancel is refused")
    func lateTry() throws {
        let participant = try Participant()
        #expect(participant.ask(8, .cancel) == .done)
        #expect(participant.ask(8, .try) == .refused(.unavailable))
        #expect(participant.balance == 1_000)
        let careless = try Participant("accept-late-try")
        #expect(careless.ask(8, .cancel) == .done && careless.ask(8, .try) == .done)
        #expect(careless.balance == 990, "the planted fault reserves money for ever")
    }

    @Test("a refusal is final, and a transaction that has ended everywhere is forgotten and not executed again")
    func memory() throws {
        let participant = try Participant()
        let much = Work.pay(Payment(from: 0, to: 1, amount: 1_500))
        #expect(participant.ask(8, .try, much) == .refused(.insufficientFunds))
        #expect(participant.ask(12, .transaction, .pay(Payment(from: 1, to: 0, amount: 1_000))) == .done)
        #expect(participant.ask(8, .try, much) == .refused(.unavailable), "now there would be enough")
        #expect(participant.ask(16, .try, oldest: 16) == .done)
        #expect(participant.ask(8, .try, much) == .forgotten)
        #expect(participant.ask(12, .compensation) == .forgotten)
        #expect(participant.balance == 1_990)
    }
}
