import ByteCoding
import ProtocolKit
import Testing
import Workload

@testable import Locking
@testable import Locks

@Suite("Lock server, step by step")
struct LockServerTests {
    private let bench: LockServerBench

    init() throws { bench = try LockServerBench() }

    @Test("a free lock is granted at once, a held one in the order of arrival")
    func order() throws {
        let first = try #require(bench.acquire("a", by: 1))
        #expect(bench.acquire("a", by: 2) == nil)
        #expect(bench.acquire("a", by: 3) == nil)
        let second = try #require(LockServerBench.grants(bench.release("a", by: 1, token: first.token))[2])
        let third = try #require(LockServerBench.grants(bench.release("a", by: 2, token: second.token))[3])
        #expect(first.token < second.token && second.token < third.token)
        #expect(first.arrival < second.arrival && second.arrival < third.arrival)
    }

    @Test("only the owner releases, and only under its grant's token")
    func ownerOnly() throws {
        let grant = try #require(bench.acquire("a", by: 1))
        #expect(bench.release("a", by: 2, token: grant.token).map(\.1) == [.number(0)])
        #expect(bench.release("a", by: 1, token: grant.token + 1).map(\.1) == [.number(0)])
        #expect(bench.acquire("a", by: 2) == nil, "the lock is still held")
        let isReleased = bench.release("a", by: 1, token: grant.token).contains { $0.1 == .number(1) }
        #expect(isReleased)
    }

    @Test("an expired lease passes the lock to the next waiter, and a late release returns 0")
    func expiry() throws {
        let grant = try #require(bench.acquire("a", by: 1, leaseMilliseconds: 100))
        #expect(bench.acquire("a", by: 2) == nil)
        #expect(bench.advance(milliseconds: 99).isEmpty)
        let next = try #require(LockServerBench.grants(bench.advance(milliseconds: 1))[2])
        #expect(next.waitedMicroseconds == 100_000)
        #expect(bench.release("a", by: 1, token: grant.token).map(\.1) == [.number(0)])
    }

    @Test("with disconnect=release a lost connection's locks are free and its waits are cancelled")
    func disconnect() throws {
        let bench = try LockServerBench(options: VariantOptions([("disconnect", "release")]))
        _ = try #require(bench.acquire("a", by: 1))
        #expect(bench.acquire("a", by: 2) == nil)
        #expect(bench.acquire("a", by: 3) == nil)
        bench.step(.clientGone(ConnectionID(2)))
        let answers = LockServerBench.replies(bench.step(.clientGone(ConnectionID(1))))
        #expect(LockServerBench.grants(answers).keys.sorted() == [3])
    }

    @Test("a lost connection's lock stays held until its lease ends, and its waits are cancelled")
    func disconnectKeepsLease() throws {
        _ = try #require(bench.acquire("a", by: 1, leaseMilliseconds: 100))
        #expect(bench.acquire("a", by: 2) == nil)
        #expect(bench.acquire("a", by: 3) == nil)
        #expect(bench.step(.clientGone(ConnectionID(2))).isEmpty)
        #expect(bench.step(.clientGone(ConnectionID(1))).isEmpty)
        #expect(LockServerBench.grants(bench.advance(milliseconds: 100)).keys.sorted() == [3])
    }

    /// Sends a shared or non-blocking request, and returns the grant if it is immediate.
    private func ask(_ connection: UInt64, _ request: (ShortName, ShortName, UInt32) -> LockRequest) -> LockGrant? {
        let answers = bench.send(request(bench.name("a"), bench.owner(connection), 100), from: connection)
        return LockServerBench.grants(answers)[connection]
    }

    @Test("a try gets a free lock at once, and null if it is held or awaited")
    func tries() throws {
        func attempt(_ connection: UInt64) -> LockGrant? {
            ask(connection) { .tryAcquire(name: $0, owner: $1, leaseMilliseconds: $2) }
        }
        let grant = try #require(attempt(1))
        #expect(attempt(2) == nil)
        #expect(bench.release("a", by: 1, token: grant.token).map(\.1) == [.number(1)], "the second doesn't wait")
        #expect(attempt(2) != nil)
    }

