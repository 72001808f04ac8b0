import ByteCoding
import Locks
import ProtocolKit
import Testing
import Workload

@testable import LockServices

@Suite("Replicated locks, command by command")
struct LockMachineTests {
    private let bench = LockMachineBench()

    @Test("a lock is granted in log order, and its tokens are log positions")
    func order() throws {
        let sessions = (0..<3).map { _ in bench.open() }
        let first = try #require(bench.lock("a", sessions[0]).token)
        #expect(first == bench.index)
        #expect(bench.lock("a", sessions[1]) == .queued)
        let second = bench.index
        #expect(bench.lock("a", sessions[2]) == .queued)
        let third = bench.index
        #expect(bench.told().isEmpty)
        #expect(bench.unlock("a", token: first) == .number(1))
        #expect(bench.told() == [sessions[1]: second])
        #expect(bench.unlock("a", token: first) == .number(0), "it was released before")
        bench.unlock("a", token: second)
        #expect(bench.told() == [sessions[2]: third])
        bench.unlock("a", token: third)
        #expect(bench.machine.table.lockCount == 0 && bench.machine.table.claimCount == 0)
    }

    @Test("a lease lasts its full time from the grant, and the next in line is told when it ends")
    func leases() throws {
        let (one, other) = (bench.open(), bench.open())
        let token = try #require(bench.lock("a", one, lease: 100).token)
        bench.wait(60)
        #expect(bench.lock("a", other, lease: 100) == .queued)
        bench.wait(40)
        #expect(bench.told().isEmpty, "replicated time may be a part of a millisecond behind")
        #expect(bench.machine.nextChange == 101)
        bench.wait(1)
        #expect(bench.told().keys.sorted() == [other])
        #expect(bench.unlock("a", token: token) == .number(0))
        guard case .granted(let grant, 1) = bench.lock("a", other) else {
            Issue.record("a repeated request gets its grant")
            return
        }
        #expect(grant.waitedMicroseconds == 41_000)
        bench.wait(100)
        #expect(bench.machine.table.claimCount == 1)
        bench.wait(1)
        #expect(bench.machine.table.claimCount == 0)
    }

    @Test("a new leader restarts leases and session timeouts")
    func newLeader() {
        let session = bench.open(timeoutMilliseconds: 200)
        bench.lock("a", session, lease: 100)
        bench.wait(90)
        bench.machine.leaderChanged()
        bench.wait(100)
        #expect(bench.machine.table.claimCount == 1)
        bench.wait(1)
        #expect(bench.machine.table.claimCount == 0)
        bench.wait(98)
        #expect(bench.machine.sessions.contains(session))
        bench.wait(1)
        #expect(!bench.machine.sessions.contains(session))
        #expect(bench.machine.nextChange == .max, "an idle service needs no clock")
    }

    @Test("an expired session leaves all queues, but keeps its locks until their leases expire")
    func sessions() throws {
        let (silent, alive) = (bench.open(timeoutMilliseconds: 100), bench.open(timeoutMilliseconds: 100))
        let held = try #require(bench.lock("held", silent, lease: 1_000).token)
        let other = try #require(bench.lock("awaited", alive, lease: 1_000).token)
        #expect(bench.lock("awaited", silent, number: 2) == .queued)
        bench.wait(60)
        #expect(bench.apply(.keepAlive(alive)) == .number(1))
        bench.wait(60)
        #expect(bench.lock("held", alive, number: 2) == .queued, "its holder may still be at work")
        #expect(bench.lock("awaited", silent, number: 2) == .refused(.sessionExpired))
        #expect(bench.apply(.keepAlive(silent)) == .refused(.sessionExpired))
        bench.unlock("awaited", token: other)
        #expect(bench.told().isEmpty)
        #expect(bench.unlock("held", token: held) == .number(1), "a hold outlasts its session")
        #expect(bench.told().keys.sorted() == [alive])
    }

