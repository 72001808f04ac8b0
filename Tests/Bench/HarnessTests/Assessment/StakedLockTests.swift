import ProtocolKit
import Testing
import Tier
import Workload

@testable import LoadGeneration
@testable import Records

@Suite("A lock that is staked on a fault", .takingTurns)
struct StakedLockTests {
    @Test("an overlapping request has another client, at the same node if there is one")
    func otherClient() throws {
        var plan = PlannedTrial(
            variant: "any", subject: .cluster, family: .locks, nodes: 3,
            workload: WorkloadOptions(mix: try OperationMix(parsing: "acquire")))
        for (clients, others) in [(1, [0, 0]), (3, [1, 2]), (4, [3, 1]), (8, [3, 6])] {
            plan.clients = clients
            #expect(plan.clients(beside: 0, count: 2) == others)
        }
    }

    /// A lock server in virtual time. Each request takes a millisecond, and a waiter asks again as often.
    private final class Server {
        var now: UInt64 = 0
        var isUp = true
        var locked: Set<UInt16> = []
        /// The locks that the node of client 2 doesn't know.
        var missed: Set<UInt16> = []
        var overlaps = 0
        var nanosecondsPerRequest = UInt64.milliseconds(1)
        var holds: [UInt16] = []
        private var alarms: [(due: UInt64, work: (UInt64) -> Void)] = []
        private var locks: UInt16 = 0

        var requests: StakedLock.Requests {
            StakedLock.Requests(
                newLock: {
                    self.locks += 1
                    return self.locks
                }, acquire: { lock, _, client, then in self.acquire(lock, by: client, then) },
                setAlarm: { self.alarms.append(($0, $1)) }
            )
        }

        private func soon(_ work: @escaping (UInt64) -> Void) { alarms.append((now + nanosecondsPerRequest, work)) }

        private func acquire(_ lock: UInt16, by client: Int, _ then: @escaping (StakedLock.Release?, UInt64) -> Void) {
            soon { [self] now in
                guard isUp else { return then(nil, now) }
                let isUnknown = client == 2 && missed.remove(lock) != nil
                guard locked.insert(lock).inserted || isUnknown else { return acquire(lock, by: client, then) }
                if holds.contains(lock) { overlaps += 1 }
                holds.append(lock)
                then({ self.release(lock, $0) }, now)
            }
        }

        private func release(_ lock: UInt16, _ done: @escaping (UInt64) -> Void) {
            if let place = holds.firstIndex(of: lock) { holds.remove(at: place) }
            locked.remove(lock)
            soon(done)
        }

        func run(until end: UInt64) {
            while let next = alarms.indices.min(by: { alarms[$0].due < alarms[$1].due }), alarms[next].due <= end {
                now = alarms[next].due
                alarms.remove(at: next).work(now)
            }
            now = end
        }
    }

    private func run(seconds: UInt64, rivals: Int = 0, witnesses: Int = 0, fault: (Server) -> Void) throws -> (
        server: Server, heldAcross: Set<Int>?
    ) {
        let server = Server()
        var plan = try RecordExamples.plan()
        plan.faults = try (0...3).map { try TimedFault(parsing: "\($0)s pause 0") }
        let stakes = StakedLocks(plan, server.requests, rivals: Array(0..<rivals), witnesses: Array(0..<witnesses))
        stakes.place(before: 3, at: 0)
        #expect(stakes.isPlacing(at: 0))
        server.run(until: .milliseconds(2))
        #expect(!stakes.isPlacing(at: server.now))
        stakes.noteStrike(nil, at: 0)
        // This one ends another fault, and must not stop the rivals.
        stakes.noteStrike(nil, at: 0)
        fault(server)
        server.run(until: .seconds(seconds))
        var isSettled = false
        stakes.settle(at: server.now) { isSettled = true }
        server.run(until: .seconds(seconds + 8))
        #expect(isSettled && server.holds.isEmpty)
        return (server, stakes.heldAcross)
    }

