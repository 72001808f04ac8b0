import ByteCoding
import Locks
import ProtocolKit
import Testing
import Workload

@testable import LockServices

@Suite("Commands of replicated locks")
struct RaftLockCodecTests {
    private static let name = ShortName("lock:", 7)
    private static let owner = ShortName("user:", .max)

    static let samples: [RaftLockCommand] = [
        .open(timeoutMilliseconds: 100), .keepAlive(SessionID(7)), .withdraw(session: SessionID(7), number: 0),
        .lock(.acquire(name: name, owner: owner, leaseMilliseconds: 3_600_000), session: SessionID(1), number: 9),
        .lock(.acquireShared(name: name, owner: owner, leaseMilliseconds: 1), session: SessionID(1 << 40), number: 10),
        .lock(.tryAcquire(name: name, owner: owner, leaseMilliseconds: 1), session: .none, number: 0),
        .lock(.renew(name: name, owner: owner, token: 5, leaseMilliseconds: 1), session: .none, number: 0),
        .lock(.release(name: name, owner: owner, token: UInt64(Int64.max)), session: .none, number: 0),
        .lock(.fencedWrite(name: name, token: 0), session: .none, number: 0),
    ]

    @Test("a command is read back as it was written, from the wire and from the log", arguments: samples)
    func commands(command: RaftLockCommand) throws {
        let request = RaftLockRequest(command)
        #expect(request.command == command)
        if case .lock(_, let session, _) = command { #expect(request.session == session) }
        #expect(try readBack(request) == request)
        for count in 0..<request.payload.count {
            #expect(RaftLockRequest(payload: request.payload[0..<count]).command == nil, "cut at \(count)")
        }
    }

    @Test(
        "an answer is read back as it was written",
        arguments: [
            RaftLockResponse.granted(LockGrant(token: 7, arrival: 7, waitedMicroseconds: 3), request: 5), .queued,
            .withdrawn, .number(-5),
        ])
    func answers(answer: RaftLockResponse) throws { #expect(try readBack(answer) == answer) }

    @Test(
        "a malformed command is refused with the reason",
        arguments: [
            "SESSION", "SESSION 1 2", "SESSION 0 2 LOCK a b 1", "SESSION 1 -2 LOCK a b 1", "SESSION 1 2 UNLOCK a b 1",
            "SESSION 1 2 CANCEL a b", "SESSION.OPEN", "SESSION.OPEN 99", "SESSION.OPEN 3600001", "SESSION.ALIVE 0",
            "LOCK a b", "LOCK a b 0", "GET a",
        ])
    func malformed(line: String) {
        #expect(throws: CommandError.self) {
            try parse(line.split(separator: " ").map(String.init), as: RaftLockRequest.self)
        }
    }

    @Test("corrupt log entries and snapshots never cause a trap", arguments: 0..<20)
    func random(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let bench = LockMachineBench()
        let session = bench.open()
        for number in 1...5 as ClosedRange<UInt64> { bench.lock("lock-\(number % 3)", session, number: number) }
        var snapshot = bench.machine.snapshot()
        let first = snapshot.nextChunk(bytes: 1 << 16)
        let chunk = try #require(first).array
        for round in 0..<200 {
            var bytes =
                round % 2 == 0 ? chunk : RaftLockRequest(Self.samples[random.below(Self.samples.count)]).payload.array
            for _ in 0...random.below(3) { bytes[random.below(bytes.count)] = UInt8(random.below(256)) }
            _ = bench.machine.apply(Bytes(bytes), at: LogIndex(100 + UInt64(round)))
            var machine = LockMachine()
            guard (try? machine.restore(chunk: Bytes(bytes))) != nil else { continue }
            machine.advance(toReplicatedMilliseconds: random.next())
            machine.leaderChanged()
            machine.advance(toReplicatedMilliseconds: .max)
            _ = machine.digest
        }
    }
}
