import ProtocolKit
import Testing
import Tier

@testable import LoadGeneration
@testable import Records

@Suite("A library that is paused within its requests", .takingTurns)
struct PausedHolderTests {
    enum Release: CaseIterable {
        case atomic
        /// It reads the owner, and deletes the lock in a second step.
        case twoSteps
        /// A stopped release blocks all other requests, as a database's write lock does.
        case blocking
        /// It frees the lock of any holder.
        case careless
    }

    /// A lock server in virtual time. The releases of busy holders take a millisecond, and wait while they are paused.
    private final class Server {
        let kind: Release
        var now: UInt64 = 0
        var isPaused = false
        /// Whether the standing rival's next request fails, and frees the lock.
        var dropsLock = false
        var holds: [UInt16: (user: Int, end: UInt64)] = [:]
        var hasTwoHolders = false
        /// The locks that were released after their leases without a successor, and how many were granted again.
        private var lateReleases: Set<UInt16> = []
        var grantsAfterLateRelease = 0
        /// Until when each lock's latest holder can be sure of it.
        private var sure: [UInt16: (user: Int, end: UInt64)] = [:]
        private var alarms: [(due: UInt64, work: (UInt64) -> Void)] = []
        private var locks: UInt16 = 0

        init(_ kind: Release) { self.kind = kind }

        func requests(lease: UInt64) -> StakedLock.Requests {
            StakedLock.Requests(
                newLock: {
                    self.locks += 1
                    return self.locks
                }, acquire: { lock, user, _, then in self.acquire(lock, lease: lease, as: user, then) },
                setAlarm: { self.alarms.append(($0, $1)) })
        }

        private func acquire(
            _ lock: UInt16, lease: UInt64, as user: Int, _ then: @escaping (StakedLock.Release?, UInt64) -> Void
        ) {
            if dropsLock, PlannedTrial.standingRivals.contains(user) {
                dropsLock = false
                holds[lock] = nil
                return alarms.append((now, { then(nil, $0) }))
            }
            guard holds[lock]?.end ?? 0 <= now, !(isPaused && kind == .blocking) else {
                return alarms.append((now + .milliseconds(10), { then(nil, $0) }))
            }
            hasTwoHolders = hasTwoHolders || sure[lock]?.end ?? 0 > now
            if lateReleases.remove(lock) != nil { grantsAfterLateRelease += 1 }
            holds[lock] = (user, now + lease)
            sure[lock] = holds[lock]
            let release: StakedLock.Release = { [self] done in
                if sure[lock]?.user == user { sure[lock] = nil }
                finishRelease(of: lock, as: user, wasOwner: holds[lock]?.user == user, then: done)
            }
            alarms.append((now, { then(release, $0) }))
        }

        private func finishRelease(of lock: UInt16, as user: Int, wasOwner: Bool, then done: @escaping (UInt64) -> Void)
        {
            let step = { [self] (now: UInt64) in
                guard !isPaused || user < PlannedTrial.firstBusyUser else {
                    return finishRelease(of: lock, as: user, wasOwner: wasOwner, then: done)
                }
                let isOwner = kind == .twoSteps ? wasOwner : holds[lock]?.user == user
                if let hold = holds[lock], hold.user == user, hold.end < now { lateReleases.insert(lock) }
                if isOwner || kind == .careless { holds[lock] = nil }
                done(now)
            }
            alarms.append((now + .milliseconds(1), step))
        }

        /// Returns whether the step has ended within a minute.
        func run(_ step: (@escaping () -> Void) -> Void) -> Bool {
            var isOver = false
            step { isOver = true }
            let end = now + .seconds(60)
            while !isOver, now < end, let next = alarms.indices.min(by: { alarms[$0].due < alarms[$1].due }) {
                now = max(now, alarms[next].due)
                alarms.remove(at: next).work(now)
            }
            return isOver
        }

        func pass(_ time: UInt64) {
            _ = run { done in alarms.append((now + time, { _ in done() })) }
        }
    }

    @Test(
        "a release in two steps frees a successor's lock, and a blocked successor proves nothing",
        arguments: Release.allCases)
    func release(kind: Release) throws {
        let plan = try RecordExamples.plan()
        let server = Server(kind)
        let test = PausedHolders(plan, requestsWithLease: server.requests)
        let lease = UInt64.milliseconds(200)
        #expect(server.run { test.startBusyHolders(lease: lease, at: server.now, then: $0) })
        server.pass(.microseconds(500))
        server.isPaused = true
        #expect(server.run { test.succeed(expiry: lease, at: server.now, then: $0) })
        server.isPaused = false
        // A rival's single attempt must come after the rest of the release.
        server.pass(.milliseconds(2))
        #expect(server.run { test.settle(at: server.now, then: $0) })
        #expect(server.hasTwoHolders == [.twoSteps, .careless].contains(kind))
        #expect(test.takeovers == (kind == .blocking ? 0 : 12))
        #expect(server.holds.isEmpty)
    }

    @Test("idle holders release under their successors", arguments: [Release.atomic, .careless])
    func lateRelease(kind: Release) throws {
        let server = Server(kind)
        let test = PausedHolders(try RecordExamples.plan(), requestsWithLease: server.requests)
        let lease = UInt64.milliseconds(200)
        #expect(server.run { test.startIdleHolders(lease: lease, at: server.now, then: $0) })
        server.isPaused = true
        #expect(server.run { test.succeed(expiry: lease, at: server.now, then: $0) })
        server.isPaused = false
        server.pass(.milliseconds(2))
        #expect(server.run { test.settle(at: server.now, then: $0) })
        #expect(server.hasTwoHolders == (kind == .careless))
        #expect(test.takeovers == 21 && server.holds.isEmpty)
        #expect(server.grantsAfterLateRelease == 3)
    }

    @Test("a successor that has waited for the others takes its lock anew")
    func agedSuccessor() throws {
        var plan = try RecordExamples.plan()
        plan.workload.leaseNanoseconds = .seconds(1)
        let server = Server(.careless)
        let test = PausedHolders(plan, requestsWithLease: server.requests)
        #expect(server.run { test.startIdleHolders(lease: .milliseconds(200), at: server.now, then: $0) })
        server.isPaused = true
        // The renewal of one lock has gone through.
        server.holds[2]?.end = server.now + .milliseconds(1_400)
        #expect(server.run { test.succeed(expiry: .seconds(1), at: server.now, then: $0) })
        #expect(server.holds.values.count { $0.end > server.now + .milliseconds(500) } == 21)
    }

    @Test("a standing rival gets the lock that its failed request has freed", arguments: [false, true])
    func standingRival(dropsLock: Bool) {
        let server = Server(.atomic)
        let rival = StandingRival(client: 1, lease: .seconds(1), server.requests(lease: .seconds(1)))
        rival.start()
        server.pass(.milliseconds(1_500))
        server.dropsLock = dropsLock
        server.pass(.milliseconds(200))
        #expect(server.hasTwoHolders == dropsLock)
        rival.stop()
        server.pass(.milliseconds(100))
        #expect(rival.hasEnded && server.holds.isEmpty)
    }
}