    @Test("a lock from long before a loss of power is asked for too", arguments: [false, true])
    func early(forgets: Bool) throws {
        let server = Server()
        var plan = try RecordExamples.plan()
        plan.faults = [try TimedFault(parsing: "30s power-off 0")]
        let stakes = StakedLocks(plan, server.requests)
        var old: Set<UInt16> = []
        for step in UInt64(1)...300 {
            stakes.placeEarly(at: server.now)
            server.run(until: .milliseconds(100 * step))
            if step == 290 { old = server.locked }
        }
        stakes.place(before: 0, at: server.now)
        stakes.noteStrike(nil, at: server.now)
        if forgets { server.locked.subtract(old) }
        server.run(until: .seconds(45))
        #expect((server.overlaps > 0) == forgets && server.holds.isEmpty)
    }

    @Test(
        "a forgotten lock gets two holders, whether the load or the lease ends first", arguments: [2, 30],
        [false, true])
    func forgotten(seconds: UInt64, forgets: Bool) throws {
        let (server, heldAcross) = try run(seconds: seconds) { if forgets { $0.locked = [] } }
        #expect(server.overlaps == (forgets ? 1 : 0) && heldAcross == [3])
    }

    @Test(
        "a lock that is free only during the fault is found by rivals that ask then", arguments: [0, 3], [false, true])
    func splitBrain(rivals: Int, splits: Bool) throws {
        let (server, heldAcross) = try run(seconds: 2, rivals: rivals) { server in
            let table = server.locked
            if splits { server.locked = [] }
            server.run(until: .seconds(1))
            server.locked.formUnion(table)
        }
        #expect((server.overlaps > 0) == (splits && rivals > 0) && heldAcross == [3])
    }

    @Test("so is one that was granted during the fault, and forgotten after it")
    func missedGrant() throws {
        let (server, _) = try run(seconds: 2, rivals: 3, witnesses: 3) { server in
            let table = server.locked
            server.run(until: .seconds(1))
            server.locked = table
        }
        #expect(server.overlaps > 0)
    }

    @Test("a product's node that has missed a grant is asked for it at the end", arguments: [false, true])
    func missedByOneNode(misses: Bool) throws {
        let (server, heldAcross) = try run(seconds: 1, witnesses: 3) { server in
            let table = server.locked
            server.run(until: .milliseconds(450))
            if misses { server.missed = [server.locked.subtracting(table).max() ?? 0] }
        }
        #expect((server.overlaps > 0) == misses && heldAcross == [3])
    }

    @Test(
        "a node that lacks old grants, or those of a moment in its absence or after it, is found",
        arguments: [(0, 0), (0, 4_000), (5_010, 5_100), (5_500, 5_650), (6_010, 6_100), (7_500, 7_750)]
            as [(UInt64, UInt64)])
    func trail(from: UInt64, to: UInt64) throws {
        let server = Server()
        var plan = try RecordExamples.plan()
        plan.workload.keyPrefix = "own:"
        plan.faults = try ["5s kill 2", "6s restart 2"].map(TimedFault.init(parsing:))
        let stakes = StakedLocks(plan, server.requests, witnesses: [0, 1, 2])
        var known: Set<UInt16> = []
        var lost: Set<UInt16> = []
        stakes.placeAtStart(at: 0, windowStart: 0)
        for moment in stride(from: UInt64(0), through: 8_000, by: 10) {
            server.run(until: .milliseconds(moment))
            if moment == from { known = server.locked }
            if moment == to { lost = server.locked.subtracting(known) }
            for fault in plan.faults where fault.afterNanoseconds == server.now {
                stakes.noteStrike(fault.form, at: server.now)
            }
            if moment >= 6_000 { server.missed = lost }
        }
        stakes.settle(at: server.now) {}
        server.run(until: .seconds(16))
        #expect((server.overlaps > 0) == (from < to) && server.holds.isEmpty)
    }

    @Test("a slow server gets fewer locks", arguments: [(1, 40...64), (50, 8...16)] as [(UInt64, ClosedRange<Int>)])
    func slowServer(milliseconds: UInt64, held: ClosedRange<Int>) throws {
        let server = Server()
        server.nanosecondsPerRequest = .milliseconds(milliseconds)
        let stakes = StakedLocks(try RecordExamples.plan(), server.requests, witnesses: [0, 1, 2])
        stakes.noteStrike(try Fault(parsing: "restart 2"), at: 0)
        server.run(until: .seconds(5))
        #expect(held.contains(server.holds.count))
    }

