import ProtocolKit
import Testing
import Tier

@testable import LoadGeneration
@testable import Records

@Suite("Locks that their holders never release", .takingTurns)
struct AbandonedLockTests {
    enum Flaw: CaseIterable {
        case none
        /// A restart begins all leases anew, which is sound.
        case renewsLeases
        /// The node of client 1 is down for good, which is sound too.
        case deadNode
        /// It grants no lease below ten seconds, which is sound too.
        case refusesShortLeases
        case restoresNoLeases
        /// A lease that has ended while the server was down comes back without an end.
        case revivesEndedLeases
        case keepsMissedLocks
        case renewsOnRefusal
        /// The next holder gets the old lease's end, so that another can join it.
        case takesOverOldLease
        /// All rivals that come at the same moment take an ended lease over.
        case racyTakeover
        /// The same, and each lease lasts 730 ms longer.
        case racyRoundedTakeover
        case endsNoLaterLease
        case oneNodeRestoresNoLeases
    }

    /// A lock server in virtual time, which restarts after three seconds. It refuses a busy lock after 500 ms.
    private final class Server {
        static let restart = UInt64.seconds(3)
        static let outage = UInt64.seconds(2)..<restart
        let flaw: Flaw
        var now: UInt64 = 0
        var holds: [UInt16: (since: UInt64, lease: UInt64)] = [:]
        var hasTwoHolders = false
        /// Whether it is the release of a lock's first grant that the crash cuts short.
        var crashesInRelease = false
        private var failedReleases: Set<UInt16> = []
        /// When each lock was asked for.
        var arrivals: [UInt64] = []
        /// The next grant after this time gets no lease, and its request fails.
        var crash: UInt64?
        /// Whether only a lock's first grant can be cut short like that.
        var crashesInFirstGrant = false
        private var granted: Set<UInt16> = []
        private var takeovers: [UInt16: UInt64] = [:]
        private var leaseEnds: [UInt16: UInt64] = [:]
        private var alarms: [(due: UInt64, work: (UInt64) -> Void)] = []
        private var locks: UInt16 = 0

        init(_ flaw: Flaw) { self.flaw = flaw }

        func requests(lease: UInt64) -> StakedLock.Requests {
            StakedLock.Requests(
                newLock: {
                    self.locks += 1
                    return self.locks
                }, acquire: { lock, _, client, then in self.acquire(lock, lease: lease, by: client, then) },
                setAlarm: { self.alarms.append(($0, $1)) }, hasFailedRelease: { self.failedReleases.contains($0) })
        }

        private func end(of hold: (since: UInt64, lease: UInt64), for client: Int) -> UInt64 {
            switch (flaw, hold.since < Self.restart) {
            case (.renewsLeases, true): Self.restart + 2 * hold.lease
            case (.racyRoundedTakeover, _): hold.since + hold.lease + .milliseconds(730)
            case (.restoresNoLeases, true), (.endsNoLaterLease, false): .max
            case (.oneNodeRestoresNoLeases, true) where client % 3 == 1: .max
            case (.revivesEndedLeases, _) where Self.outage.contains(hold.since + hold.lease): .max
            case (.keepsMissedLocks, _) where Self.outage.contains(hold.since): .max
            default: hold.since + hold.lease
            }
        }

        private func acquire(
            _ lock: UInt16, lease: UInt64, by client: Int, _ then: @escaping (StakedLock.Release?, UInt64) -> Void
        ) {
            arrivals.append(now)
            let isBusy = holds[lock].map { now < end(of: $0, for: client) && takeovers[lock] != now } ?? false
            if [.racyTakeover, .racyRoundedTakeover].contains(flaw), !isBusy, holds[lock] != nil {
                takeovers[lock] = now
            }
            let isDown = flaw == .deadNode && client % 3 == 1 && now > Self.restart
            if flaw == .refusesShortLeases, lease < .seconds(10) { return alarms.append((now, { then(nil, $0) })) }
            if isBusy, flaw == .renewsOnRefusal { holds[lock] = (now, lease) }
            guard !isBusy, !isDown else { return alarms.append((now + .milliseconds(500), { then(nil, $0) })) }
            let isFirstGrant = granted.insert(lock).inserted
            if let crash, now >= crash, isFirstGrant == crashesInFirstGrant, !crashesInRelease {
                self.crash = nil
                holds[lock] = (now, .seconds(1_000))
                return alarms.append((now, { then(nil, $0) }))
            }
            if holds[lock] == nil || flaw != .takesOverOldLease { holds[lock] = (now, lease) }
            hasTwoHolders = hasTwoHolders || leaseEnds[lock, default: 0] > now
            leaseEnds[lock] = now + lease
            let release: StakedLock.Release = { [self] done in
                holds[lock] = nil
                leaseEnds[lock] = nil
                if let crash, now >= crash, isFirstGrant, crashesInRelease {
                    self.crash = nil
                    holds[lock] = (now, .seconds(1_000))
                    failedReleases.insert(lock)
                }
                alarms.append((now, done))
            }
            alarms.append((now + .milliseconds(1), { then(release, $0) }))
        }

