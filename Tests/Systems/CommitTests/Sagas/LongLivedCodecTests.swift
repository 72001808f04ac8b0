import ByteCoding
import ProtocolKit
import Testing
import Workload

@testable import Commit

@Suite("Messages and commands of long-lived transactions")
struct LongLivedCodecTests {
    private static func ask(_ number: UInt64, _ kind: LocalTransaction.Kind, _ work: Work) -> LongLivedMessage {
        .ask(LocalTransaction(number: TransactionID(number), kind: kind, oldest: TransactionID(4), work: work))
    }

    private static func answer(_ result: LocalAnswer.Result) -> LongLivedMessage {
        .answer(LocalAnswer(number: TransactionID(8), kind: .try, result: result))
    }

    static let samples: [LongLivedMessage] = [
        ask(1 << 62, .transaction, .pay(Payment(from: 0, to: 1, amount: 1 << 32))),
        ask(4, .compensation, .pay(Payment(from: 5, to: 16_777_000, count: 216, amount: 1))),
        ask(8, .transaction, .open(first: 1, count: 1 << 20, balance: 0)),
        ask(12, .rest, .read(first: 1, count: 1_000)),
        ask(16, .read, .read(first: 0, count: 0)), answer(.done), answer(.refused(.parked)), answer(.forgotten),
        answer(.values([.min, 0, .max])),
    ]

    @Test("a message round-trips, and truncated or padded encodings are rejected", arguments: samples)
    func messages(message: LongLivedMessage) throws { try checkCoding(of: message) }

    @Test("decoding corrupt bytes never traps")
    func damaged() {
        var random = SeededGenerator(seed: 1)
        for _ in 0..<5_000 {
            var bytes = Self.samples[random.below(Self.samples.count)].encoded().array
            bytes[random.below(bytes.count)] = UInt8(random.below(256))
            _ = try? LongLivedMessage(decoding: Bytes(bytes))
            _ = try? StandingRecord(decoding: Bytes(Array(bytes.dropFirst())))
        }
    }

    @Test("a local transaction is rejected if its kind and work don't match or its number is invalid")
    func mixedUp() {
        let wrong = [
            Self.ask(4, .read, .open(first: 0, count: 1, balance: 0)),
            Self.ask(4, .transaction, .read(first: 0, count: 1)),
            Self.ask(5, .transaction, .open(first: 0, count: 1, balance: 0)),
        ]
        for message in wrong { #expect(throws: WireError.self) { try LongLivedMessage(decoding: message.encoded()) } }
    }

    @Test(
        "a request is read back as it was written",
        arguments: [
            LongLivedRequest.parked, .retry(number: 4), .retry(number: 1 << 63), .bank(BankRequest(.audit)),
        ])
    func requests(request: LongLivedRequest) throws { #expect(try readBack(request) == request) }
}
