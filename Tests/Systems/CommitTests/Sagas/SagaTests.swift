import ByteCoding
import ProtocolKit
import Testing

@testable import Commit

@Suite("Sagas")
struct SagaTests {
    typealias Cluster = HandCluster<SagaSystem>

    @Test("the steps before a refused step are compensated, in either step order", arguments: ["payer", "payees"])
    func compensated(first: String) throws {
        let cluster = try Cluster([("first", first)])
        // Account 100 isn't open; 0, 1 and 2 are at different participants.
        let unknown = cluster.answer(to: .transfer(id: 1, from: 0, to: 100, amount: 10))
        #expect(unknown == .result(.aborted(.noSuchAccount)))
        #expect(cluster.answer(to: .transfer(id: 2, from: 0, to: 1, count: 3, amount: 400)) == poor)
        #expect(cluster.balances == Array(repeating: 1_000, count: 12))
        #expect(cluster.answer(to: .transfer(id: 3, from: 0, to: 1, count: 3, amount: 100)) == .result(.committed))
        #expect(cluster.balances == [700, 1_100, 1_100, 1_100] + Array(repeating: 1_000, count: 8))
    }

    private let poor = BankResponse.result(.aborted(.insufficientFunds))

    @Test("an overdue step is compensated even if it never arrived, and refused if it arrives later")
    func overdue() throws {
        let cluster = try Cluster()
        let transfer = cluster.ask(.transfer(id: 1, from: 0, to: 1, amount: 10))
        let late = try #require(cluster.messages.first)
        cluster.loseMessages()
        cluster.wait(milliseconds: 2_000)
        cluster.settle()
        #expect(cluster.answers[transfer] == .result(.aborted(.unavailable)))
        cluster.send(late)
        cluster.settle()
        #expect(cluster.balances == Array(repeating: 1_000, count: 12))
    }

    @Test("the last step is the point of no return: it is retried until it succeeds")
    func pointOfNoReturn() throws {
        let cluster = try Cluster()
        let transfer = cluster.ask(.transfer(id: 1, from: 0, to: 1, amount: 10))
        _ = cluster.deliver()
        _ = cluster.deliver()
        for _ in 0..<10 {
            cluster.loseMessages()
            cluster.wait(milliseconds: 2_000)
        }
        #expect(cluster.answers[transfer] == nil)
        cluster.settle()
        #expect(cluster.answers[transfer] == .result(.committed))
    }

    @Test(
        "a repeatedly refused compensation is parked, listed, kept across a restart, and retried manually"
    )
    func parked() throws {
        let cluster = try Cluster([("first", "payees"), ("retries", "2")])
        let transfer = cluster.ask(.transfer(id: 1, from: 0, to: 1, amount: 5_000))
        // The payee has the money. Before the payer's refusal is known, the payee spends it.
        _ = cluster.deliver()
        #expect(cluster.answer(to: .transfer(id: 2, from: 1, to: 2, amount: 5_500)) == .result(.committed))
        #expect(cluster.answers[transfer] == .result(.aborted(.parked)))
        #expect(cluster.balances == nil, "the accounts of a parked saga can't be read")
        #expect(cluster.answer(to: .balances(first: 3, count: 2)) == .result(.values([1_000, 1_000])))

        cluster.restart(0)
        let parked = cluster.answer(to: .parked)?.values ?? []
        #expect(parked.count == 1)
        let retry = LongLivedRequest.retry(number: UInt64(bitPattern: try #require(parked.first)))
        #expect(cluster.answer(to: retry) == .result(.aborted(.parked)), "the payee still lacks the money")
        #expect(cluster.answer(to: .transfer(id: 3, from: 2, to: 1, amount: 5_500)) == .result(.committed))
        #expect(cluster.answer(to: retry) == .result(.committed))
        #expect(cluster.answer(to: .parked) == .result(.values([])))
        #expect(cluster.balances == Array(repeating: 1_000, count: 12))
        let reason = cluster.answer(to: retry)?.rejection ?? ""
        #expect(reason.contains("PARKED"))
    }

    @Test("a log from a cluster with more participants is refused")
    func foreignLog() throws {
        let cluster = try Cluster()
        let record = StandingRecord(
            number: TransactionID(4), kind: .transaction, participants: [NodeSet(0), NodeSet(7)],
            work: .pay(Payment(from: 0, to: 7, amount: 1)))
        cluster.forge(
            LogRecord(index: LogIndex(1_000), tag: 4, kind: RecordKind.begin.rawValue, payload: record.encoded()), at: 0
        )
        cluster.restart(0)
        #expect(cluster.halts.first?.contains("another cluster") == true, "\(cluster.halts)")
    }
}