        func run(until end: UInt64) {
            while let next = alarms.indices.min(by: { alarms[$0].due < alarms[$1].due }), alarms[next].due <= end {
                now = max(now, alarms[next].due)
                alarms.remove(at: next).work(now)
            }
            now = end
        }
    }

    private func plan(_ faults: String...) throws -> PlannedTrial {
        var plan = try RecordExamples.plan()
        plan.faults = try faults.map { try TimedFault(parsing: $0) }
        return plan
    }

    @Test("a lease that never ends shows, and no lock is left", arguments: Flaw.allCases)
    func endlessLease(flaw: Flaw) throws {
        let server = Server(flaw)
        var plan = try plan("2s kill 0", "3s restart 0")
        plan.systemFile = "mine.yaml"
        let locks = AbandonedLocks(plan, rivals: [0, 1, 2], requestsWithLease: server.requests)
        locks.leadUp(at: 0, windowStart: 0)
        server.run(until: Server.outage.lowerBound)
        locks.noteStrike(try #require(plan.faults[0].form), at: server.now)
        server.run(until: .seconds(5))
        var areServed: Bool?
        locks.endSeries()
        locks.abandonLast(at: server.now) { locks.visits(at: server.now).run(at: server.now) { areServed = $0 } }
        server.run(until: .seconds(170))
        let grantsTwice = [.takesOverOldLease, .racyTakeover, .racyRoundedTakeover].contains(flaw)
        let endsLeases = grantsTwice || [.none, .renewsLeases, .deadNode, .refusesShortLeases].contains(flaw)
        #expect(areServed == endsLeases && locks.tally.hasHeldLock != endsLeases)
        #expect(server.hasTwoHolders == grantsTwice)
        #expect(locks.tally.early == 18 && locks.tally.late == 3 + TakeoverRace.locks)
        // This server refuses a busy lock without a queue, so a second rival gets one only through a flaw.
        #expect((locks.tally.contested > 0) == grantsTwice)
        #expect((locks.tally.refused == 0) == endsLeases)
        if endsLeases { #expect(locks.tally.raced > 0) }
        var isClosed = false
        locks.close(at: server.now) { isClosed = true }
        server.run(until: .seconds(171))
        #expect(isClosed && server.holds.isEmpty)
    }

    @Test("busy holders leave a lock whose request has failed to its lease", arguments: [false, true], [false, true])
    func halfDone(crashes: Bool, inFirstGrant: Bool) throws {
        let server = Server(.none)
        server.crashesInFirstGrant = inFirstGrant
        server.crash = crashes ? .milliseconds(50) : nil
        var plan = try plan("2s kill 0", "3s restart 0")
        plan.hasBusyHolders = true
        let locks = AbandonedLocks(plan, rivals: [0], requestsWithLease: server.requests)
        locks.leadUp(at: 0, windowStart: 0)
        server.run(until: .milliseconds(200))
        locks.abandonLast(at: server.now) { locks.visits(at: server.now).run(at: server.now) { _ in } }
        server.run(until: .seconds(170))
        #expect(locks.tally.freed == 8)
        #expect(locks.tally.hasHeldLock == crashes && !server.hasTwoHolders)
        #expect(locks.tally.refusedHalfDone == (crashes ? 1 : 0))
    }

    /// Runs a drill whose command takes from 1 s to 1.2 s, and then the test of its leases.
    private func drill(on server: Server, arrival: PlannedTrial.Arrival) throws -> AbandonedLockTally {
        var plan = try plan("1s run: restart")
        plan.subject = .external
        plan.systemFile = "mine.yaml"
        plan.arrival = arrival
        let locks = AbandonedLocks(plan, rivals: [0], requestsWithLease: server.requests)
        let holders = try #require(locks.drillHolders)
        holders.leadUp(at: 0, windowStart: 0)
        server.run(until: .seconds(1))
        holders.noteCommand(at: server.now)
        server.run(until: .milliseconds(1_200))
        holders.noteEndOfCommands(at: server.now)
        server.run(until: .seconds(4))
        locks.stopBusyHolders(at: server.now)
        locks.visits(at: server.now).run(at: server.now) { _ in }
        server.run(until: .seconds(170))
        return locks.tally
    }

    @Test("a drill's command meets busy holders, who work only around it", arguments: [false, true])
    func struck(crashes: Bool) throws {
        let server = Server(.none)
        server.crash = crashes ? .milliseconds(1_100) : nil
        let tally = try drill(on: server, arrival: .closed(thinkNanoseconds: 0))
        #expect(tally.struck == 4 && tally.hasHeldLock == crashes && tally.refusedStruck == (crashes ? 1 : 0))
        let ofHolders = server.arrivals.filter { $0 < .seconds(4) }
        #expect(ofHolders.first == .milliseconds(900))
        #expect((.milliseconds(1_690)...UInt64.milliseconds(1_700)).contains(try #require(ofHolders.last)))
    }

    @Test("one that takes new locks doesn't forget one whose release has failed")
    func struckRelease() throws {
        let server = Server(.none)
        server.crash = .seconds(1)
        server.crashesInRelease = true
        #expect(try drill(on: server, arrival: .constant(perSecond: 20)).refusedStruck == 1)
    }

    @Test("they ask in turns, as often as a load with a rate")
    func pacedHolders() throws {
        let server = Server(.none)
        _ = try drill(on: server, arrival: .constant(perSecond: 50))
        let turns = server.arrivals.filter { (.seconds(1)..<UInt64.milliseconds(1_600)).contains($0) }
        #expect(turns == (0..<30).map { .milliseconds(1_000 + 20 * $0) })
    }

    @Test("an interruption releases the locks of busy holders whose requests are still under way")
    func interruption() throws {
        let server = Server(.none)
        var plan = try plan("2s kill 0", "3s restart 0")
        plan.hasBusyHolders = true
        let locks = AbandonedLocks(plan, rivals: [0], requestsWithLease: server.requests)
        locks.leadUp(at: 0, windowStart: 0)
        server.run(until: .milliseconds(20))
        locks.close(at: server.now) {}
        #expect(locks.tally.halfDone == 8)
    }

    @Test("an owner's number tells which test it belongs to")
    func users() throws {
        let plan = try plan()
        let owner = { plan.owner(ofFurtherUser: $0, client: plan.clients - 1) }
        #expect(AbandonedLocks.secondRivals.upperBound <= PlannedTrial.usersOfLateRelease.lowerBound)
        #expect(plan.leaseTester(owner: owner(PlannedTrial.usersAfterPause.upperBound - 1)) == nil)
        #expect(plan.leaseTester(owner: owner(PlannedTrial.firstRacingUser + 3)) == .racing(3))
        #expect(plan.leaseTester(owner: owner(PlannedTrial.firstAbandoningUser)) == .abandoning)
        #expect(plan.leaseTester(owner: owner(PlannedTrial.firstBusyUser)) == .busy(0))
        #expect(plan.leaseTester(owner: owner(PlannedTrial.firstPausedUser)) == .paused(0))
    }

    @Test("a command that strikes late meets a running lease, and the locks are bounded")
    func lateCommand() throws {
        let server = Server(.none)
        let locks = AbandonedLocks(try plan("1s run: true"), rivals: [0], requestsWithLease: server.requests)
        locks.beginSeries(at: 0)
        for second in UInt64(5)...120 {
            server.run(until: .seconds(second))
            #expect(server.holds.values.contains { server.now < $0.since + $0.lease })
        }
        server.run(until: .seconds(360_000))
        #expect(locks.tally.early == 128)
    }
}