    @Test("a request that is sent again makes no second claim, and one that is cancelled leaves none")
    func again() throws {
        let (one, other) = (bench.open(), bench.open())
        let token = try #require(bench.lock("a", one).token)
        #expect(bench.lock("a", one).token == token)
        #expect(bench.lock("a", other) == .queued && bench.lock("a", other) == .queued)
        #expect(bench.machine.table.claimCount == 2)
        #expect(bench.apply(.withdraw(session: other, number: 1)) == .number(1))
        #expect(bench.apply(.withdraw(session: other, number: 1)) == .number(0))
        #expect(bench.lock("a", other, number: 2) == .queued)
        #expect(
            bench.apply(.withdraw(session: one, number: 1)) == .number(1), "a grant that came too late is given back")
        #expect(bench.told().keys.sorted() == [other])
    }

    @Test("shared holders coexist, and no shared request overtakes an exclusive one")
    func shared() throws {
        let sessions = (0..<5).map { _ in bench.open() }
        let first = try #require(bench.lock("a", sessions[0], isShared: true).token)
        let second = try #require(bench.lock("a", sessions[1], isShared: true).token)
        #expect(bench.lock("a", sessions[2]) == .queued)
        #expect(bench.lock("a", sessions[3], isShared: true) == .queued)
        #expect(bench.lock("a", sessions[4], isShared: true) == .queued)
        bench.unlock("a", token: first)
        #expect(bench.told().isEmpty)
        bench.unlock("a", token: second)
        let alone = bench.told()
        #expect(alone.keys.sorted() == [sessions[2]])
        bench.unlock("a", token: try #require(alone[sessions[2]]))
        #expect(bench.told().keys.sorted() == Array(sessions[3...]))
    }

    @Test("a request without a session gets a lock at once or not at all")
    func plain() throws {
        let token = try #require(bench.lock("a", .none, number: 0).token)
        #expect(bench.lock("a", .none, number: 0) == .withdrawn)
        bench.unlock("a", token: token)
        #expect(bench.lock("a", .none, number: 0).token != nil)
    }

    @Test("a full queue refuses, and other locks are still granted")
    func bounded() {
        let bench = LockMachineBench(queueLimit: 1)
        let session = bench.open()
        bench.lock("a", session)
        #expect(bench.lock("a", session, number: 2) == .queued)
        #expect(bench.lock("a", session, number: 3) == .refused(.overloaded))
        #expect(bench.lock("b", session, number: 4).token != nil)
    }

    @Test("no stale write passes the fence, even though idle locks are forgotten")
    func fence() throws {
        let session = bench.open()
        let former = try #require(bench.lock("a", session, lease: 10).token)
        bench.wait(11)
        let latter = try #require(bench.lock("a", session, number: 2).token)
        #expect(bench.write("a", token: former), "no later holder has written yet")
        #expect(bench.write("a", token: latter))
        #expect(!bench.write("a", token: former))
        bench.unlock("a", token: latter)
        #expect(bench.machine.table.lockCount == 0)
        #expect(!bench.write("a", token: former))
        let other = try #require(bench.lock("b", session, number: 3).token)
        let last = try #require(bench.lock("a", session, number: 4).token)
        #expect(!bench.write("a", token: former))
        #expect(bench.write("b", token: other) && bench.write("a", token: last), "no holder is refused")
        #expect(!bench.write("a", token: bench.index + 9), "a token that was never granted")
    }

    @Test("a replica restored from a snapshot behaves like the original", arguments: 0..<8)
    func snapshots(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let sessions = (0..<4).map { _ in bench.open(timeoutMilliseconds: 100) }
        let copy = bench.copy()
        for step in 0..<400 {
            if step % 50 == 0 { copy.machine = try bench.restored(chunkBytes: 1 + random.below(500)) }
            let command = Self.command(&random, sessions, before: bench.index)
            #expect(bench.apply(command) == copy.apply(command), "after \(command)")
            let pause = random.chance(0.3) ? UInt64(random.below(20)) : 0
            bench.wait(pause)
            copy.wait(pause)
            if random.chance(0.02) {
                bench.machine.leaderChanged()
                copy.machine.leaderChanged()
            }
            #expect(bench.told() == copy.told())
            #expect(bench.machine.digest == copy.machine.digest)
        }
    }

    private static func command(
        _ random: inout SeededGenerator, _ sessions: [SessionID], before index: UInt64
    ) -> RaftLockCommand {
        let (name, owner) = (ShortName("lock:", UInt32(random.below(3))), ShortName("user:", UInt32(random.below(2))))
        let session = sessions[random.below(sessions.count)]
        let number = UInt64(random.below(6))
        let token = index - min(index, UInt64(random.below(12)))
        switch random.below(9) {
        case 0: return .keepAlive(session)
        case 1: return .withdraw(session: session, number: number)
        case 2: return .lock(.release(name: name, owner: owner, token: token), session: .none, number: 0)
        case 3: return .lock(.fencedWrite(name: name, token: token), session: .none, number: 0)
        case 4:
            let request = LockRequest.renew(name: name, owner: owner, token: token, leaseMilliseconds: 30)
            return .lock(request, session: .none, number: 0)
        case 5:
            let request = LockRequest.acquireShared(name: name, owner: owner, leaseMilliseconds: 25)
            return .lock(request, session: session, number: number)
        default:
            let request = LockRequest.acquire(name: name, owner: owner, leaseMilliseconds: 15)
            return .lock(request, session: session, number: number)
        }
    }
}