    @Test("shared holders coexist, and an exclusive request waits for them all without being overtaken")
    func shares() throws {
        func share(_ connection: UInt64) -> LockGrant? {
            ask(connection) { .acquireShared(name: $0, owner: $1, leaseMilliseconds: $2) }
        }
        let (first, second) = (try #require(share(1)), try #require(share(2)))
        #expect(bench.acquire("a", by: 3) == nil)
        #expect(share(4) == nil && share(5) == nil)
        #expect(LockServerBench.grants(bench.release("a", by: 1, token: first.token)).isEmpty)
        let alone = try #require(LockServerBench.grants(bench.release("a", by: 2, token: second.token))[3])
        let rest = LockServerBench.grants(bench.release("a", by: 3, token: alone.token))
        #expect(rest.keys.sorted() == [4, 5])
    }

    @Test("a renewal restarts the lease, for the holder only")
    func renews() throws {
        let grant = try #require(bench.acquire("a", by: 1, leaseMilliseconds: 100))
        #expect(bench.acquire("a", by: 2) == nil)
        func renew(_ connection: UInt64) -> [LockResponse] {
            let request = LockRequest.renew(
                name: bench.name("a"), owner: bench.owner(connection), token: grant.token, leaseMilliseconds: 100)
            return bench.send(request, from: connection).map(\.1)
        }
        #expect(bench.advance(milliseconds: 60).isEmpty)
        #expect(renew(1) == [.number(1)] && renew(2) == [.number(0)])
        #expect(bench.advance(milliseconds: 99).isEmpty)
        #expect(LockServerBench.grants(bench.advance(milliseconds: 1))[2] != nil)
        #expect(renew(1) == [.number(0)])
    }

    @Test("a cancelled wait is answered and leaves the queue; a cancelled grant frees the lock")
    func cancel() throws {
        _ = try #require(bench.acquire("a", by: 1))
        #expect(bench.acquire("a", by: 2) == nil)
        #expect(bench.acquire("a", by: 3) == nil)
        let waiting = bench.send(.cancel(name: bench.name("a"), owner: bench.owner(2)), from: 2)
        #expect(waiting.map(\.1) == [.withdrawn, .number(1)])
        let holding = bench.send(.cancel(name: bench.name("a"), owner: bench.owner(1)), from: 1)
        #expect(LockServerBench.grants(holding).keys.sorted() == [3])
        let nothing = bench.send(.cancel(name: bench.name("a"), owner: bench.owner(1)), from: 1)
        #expect(nothing.map(\.1) == [.number(0)])
    }

    @Test("a full queue refuses requests")
    func bounded() throws {
        let bench = try LockServerBench(options: VariantOptions([("queue", "1")]))
        _ = try #require(bench.acquire("a", by: 1))
        #expect(bench.acquire("a", by: 2) == nil)
        let answers = bench.send(
            .acquire(name: bench.name("a"), owner: bench.owner(3), leaseMilliseconds: 1), from: 3)
        #expect(answers.map(\.1) == [.refused(.overloaded)])
    }

    @Test("the resource refuses a token below the largest accepted, and numbers its decisions")
    func fence() throws {
        let old = try #require(bench.acquire("a", by: 1, leaseMilliseconds: 10))
        #expect(bench.acquire("a", by: 2) == nil)
        let new = try #require(LockServerBench.grants(bench.advance(milliseconds: 10))[2])
        let accepted = try #require(bench.write("a", token: new.token))
        let refused = try #require(bench.write("a", token: old.token))
        #expect(accepted > 0 && refused < 0 && -refused > accepted)
        #expect(try #require(bench.write("a", token: new.token + 1)) < 0, "a token that was never granted")
    }

    @Test("after a restart nothing is granted until earlier leases have expired, and tokens keep increasing")
    func restart() throws {
        let before = try #require(bench.acquire("a", by: 1, leaseMilliseconds: 300))
        bench.persist()
        let again = try LockServerBench(incarnation: 2, hardState: bench.hardState)
        #expect(again.acquire("a", by: 2) == nil)
        #expect(again.advance(milliseconds: 299).isEmpty)
        let after = try #require(LockServerBench.grants(again.advance(milliseconds: 1))[2])
        #expect(after.token > before.token)
        #expect(try #require(again.write("a", token: before.token)) < 0)
    }

    @Test("a restart needs no grace period if nothing was ever granted")
    func restartUnused() throws {
        let again = try LockServerBench(incarnation: 2, hardState: bench.hardState)
        #expect(again.acquire("a", by: 1) != nil)
    }

    @Test("a grant is never sent before its token and lease are covered on disk")
    func reserve() throws {
        let bench = try LockServerBench(persists: false)
        var covered = UInt64(0)
        var waits = 0
        for turn in 0..<5_000 {
            let token = RequestToken(connection: ConnectionID(1), sequence: UInt64(turn))
            let acquired = bench.step(
                .request(.acquire(name: bench.name("a"), owner: bench.owner(1), leaseMilliseconds: 50), token))
            for case .reply(.granted(let grant), _, let ticket) in acquired {
                if ticket == .none { #expect(grant.token <= covered) } else { waits += 1 }
                bench.step(
                    .request(.release(name: bench.name("a"), owner: bench.owner(1), token: grant.token), token))
            }
            if turn % 100 == 99 {
                bench.persist()
                covered = try LockHardState(decoding: try #require(bench.hardState)).tokensThrough
            }
        }
        #expect(waits == 100, "only the grants before the first sync wait")
    }

    @Test("an unreadable hard state halts the node")
    func unreadable() throws {
        let bench = try LockServerBench(incarnation: 2, hardState: Bytes([1, 2, 3]), persists: false)
        let halts = bench.effects.list.contains { if case .halt = $0 { true } else { false } }
        #expect(halts)
    }

    @Test("no stale token passes the fence of a lock that was forgotten, and no holder is refused")
    func commonFence() throws {
        func isAccepted(_ lock: String, _ token: UInt64) -> Bool { bench.write(lock, token: token) ?? 0 > 0 }
        let long = try #require(bench.acquire("b", by: 1))
        let stale = try #require(bench.acquire("a", by: 1, leaseMilliseconds: 10))
        _ = bench.advance(milliseconds: 10)
        let later = try #require(bench.acquire("a", by: 2))
        #expect(isAccepted("a", later.token))
        _ = bench.release("a", by: 2, token: later.token)
        #expect(bench.server.table.lockCount == 1)
        #expect(!isAccepted("a", stale.token))
        #expect(isAccepted("b", long.token), "its holder was granted the lock before the other was forgotten")
        let last = try #require(bench.acquire("a", by: 1))
        #expect(!isAccepted("a", stale.token) && isAccepted("a", last.token))
    }

    @Test("idle locks are forgotten, even after fenced writes")
    func forgets() throws {
        for number in 0..<1_000 {
            let grant = try #require(bench.acquire("lock:\(number)", by: 1))
            _ = bench.write("lock:\(number)", token: grant.token)
            _ = bench.release("lock:\(number)", by: 1, token: grant.token)
        }
        #expect(bench.server.table.lockCount == 0)
        #expect(bench.server.table.locks.count == 1)
        #expect(bench.server.table.claims.count == 1)
    }
}

@Suite("Lease heap")
struct LeaseHeapTests {
    @Test("the heap yields the earliest expiry after any insertions and removals", arguments: 0..<20)
    func order(seed: UInt64) {
        var heap = LeaseHeap()
        var model: [Int32: UInt64] = [:]
        var random = SeededGenerator(seed: seed)
        for _ in 0..<500 {
            let claim = Int32(random.below(40))
            if model[claim] == nil {
                let end = UInt64(random.below(1_000))
                model[claim] = end
                heap.insert(claim, end: end)
            } else {
                heap.remove(claim)
                model[claim] = nil
            }
            #expect(heap.count == model.count)
            #expect(heap.earliestEnd == model.values.min())
            if let earliest = heap.earliestClaim { #expect(model[earliest] == heap.earliestEnd) }
        }
    }
}
