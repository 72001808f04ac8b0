import ProtocolKit
import Testing

@testable import Locking
@testable import Locks

@Suite("Lock client")
struct LockClientTests {
    private let bench = Bench()

    final class Bench {
        typealias Client = LockClient<LockServer>
        var client = Client(
            members: [NodeID(0)], preferred: NodeID(0), timeoutNanoseconds: .milliseconds(100),
            losesLocksWithConnection: true)
        var now = UInt64(0)
        /// The identifier of the last request of an operation.
        var lastRequest = RequestID.unlisted

        func step(_ input: ClientInput<Client>) -> [ClientEffect<Client>] {
            var effects = ClientEffects<Client>()
            client.step(input, at: Now(monotonic: now, wall: now), effects: &effects)
            for case .request(_, let id, _) in effects.list where id != .unlisted { lastRequest = id }
            return effects.list
        }

        /// Lets enough time pass for waiting requests to be sent.
        func retry() -> [ClientEffect<Client>] {
            now += .milliseconds(20)
            return step(.timer(TimerID(2)))
        }

        static func requests(_ effects: [ClientEffect<Client>]) -> [LockRequest] {
            effects.compactMap { if case .request(let request, _, _) = $0 { request } else { nil } }
        }

        static func completions(_ effects: [ClientEffect<Client>]) -> [Completion<LockResult>] {
            effects.compactMap { if case .complete(_, let completion) = $0 { completion } else { nil } }
        }

        static func acquire(_ owner: UInt32) -> LockOperation {
            .acquire(lock: 1, owner: owner, leaseMilliseconds: 50)
        }

        static func grant(_ token: UInt64) -> LockResponse {
            .granted(LockGrant(token: token, arrival: token, waitedMicroseconds: 0))
        }
    }

    @Test("an acquisition that times out is cancelled, and its late grant is ignored")
    func cancels() {
        _ = bench.step(.invoke(OperationID(1), Bench.acquire(1)))
        bench.now = .milliseconds(100)
        let effects = bench.step(.timer(TimerID(1)))
        #expect(Bench.requests(effects) == [.cancel(name: ShortName("lock:", 1), owner: ShortName("user:", 1))])
        #expect(
            Bench.completions(effects).first?.indefiniteError == .timedOut,
            "an acquisition that timed out is of unknown effect")
        #expect(bench.step(.response(Bench.grant(1), to: bench.lastRequest, from: NodeID(0))).isEmpty)
    }

    @Test("only one acquisition is outstanding at a time, and releases bypass queued acquisitions")
    func oneWait() {
        _ = bench.step(.invoke(OperationID(3), .acquire(lock: 2, owner: 3, leaseMilliseconds: 50)))
        _ = bench.step(.response(Bench.grant(9), to: bench.lastRequest, from: NodeID(0)))
        #expect(Bench.requests(bench.step(.invoke(OperationID(1), Bench.acquire(1)))).count == 1)
        #expect(Bench.requests(bench.step(.invoke(OperationID(2), Bench.acquire(2)))).isEmpty)
        let acquisition = bench.lastRequest
        let release = bench.step(.invoke(OperationID(3), .release(lock: 2, owner: 3, token: 9)))
        #expect(Bench.requests(release).count == 1)
        let next = bench.step(.response(Bench.grant(10), to: acquisition, from: NodeID(0)))
        #expect(
            Bench.requests(next)
                == [.acquire(name: ShortName("lock:", 1), owner: ShortName("user:", 2), leaseMilliseconds: 50)])
    }

    @Test("a holder's write doesn't wait behind an acquisition of the same connection")
    func holderPasses() {
        _ = bench.step(.invoke(OperationID(1), Bench.acquire(1)))
        _ = bench.step(.response(Bench.grant(9), to: bench.lastRequest, from: NodeID(0)))
        _ = bench.step(.invoke(OperationID(2), Bench.acquire(2)))
        let wait = bench.lastRequest
        let write = LockOperation.fencedWrite(lock: 1, owner: 1, token: 9)
        #expect(
            Bench.requests(bench.step(.invoke(OperationID(3), write)))
                == [.cancel(name: ShortName("lock:", 1), owner: ShortName("user:", 2)), LockRequest(write)])
        let resent = bench.step(.response(Bench.grant(10), to: wait, from: NodeID(0)))
        #expect(Bench.completions(resent).isEmpty, "the cancellation behind it ends this grant")
        #expect(Bench.requests(resent) == [LockRequest(Bench.acquire(2))])
    }

    @Test("an acquisition that was never sent is a definite failure")
    func unsent() {
        _ = bench.step(.invoke(OperationID(1), Bench.acquire(1)))
        _ = bench.step(.invoke(OperationID(2), Bench.acquire(2)))
        bench.now = .milliseconds(100)
        let completions = Bench.completions(bench.step(.timer(TimerID(1))))
        #expect(completions.count == 2)
        #expect(completions.last?.definiteError == .timedOut, "the second was never sent")
    }

    @Test("the next acquisition is sent after one has timed out")
    func goesOn() {
        _ = bench.step(.invoke(OperationID(1), Bench.acquire(1)))
        bench.now = .milliseconds(50)
        for owner: UInt32 in 2...3 { _ = bench.step(.invoke(OperationID(UInt64(owner)), Bench.acquire(owner))) }
        bench.now = .milliseconds(100)
        #expect(Bench.completions(bench.step(.timer(TimerID(1)))).count == 1)
        #expect(Bench.requests(bench.retry()) == [LockRequest(Bench.acquire(2))])
        #expect(Bench.requests(bench.step(.unreachable(NodeID(0)))).isEmpty)
        #expect(Bench.requests(bench.retry()) == [LockRequest(Bench.acquire(2))], "it never arrived")
    }

    @Test("grants of a lost connection can't be used any more")
    func lostConnection() {
        _ = bench.step(.invoke(OperationID(1), Bench.acquire(1)))
        _ = bench.step(.response(Bench.grant(7), to: bench.lastRequest, from: NodeID(0)))
        _ = bench.step(.disconnected(NodeID(0)))
        let effects = bench.step(.invoke(OperationID(2), .release(lock: 1, owner: 1, token: 7)))
        #expect(Bench.completions(effects).first?.definiteError == .disconnected, "the token is lost")
        #expect(Bench.requests(bench.step(.invoke(OperationID(3), Bench.acquire(1)))).count == 1)
    }

    @Test("a token is usable if the present connection granted it, whatever its number")
    func presentConnection() {
        let foreign = bench.step(.invoke(OperationID(1), .release(lock: 1, owner: 1, token: 7)))
        #expect(Bench.completions(foreign).first?.definiteError == .disconnected, "a former process got the grant")
        for token: UInt64 in [7, 3] {
            _ = bench.step(.disconnected(NodeID(0)))
            _ = bench.step(.invoke(OperationID(token), Bench.acquire(1)))
            _ = bench.step(.response(Bench.grant(token), to: bench.lastRequest, from: NodeID(0)))
        }
        #expect(Bench.requests(bench.step(.invoke(OperationID(9), .release(lock: 1, owner: 1, token: 3)))).count == 1)
    }
}

extension Completion {
    /// The error, if the operation definitely had no effect.
    var definiteError: OperationError? { if case .failed(let error) = self { error } else { nil } }

    /// The error, if the operation may have taken effect.
    var indefiniteError: OperationError? { if case .indeterminate(let error) = self { error } else { nil } }
}