    @Test("each side of a cut has a rival for each node that its clients begin with")
    func sides() throws {
        var plan = try RecordExamples.plan()
        plan.nodes = 3
        plan.faults = [try TimedFault(parsing: "1s partition 2,c0,c5|rest")]
        #expect(StakedLocks.rivals(in: plan, among: 16).sorted() == [0, 1, 2, 3, 5])
    }

    /// A user's server, which is to restart, has been killed while a lock was held.
    private func stakesAfterKill(of server: Server, leaseSeconds: UInt64) throws -> StakedLocks {
        var plan = try RecordExamples.plan()
        plan.systemFile = "mine.yaml"
        plan.workload.leaseNanoseconds = .seconds(leaseSeconds)
        plan.faults = try ["0s kill 0", "1s restart 0"].map(TimedFault.init(parsing:))
        let stakes = StakedLocks(plan, server.requests)
        stakes.place(before: 0, at: 0)
        server.run(until: .milliseconds(20))
        stakes.noteStrike(nil, at: server.now)
        return stakes
    }

    @Test(
        "after a restart of a user's server, the rival waits for the lease to run",
        arguments: [(10, 8_000), (10, 9_900), (60, 55_000)] as [(UInt64, UInt64)])
    func shortenedLease(seconds: UInt64, milliseconds: UInt64) throws {
        let server = Server()
        let stakes = try stakesAfterKill(of: server, leaseSeconds: seconds)
        server.run(until: .seconds(3))
        stakes.settle(at: server.now) {}
        server.run(until: .milliseconds(milliseconds))
        server.locked = []
        server.run(until: .seconds(seconds))
        #expect(server.overlaps > 0)
    }

    @Test("a lease that is too long to wait for hasn't tested a restart", arguments: [10, 90] as [UInt64])
    func longLease(seconds: UInt64) throws {
        let server = Server()
        let stakes = try stakesAfterKill(of: server, leaseSeconds: seconds)
        stakes.settle(at: server.now) {}
        server.run(until: .seconds(12))
        #expect(stakes.heldAcross == (seconds == 10 ? [0] : []))
    }

    @Test("a rival asks from the restart of a user's server on, which may answer before it has restored its locks")
    func earlyAnswers() throws {
        let server = Server()
        let stakes = try stakesAfterKill(of: server, leaseSeconds: 10)
        server.run(until: .seconds(1))
        server.locked = []
        stakes.noteRestart()
        server.run(until: .milliseconds(1_100))
        #expect(server.overlaps > 0)
    }

    @Test("a rival asks from a drill's command on, if a system file describes the servers", arguments: [false, true])
    func rivalOfCommand(hasFile: Bool) throws {
        let server = Server()
        var plan = try RecordExamples.plan()
        plan.subject = .external
        plan.systemFile = hasFile ? "mine.yaml" : nil
        plan.faults = [try TimedFault(parsing: "0s run: restart")]
        let stakes = StakedLocks(plan, server.requests)
        stakes.place(before: 0, at: 0)
        server.run(until: .milliseconds(20))
        stakes.noteCommand(at: server.now)
        server.locked = []
        server.run(until: .milliseconds(100))
        #expect((server.overlaps > 0) == hasFile)
    }

    @Test("a command may take effect at any time until the load ends", arguments: [1, 9, 14, 26] as [UInt64])
    func lateCommand(seconds: UInt64) throws {
        let server = Server()
        var plan = try RecordExamples.plan()
        plan.workload.leaseNanoseconds = .seconds(10)
        plan.faults = [try TimedFault(parsing: "0s run: restart")]
        let stakes = StakedLocks(plan, server.requests)
        stakes.place(before: 0, at: 0)
        server.run(until: .milliseconds(20))
        stakes.noteStrike(nil, at: server.now)
        stakes.noteCommand(at: server.now)
        server.run(until: .seconds(seconds))
        #expect(server.overlaps == 0)
        server.locked = []
        server.run(until: .seconds(27))
        stakes.settle(at: server.now) {}
        server.run(until: .seconds(40))
        #expect(server.overlaps > 0)
        #expect(stakes.heldAcross == [0] && server.holds.isEmpty)
    }

