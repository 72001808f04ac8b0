import Locks
import ProtocolKit
import Testing

@testable import LockServices

/// Known faults of clients of ZooKeeper's and etcd's recipes. Comments name the reports.
@Suite("Clients of the lock recipes")
struct RecipeClientTests {
    @Test(
        "the lock is granted in node order with increasing tokens, and each release wakes one client"
    )
    func inLine() throws {
        func check<System: RecipeSystem>(_ system: System.Type) throws {
            var bench = try RecipeBench<System>(clients: 5)
            let waits = (0..<5).map { bench.acquire($0) }
            #expect(waits.map { bench.token($0) != nil } == [true, false, false, false, false])
            for client in 0..<5 {
                let released = bench.release(client, waits[client])
                #expect(bench.isReleased(released))
                #expect(bench.noticeCount == min(client + 1, 4), "no herd")
            }
            let tokens = waits.compactMap { bench.token($0) }
            #expect(tokens.count == 5 && tokens == tokens.sorted() && Set(tokens).count == 5)
            #expect(bench.keys.isEmpty)
        }
        for system in recipeSystems { try check(system) }
    }

    // ZooKeeper's recipe page; zk-ruby's issue 54; go-zookeeper's request 237.
    @Test("a client whose creation wasn't answered finds its node again")
    func lostReply() throws {
        func check<System: RecipeSystem>(_ system: System.Type) throws {
            var bench = try RecipeBench<System>(clients: 2)
            let first = bench.acquire(0)
            _ = bench.release(0, first)
            bench.loseAnswers(of: 0)
            let second = bench.acquire(0)
            #expect(bench.token(second) == nil && bench.keys.count == 1)
            bench.cut(0)
            bench.pass(milliseconds: 50)
            #expect(bench.token(second) != nil)
            #expect(bench.keys.count == 1)
        }
        for system in recipeSystems { try check(system) }
    }

    @Test("a creation that arrives after its client has connected again is refused")
    func lateCreation() throws {
        func check<System: RecipeSystem>(_ system: System.Type) throws {
            var bench = try RecipeBench<System>(clients: 1)
            let first = bench.acquire(0)
            _ = bench.release(0, first)
            bench.delayRequests(of: 0)
            let second = bench.acquire(0)
            bench.cut(0, isNoticed: false)
            bench.pass(milliseconds: 50)
            #expect(bench.token(second) != nil)
            bench.arriveLate()
            #expect(bench.keys.count == 1)
        }
        for system in recipeSystems { try check(system) }
    }

    // Curator's issue 79; kazoo's issue 732.
    @Test("an acquisition that times out leaves nothing behind, and isn't granted later")
    func withdrawn() throws {
        func check<System: RecipeSystem>(_ system: System.Type) throws {
            var bench = try RecipeBench<System>(clients: 3, timeout: .milliseconds(200))
            let held = bench.acquire(0)
            let given = bench.acquire(1)
            bench.pass(milliseconds: 100)
            let next = bench.acquire(2)
            bench.pass(milliseconds: 150)
            #expect(bench.completions[given]?.definiteError == .timedOut)
            #expect(bench.keys.count == 2)
            // The one behind it was woken, and has seen that the lock is still held.
            #expect(bench.token(next) == nil)
            _ = bench.release(0, held)
            #expect(bench.token(next) != nil && bench.token(given) == nil)
        }
        for system in recipeSystems { try check(system) }
    }

    // Curator's issues 486 and 678.
    @Test("a release that wasn't answered is repeated until the node is gone")
    func lostRelease() throws {
        func check<System: RecipeSystem>(_ system: System.Type) throws {
            var bench = try RecipeBench<System>(clients: 2)
            let held = bench.acquire(0)
            bench.delayRequests(of: 0)
            let released = bench.release(0, held)
            bench.cut(0)
            bench.pass(milliseconds: 50)
            #expect(bench.isReleased(released) && bench.keys.isEmpty)
            // The answer alone is lost.
            let again = bench.acquire(0)
            bench.loseAnswers(of: 0)
            let lost = bench.release(0, again)
            #expect(bench.keys.isEmpty)
            bench.cut(0)
            bench.pass(milliseconds: 50)
            #expect(bench.isReleased(lost))
        }
        for system in recipeSystems { try check(system) }
    }

