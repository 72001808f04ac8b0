import Locks
import ProtocolKit
import Testing

@testable import LockServices

@Suite("Client of replicated locks")
struct RaftLockClientTests {
    /// Steps a client, which asks node 0 first.
    private struct Bench {
        var client = RaftLockClient(
            members: (0..<3).map { NodeID($0) }, preferred: NodeID(0), timeoutNanoseconds: .milliseconds(400),
            sessionMilliseconds: 1_000)
        var now = UInt64(0)
        /// The requests sent last, with their identifiers and servers.
        var sent: [(command: RaftLockCommand?, id: RequestID, server: NodeID)] = []
        var ended: [Completion<LockResult>] = []

        mutating func step(_ input: ClientInput<RaftLockClient>) {
            var effects = ClientEffects<RaftLockClient>()
            client.step(input, at: Now(monotonic: now, wall: now), effects: &effects)
            (sent, ended) = ([], [])
            for effect in effects.list {
                switch effect {
                case .request(.content(let request), let id, let server): sent.append((request.command, id, server))
                case .complete(_, let completion): ended.append(completion)
                default: break
                }
            }
        }

        /// Answers the last request.
        mutating func answer(_ response: RaftLockResponse) {
            step(.response(response, to: sent[0].id, from: sent[0].server))
        }

        /// Opens a session and requests a lock. The request is queued.
        mutating func wait() {
            step(.invoke(OperationID(1), .acquire(lock: 1, owner: 2, leaseMilliseconds: 50)))
            answer(.number(17))
            answer(.queued)
        }

        /// Lets time pass until waiting requests are sent again.
        mutating func retry() {
            now += .milliseconds(20)
            step(.timer(TimerID(2)))
        }
    }

    private static let lock = RaftLockCommand.lock(
        LockRequest(.acquire(lock: 1, owner: 2, leaseMilliseconds: 50)), session: SessionID(17), number: 1)
    private static let grant = RaftLockResponse.granted(
        LockGrant(token: 30, arrival: 30, waitedMicroseconds: 0), request: 1)

    @Test("a session is opened first, and a pushed grant ends the wait")
    func grants() {
        var bench = Bench()
        bench.step(.invoke(OperationID(1), .acquire(lock: 1, owner: 2, leaseMilliseconds: 50)))
        #expect(bench.sent.map(\.command) == [.open(timeoutMilliseconds: 1_000)])
        bench.answer(.number(17))
        #expect(bench.sent.map(\.command) == [Self.lock])
        bench.answer(.queued)
        #expect(bench.ended.isEmpty)
        bench.step(.notice(Self.grant, from: NodeID(0)))
        guard case .answered(.granted(let grant))? = bench.ended.first else {
            Issue.record("the grant ends the operation")
            return
        }
        #expect(grant.token == 30)
        bench.step(.notice(Self.grant, from: NodeID(0)))
        #expect(bench.sent.isEmpty && bench.ended.isEmpty, "a repeated notice is one grant")
    }

    @Test("after a lost connection the client asks another server under the same request number")
    func lostConnection() {
        var bench = Bench()
        bench.wait()
        bench.step(.disconnected(NodeID(0)))
        bench.retry()
        #expect(bench.sent.map(\.command) == [Self.lock] && bench.sent.map(\.server) == [NodeID(1)])
        bench.answer(Self.grant)
        #expect(bench.ended.count == 1)
    }

    @Test("a waiting client detects a leader change by a redirect or by silence", arguments: [true, false])
    func newLeader(isRedirected: Bool) {
        var bench = Bench()
        bench.wait()
        bench.now += .milliseconds(100)
        bench.step(.timer(TimerID(3)))
        #expect(bench.sent.map(\.command) == [.keepAlive(SessionID(17))])
        if isRedirected {
            bench.answer(.refused(.redirect(NodeID(2))))
        } else {
            bench.now += .milliseconds(100)
            bench.step(.timer(TimerID(3)))
        }
        bench.retry()
        #expect(bench.sent.map(\.command) == [Self.lock])
        #expect(bench.sent.map(\.server) == [NodeID(isRedirected ? 2 : 1)])
    }

    @Test("a wait that timed out is cancelled, and so is a late grant")
    func cancels() {
        var bench = Bench()
        bench.wait()
        bench.now = .milliseconds(400)
        bench.step(.timer(TimerID(1)))
        let withdrawal = RaftLockCommand.withdraw(session: SessionID(17), number: 1)
        #expect(bench.sent.map(\.command) == [withdrawal])
        #expect(bench.ended.first?.indefiniteError == .timedOut, "it may still be granted")
        bench.step(.notice(Self.grant, from: NodeID(0)))
        #expect(bench.sent.map(\.command) == [withdrawal])
    }

    @Test("a session that has ended is replaced")
    func sessionEnds() {
        var bench = Bench()
        bench.wait()
        bench.now += .milliseconds(100)
        bench.step(.timer(TimerID(3)))
        bench.answer(.refused(.sessionExpired))
        bench.retry()
        #expect(bench.sent.map(\.command) == [.open(timeoutMilliseconds: 1_000)])
        bench.answer(.number(40))
        guard case .lock(_, SessionID(40), 1)? = bench.sent.first?.command else {
            Issue.record("the wait begins anew")
            return
        }
    }

    @Test("a release is indeterminate if its retry finds the lock gone")
    func repeatedRelease() {
        var bench = Bench()
        bench.step(.invoke(OperationID(1), .release(lock: 1, owner: 2, token: 30)))
        bench.step(.disconnected(NodeID(0)))
        bench.retry()
        bench.answer(.number(0))
        #expect(bench.ended.first?.indefiniteError != nil, "the first may have released it")
    }
}