    @Test("renewals in an outage don't hold back the command that ends it")
    func restoringCommand() throws {
        let server = Server()
        var plan = try RecordExamples.plan()
        plan.workload.leaseNanoseconds = .milliseconds(500)
        plan.faults = [try TimedFault(parsing: "0s run: stop"), try TimedFault(parsing: "1s run: start")]
        let stakes = StakedLocks(plan, server.requests)
        stakes.place(before: 0, at: 0)
        server.run(until: .milliseconds(20))
        stakes.noteStrike(nil, at: server.now)
        stakes.noteCommand(at: server.now)
        server.isUp = false
        server.run(until: .seconds(1))
        stakes.place(before: 1, at: .seconds(1))
        for time in [1_260, 1_300, 1_400].map(UInt64.milliseconds) {
            server.run(until: time)
            #expect(!stakes.isPlacing(at: time))
        }
    }

    @Test("a drill's rivals ask less often at a low rate", arguments: [(2.0, 200), (100, 40)] as [(Double, UInt64)])
    func pace(rate: Double, milliseconds: UInt64) throws {
        var plan = try RecordExamples.plan()
        plan.arrival = .constant(perSecond: rate)
        plan.faults = [try TimedFault(parsing: "0s run: restart")]
        #expect(plan.pauseOfRivalsNanoseconds == nil)
        plan.subject = .external
        #expect(plan.pauseOfRivalsNanoseconds == .milliseconds(milliseconds))
    }

    @Test("an outage that outlasts every lease leaves nothing at stake", arguments: [4, 14] as [UInt64])
    func lapse(seconds: UInt64) throws {
        let server = Server()
        var plan = try RecordExamples.plan()
        plan.workload.leaseNanoseconds = .seconds(10)
        let stakes = StakedLocks(plan, server.requests)
        stakes.place(before: 0, at: 0)
        server.run(until: .milliseconds(20))
        stakes.noteCommand(at: server.now)
        server.isUp = false
        server.run(until: .seconds(seconds))
        server.isUp = true
        server.run(until: .seconds(30))
        #expect(stakes.hasLapsed == (seconds > 10))
    }

    @Test("so does a server that takes as long to start", arguments: [4, 14] as [UInt64])
    func slowStart(seconds: UInt64) throws {
        let server = Server()
        let stakes = try stakesAfterKill(of: server, leaseSeconds: 10)
        server.isUp = false
        server.run(until: .seconds(seconds))
        server.isUp = true
        server.run(until: .seconds(30))
        #expect(stakes.hasLapsed == (seconds > 10))
    }

    @Test("so does the time in which all nodes are dead", arguments: [(2, 500), (2, 5_000), (3, 500)])
    func blackout(nodes: Int, leaseMilliseconds: Int) throws {
        var seen = try ObservedTrial.observations(faults: ["1s kill 0", "1s kill 1", "2s restart 0", "2s restart 1"])
        seen.measured.plan.nodes = nodes
        seen.measured.plan.workload.leaseNanoseconds = .milliseconds(UInt64(leaseMilliseconds))
        seen.load?.heldAcross = [0, 1]
        #expect(seen.assessed.verdict.isCorrect == (nodes == 3 || leaseMilliseconds == 5_000))
    }

    @Test("a lease that ends during a later fault hasn't tested the earlier one")
    func laterFault() throws {
        let server = Server()
        let stakes = StakedLocks(try RecordExamples.plan(), server.requests)
        for (fault, time) in [(0, UInt64(0)), (2, .seconds(5))] {
            server.run(until: time)
            stakes.place(before: fault, at: time)
            server.run(until: time + .milliseconds(2))
            stakes.noteStrike(nil, at: 0)
        }
        server.isUp = false
        server.run(until: .seconds(11))
        #expect(stakes.heldAcross == [2])
    }

    @Test("a server that stays down has been tested only once the lease is over")
    func down() throws {
        #expect(try run(seconds: 2) { $0.isUp = false }.heldAcross == [])
        #expect(try run(seconds: 11) { $0.isUp = false }.heldAcross == [3])
    }
}
