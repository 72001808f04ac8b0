import ByteCoding
import Locks
import ProtocolKit
import Testing

@testable import LockServices
@testable import Redlock

@Suite("Redlock's client")
struct RedlockClientTests {
    private let bench: RedlockBench

    init() throws { bench = try RedlockBench() }

    @Test("one client holds the lock at a time, and the next gets it after the release")
    func exclusive() throws {
        let first = bench.acquire(0, leaseMilliseconds: 10_000)
        let second = bench.acquire(1, leaseMilliseconds: 10_000)
        #expect(bench.grant(first) == LockGrant(token: 0, arrival: 0, waitedMicroseconds: 0))
        bench.advance(milliseconds: 500)
        #expect(bench.grant(second) == nil)
        #expect(bench.wasHeld(bench.release(0)) == true)
        bench.advance(milliseconds: 100)
        #expect(bench.grant(second) != nil)
        #expect(bench.keyCount == 5)
        #expect(bench.wasHeld(bench.release(1)) == true)
        #expect(bench.keyCount == 0)
    }

    @Test("a majority of servers grants the lock, and keys on a minority are released", arguments: [2, 3])
    func majority(silent: Int) throws {
        let bench = try RedlockBench(timeoutMilliseconds: 300)
        bench.silent = Set(0..<silent)
        let operation = bench.acquire(0, leaseMilliseconds: 10_000)
        bench.advance(milliseconds: 400)
        #expect((bench.grant(operation) != nil) == (silent == 2))
        guard silent == 3 else { return }
        #expect(bench.completions[operation]?.definiteError == .timedOut)
        #expect(bench.keyCount == 0)
    }

    @Test(
        "an answer that doesn't fit a request for the lock is malformed, and no key stays",
        arguments: [RedisLockResponse.number(0), .number(1), .value("OK")])
    func misfitGrant(answer: RedisLockResponse) {
        bench.forged = answer
        let operation = bench.acquire(0, leaseMilliseconds: 10_000)
        #expect(bench.completions[operation]?.indefiniteError == .malformedAnswer && bench.keyCount == 0)
    }

    @Test(
        "an answer that doesn't fit a release shows neither a loss nor a success",
        arguments: [RedisLockResponse.absent, .done, .number(7), .value("1")])
    func misfitRelease(answer: RedisLockResponse) {
        #expect(bench.grant(bench.acquire(0, leaseMilliseconds: 10_000)) != nil)
        bench.forged = answer
        let release = bench.release(0)
        #expect(bench.completions[release]?.indefiniteError == .malformedAnswer)
    }

    @Test("a lock isn't reported as lost if a server of its bare majority falls silent")
    func bareMajority() throws {
        bench.silent = [3, 4]
        #expect(bench.grant(bench.acquire(0, leaseMilliseconds: 10_000)) != nil)
        bench.silent = [0]
        let release = bench.release(0)
        bench.advance(milliseconds: 500)
        #expect(bench.completions[release]?.indefiniteError == .timedOut)
    }

    @Test("after a failed attempt the key is deleted on all servers, and the next attempt has another value")
    func retreats() throws {
        _ = bench.acquire(0, leaseMilliseconds: 10_000)
        _ = bench.acquire(1, leaseMilliseconds: 10_000)
        bench.advance(milliseconds: 100)
        let asked = bench.requests.filter { $0.client == 1 }
        var values: [Bytes] = []
        for case .set(_, let value, _) in asked.map(\.request) where values.last != value { values.append(value) }
        #expect(values.count > 3)
        #expect(Set(values).count == values.count, "a value is used once")
        for value in values.dropLast() {
            let released = asked.filter { $0.request == .release(key: RedlockBench.key, value: value) }
            #expect(released.map(\.server) == [0, 1, 2, 3, 4])
        }
    }

    @Test("an attempt that takes longer than the lease gives no lock", arguments: [nil, "full-validity"])
    func validity(mutation: String?) throws {
        let bench = try RedlockBench([("server-timeout", "1000")], mutation: mutation)
        bench.latency = .milliseconds(98)
        let operation = bench.acquire(0, leaseMilliseconds: 100)
        bench.advance(milliseconds: 99)
        #expect((bench.grant(operation) != nil) == (mutation != nil))
    }

    @Test("a lease counts from before the first server was asked, and never past the end of the keys")
    func leaseStart() throws {
        let blocked = bench.acquire(0, leaseMilliseconds: 200)
        #expect(bench.grant(blocked) != nil)
        bench.latency = .milliseconds(5)
        let invoked = bench.now
        let operation = bench.acquire(1, leaseMilliseconds: 1_000)
        bench.advance(milliseconds: 300)
        let grant = try #require(bench.grant(operation))
        #expect(grant.waitedMicroseconds >= 150_000, "the other's lease ran until then")
        let believed = invoked + grant.waitedMicroseconds * 1_000 + .milliseconds(1_000)
        for server in bench.servers.indices {
            guard case .number(let left)? = bench.ask(server, .remaining(key: RedlockBench.key)) else { continue }
            #expect(believed <= bench.now + .milliseconds(UInt64(left) + 1))
        }
    }

    @Test("a hold is extended while it lasts, as often as the options allow")
    func extends() throws {
        let bench = try RedlockBench([("extensions", "3")], timeoutMilliseconds: 5_000)
        let first = bench.acquire(0, leaseMilliseconds: 300)
        let second = bench.acquire(1, leaseMilliseconds: 300)
        #expect(bench.grant(first) != nil)
        // The lease lasts 300 ms, and each of the three extensions adds about 200 ms.
        bench.advance(milliseconds: 850)
        #expect(bench.grant(second) == nil)
        bench.advance(milliseconds: 150)
        #expect(bench.grant(second) != nil, "nothing is held for ever")
        #expect(bench.wasHeld(bench.release(0)) == false)
        #expect(bench.wasHeld(bench.release(1)) == true)
    }

    @Test("an unsupported or permanently refused operation fails immediately")
    func rejected() throws {
        let bench = try RedlockBench([("longest-lease", "1000")])
        let operations = [
            bench.acquire(0, leaseMilliseconds: 2), bench.acquire(0, leaseMilliseconds: 1_001),
            bench.invoke(0, .fencedWrite(lock: 1, owner: 0, token: 0)),
        ]
        for operation in operations {
            #expect(bench.completions[operation]?.definiteError == .rejected)
        }
        #expect(bench.wasHeld(bench.release(0)) == false)
    }

    @Test("a release that a majority refuses is an error", arguments: [2, 3, 5])
    func refusedRelease(servers: Int) throws {
        _ = bench.acquire(0, leaseMilliseconds: 10_000)
        bench.forbidding = Set(0..<servers)
        let operation = bench.release(0)
        let completion = try #require(bench.completions[operation])
        #expect(completion.definiteError ?? completion.indefiniteError == (servers > 2 ? .rejected : nil))
    }

    @Test("a release that no majority answers is indeterminate")
    func unknownRelease() throws {
        _ = bench.acquire(0, leaseMilliseconds: 10_000)
        bench.silent = [0, 1, 2]
        let operation = bench.release(0)
        bench.advance(milliseconds: 50)
        #expect(bench.completions[operation]?.indefiniteError == .timedOut)
    }
}
