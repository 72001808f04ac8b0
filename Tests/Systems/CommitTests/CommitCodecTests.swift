import ByteCoding
import ProtocolKit
import Testing
import Workload

@testable import Banking
@testable import Commit

@Suite("Messages and commands of two-phase commit")
struct CommitCodecTests {
    static let samples: [TwoPhaseMessage] = [
        CommitBench.begin(1 << 60, age: 3, .pay(Payment(from: 0, to: 1, amount: 1 << 32)), oldest: 2),
        CommitBench.begin(1, .pay(Payment(from: 5, to: 16_777_000, count: 216, amount: 1)), deciders: []),
        CommitBench.begin(2, .open(first: 1, count: 1 << 20, balance: 0)),
        CommitBench.begin(3, .read(first: 0, count: 1_000)), .commit(id: 1), .abort(id: .max), CommitBench.yes(4),
        CommitBench.no(5, .locksLost), .vote(Ballot(id: TransactionID(6), vote: .committed, acknowledged: [1, 2, 3])),
        .acknowledge([]), .acknowledge([7, 8]), .inquire(id: 9), .read(.prepare(id: 1, stamp: .max)),
        .read(.values(id: 1, stamp: 2, values: [.min, 0, .max])), .read(.readOnly(id: 1)),
        .read(.refuse(id: 2, .lockConflict)), .read(.release(id: 3)),
        CommitBench.begin(4, .find(transfer: .max, payer: 16_777_215)),
    ]

    @Test("a message round-trips, and truncated or padded encodings are rejected", arguments: samples)
    func messages(message: TwoPhaseMessage) throws { try checkCoding(of: message) }

    @Test("decoding random or corrupt bytes never traps", arguments: 0..<50)
    func random(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        for _ in 0..<200 {
            var bytes: [UInt8] = []
            for _ in 0..<random.below(60) { bytes.append(UInt8(random.below(256))) }
            if !bytes.isEmpty { bytes[0] = UInt8(random.below(11)) }
            _ = try? TwoPhaseMessage(decoding: Bytes(bytes))
            _ = try? WorkRecord(decoding: Bytes(bytes))
            var damaged = Self.samples[random.below(Self.samples.count)].encoded().array
            damaged[random.below(damaged.count)] = UInt8(random.below(256))
            _ = try? TwoPhaseMessage(decoding: Bytes(damaged))
        }
    }

    @Test("a count that exceeds the input is rejected before memory is allocated")
    func counts() {
        var writer = ByteWriter()
        writer.write(UInt8(5))
        writer.write(UInt32(60_000))
        #expect(throws: WireError.truncated) { try TwoPhaseMessage(decoding: writer.bytes()) }
    }

    @Test(
        "a log record is read back as it was written",
        arguments: [
            Work.pay(Payment(from: 1, to: 2, amount: 1 << 32)), .pay(Payment(from: 9, to: 2, count: 7, amount: 0)),
            .open(first: 0, count: 9, balance: 1),
        ])
    func records(image: Work) throws {
        let record = WorkRecord(age: TransactionID(3), participants: [.init(0), .init(7)], work: image)
        #expect(try WorkRecord(decoding: record.encoded()) == record)
    }

    @Test(
        "a request is read back as it was written",
        arguments: [
            CommitRequest.outcome(transfer: 1 << 40, payer: 7), .inDoubt, .resolve(transaction: 5 << 60, commits: true),
            .resolve(transaction: 1, commits: false), .forget(transaction: 2), .bank(BankRequest(.audit)),
            .bank(BankRequest(.transfer(id: 1 << 40, from: 0, to: 16_777_215, amount: 1 << 32))),
            .bank(BankRequest(.transfer(id: 1, from: 0, to: 16_776_216, count: 1_000, amount: 1))),
            .bank(BankRequest(.balances(first: 9, count: 1_000))),
            .bank(BankRequest(.open(first: 0, count: 1 << 24, balance: 0))),
        ])
    func requests(request: CommitRequest) throws { #expect(try readBack(request) == request) }

    static let doubts = DoubtfulTransaction.Standing.allCases.map { standing in
        DoubtfulTransaction(
            transaction: 1 << 40, standing: standing, coordinator: 2, milliseconds: 1_500, command: "TRANSFER 1 2 3 4",
            accounts: [2, 3])
    }

    @Test(
        "a response is read back as it was written",
        arguments: [
            BankResponse.result(.committed), .result(.values([])), .result(.values([1, -1, .max])), .pending,
            .doubts(doubts),
        ] + AbortReason.allCases.map { .result(.aborted($0)) })
    func responses(response: BankResponse) throws { #expect(try readBack(response) == response) }

    @Test(
        "the error for a malformed command shows the valid usage",
        arguments: [
            ("TRANSFER 1 2 3 4 1001", "count (1 to 1000)"), ("TRANSFER 1 16777216 3 4", "account (0 to 16777215)"),
            ("BALANCES 0 1001", "count (1 to 1000)"), ("OUTCOME 0 1", "id (from 1)"), ("OUTCOME 7", "OUTCOME id from"),
            ("RESOLVE 5", "RESOLVE transaction COMMIT"), ("RESOLVE 5 PERHAPS", "RESOLVE transaction ABORT"),
            ("RESOLVE x ABORT", "transaction"), ("FORGET", "FORGET transaction"), ("INDOUBT 1", "INDOUBT"),
        ])
    func hints(line: String, hint: String) {
        let error = #expect(throws: CommandError.self) { try parse(line, as: CommitRequest.self) }
        #expect(error?.description.contains(hint) == true)
    }

    @Test(
        "a malformed command is refused",
        arguments: [
            "TRANSFER 1 2 3", "TRANSFER 1 2 3 0", "TRANSFER 1 2 3 -4", "TRANSFER -1 2 3 4", "TRANSFER 1 x 3 4",
            "TRANSFER 1 16777216 3 4", "TRANSFER 1 2 3 4 0",
            "TRANSFER 1 2 3 4 1001", "TRANSFER 1 2 16777215 4 2", "TRANSFER 1 2 3 4 5 6", "AUDIT 1", "BALANCE",
            "BALANCES 0 1001", "OPEN 16777215 2 1", "OPEN 0 1 -1",
            "PING",
        ])
    func malformed(line: String) {
        #expect(throws: CommandError.self) { try parse(line, as: BankRequest.self) }
    }
}