    // Curator's issues 206, 498 and 604; etcd's 19597.
    @Test("a client that was silent for too long has lost its locks, knows it, and starts a new session")
    func expiredSession() throws {
        func check<System: RecipeSystem>(_ system: System.Type) throws {
            var bench = try RecipeBench<System>(clients: 3)
            let lost = bench.acquire(0)
            let waiting = bench.acquire(0)
            let other = bench.acquire(1)
            bench.pass(milliseconds: 290, pausing: 0)
            #expect(bench.token(other) == nil, "a session isn't ended before its time")
            bench.pass(milliseconds: 100, pausing: 0)
            #expect(bench.token(other) != nil && bench.token(waiting) == nil)
            bench.pass(milliseconds: 200)
            #expect(bench.token(waiting) == nil && bench.keys.count == 2)
            let late = bench.release(0, lost)
            #expect(bench.isReleased(late, false))
            _ = bench.release(1, other)
            #expect(bench.token(waiting) != nil)
        }
        for system in recipeSystems { try check(system) }
    }

    @Test("a client whose session may have expired renews it before taking the lock")
    func uncertainSession() throws {
        func check<System: RecipeSystem>(_ system: System.Type) throws {
            var bench = try RecipeBench<System>(clients: 2)
            let held = bench.acquire(0)
            let waiting = bench.acquire(1)
            bench.pass(milliseconds: 300, pausing: 1)
            _ = bench.release(0, held)
            guard case .answered(.granted(let grant))? = bench.completions[waiting] else {
                Issue.record("\(String(describing: bench.completions[waiting]))")
                return
            }
            #expect(grant.waitedMicroseconds > 290_000, "its lease counts from the renewal")
        }
        for system in recipeSystems { try check(system) }
    }

    @Test("a client that neither holds nor wants a lock lets its session end")
    func idle() throws {
        func check<System: RecipeSystem>(_ system: System.Type) throws {
            var bench = try RecipeBench<System>(clients: 2)
            let held = bench.acquire(0)
            _ = bench.release(1, bench.acquire(1))
            bench.pass(milliseconds: 1_000)
            #expect(bench.sessionCount == 2, "one holds, one waits")
            _ = bench.release(0, held)
            bench.pass(milliseconds: 1_000)
            #expect(bench.token(held) != nil && bench.sessionCount == 1)
        }
        for system in recipeSystems { try check(system) }
    }

    @Test("a lease longer than the session timeout first extends that timeout")
    func longerLease() throws {
        func check<System: RecipeSystem>(_ system: System.Type) throws {
            var bench = try RecipeBench<System>(clients: 2)
            _ = bench.release(0, bench.acquire(0, lease: 100))
            let held = bench.acquire(0, lease: 1_000)
            let other = bench.acquire(1)
            bench.pass(milliseconds: 950, pausing: 0)
            #expect(bench.token(held) != nil && bench.token(other) == nil)
        }
        for system in recipeSystems { try check(system) }
    }

    @Test("a lease of zero or of more than an hour is refused", arguments: [0, 3_600_001] as [UInt32])
    func impossibleLease(lease: UInt32) throws {
        var bench = try RecipeBench<EtcdRecipeSystem>(clients: 1)
        let refused = bench.acquire(0, lease: lease)
        #expect(bench.completions[refused]?.definiteError == .rejected)
        #expect(bench.keys.isEmpty)
    }

    @Test("a release by another owner, or a second one, releases nothing")
    func foreignRelease() throws {
        func check<System: RecipeSystem>(_ system: System.Type) throws {
            var bench = try RecipeBench<System>(clients: 2)
            let held = bench.acquire(0)
            let foreign = bench.release(1, held)
            #expect(bench.isReleased(foreign, false) && bench.keys.count == 1)
            let own = bench.release(0, held)
            #expect(bench.isReleased(own))
            let second = bench.release(0, held)
            #expect(bench.isReleased(second, false))
        }
        for system in recipeSystems { try check(system) }
    }

    @Test("a former holder's late write is refused by the resource")
    func fence() throws {
        func check<System: RecipeSystem>(_ system: System.Type) throws {
            var bench = try RecipeBench<System>(clients: 2)
            func write(_ client: Int, _ token: UInt64) -> Bool? {
                let id = bench.invoke(client, .fencedWrite(lock: 1, owner: UInt32(client), token: token))
                guard case .answered(.written(let wasAccepted, _))? = bench.completions[id] else { return nil }
                return wasAccepted
            }
            let former = bench.acquire(0)
            let next = bench.acquire(1)
            bench.pass(milliseconds: 400, pausing: 0)
            let tokens = try [#require(bench.token(former)), #require(bench.token(next))]
            #expect(write(1, tokens[1]) == true)
            #expect(write(0, tokens[0]) == false)
            #expect(write(1, tokens[1]) == true)
        }
        for system in recipeSystems { try check(system) }
    }
}
