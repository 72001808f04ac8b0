import Measurement
import Records

/// A test of what the servers have recovered, while the load is at rest.
struct RecoveryTest {
    var isRunning = false
    var visits: Visits?
    /// Whether any such test has found a key that takes no write, or a lock that is never granted.
    var hasStuckKey = false
}

extension LoadSession {
    /// Tests what another restart could hide. The load must be at rest.
    ///
    /// - Parameter isWide: see ``SideRequests/makeRecoveryVisits(isWide:)``.
    package func testRecovery(isWide: Bool) {
        loop.perform { [self] in
            recovery.isRunning = true
            let visitAll = { [unowned self] in visit(service.makeRecoveryVisits(isWide: isWide)[...]) }
            guard let stakes else { return visitAll() }
            stakes.testEarlier(at: MonotonicClock.now(), then: visitAll)
        }
    }

    private func visit(_ all: ArraySlice<Visits>) {
        recovery.visits = all.first
        guard phase == .rest, !recovery.hasStuckKey, let first = all.first else {
            recovery.visits = nil
            recovery.isRunning = false
            return
        }
        first.run(at: MonotonicClock.now()) { [unowned self] areServed in
            if !areServed { recovery.hasStuckKey = true }
            visit(all.dropFirst())
        }
    }

    /// Starts the ``BusyHolders``. This test counts as over once they are at work. The load must be at rest.
    package func startBusyHolders() {
        loop.perform { [self] in
            guard let abandonedLocks else { return }
            recovery.isRunning = true
            abandonedLocks.startBusyHolders(at: MonotonicClock.now()) { [unowned self] in visit([]) }
        }
    }

    package func stopBusyHolders() {
        loop.perform { [self] in abandonedLocks?.stopBusyHolders(at: MonotonicClock.now()) }
    }

    /// Takes the last ``AbandonedLocks``, once no other lock is held. The load must be at rest.
    package func abandonLastLocks() {
        loop.perform { [self] in
            guard let abandonedLocks else { return }
            recovery.isRunning = true
            abandonedLocks.endSeries()
            settleAll { [unowned self] in
                abandonedLocks.abandonLast(at: MonotonicClock.now()) { [unowned self] in visit([]) }
            }
        }
    }

    /// Lets rivals ask for all of them.
    package func testLeases() {
        loop.perform { [self] in
            guard let visits = abandonedLocks?.visits(at: MonotonicClock.now()) else { return }
            recovery.isRunning = true
            recovery.visits = visits
            visits.run(at: MonotonicClock.now()) { [unowned self] _ in visit([]) }
        }
    }

    /// Starts busy ``PausedHolders``. This test counts as over once they are at work.
    package func startHoldersForPause() {
        testPausedHolders { $0.startBusyHolders(lease: $1.leastLease, at: MonotonicClock.now(), then: $2) }
    }

    package func startIdleHolders() {
        testPausedHolders { $0.startIdleHolders(lease: $1.leastLease, at: MonotonicClock.now(), then: $2) }
    }

    package func releaseIdleHolders() {
        testPausedHolders { holders, _, done in
            holders.releaseIdleHolders()
            done()
        }
    }

    /// Starts idle holders whose leases outlast a library's retries.
    package func startLastingHolders() {
        testPausedHolders { [lastingLease] holders, _, done in
            holders.startIdleHolders(lease: lastingLease, at: MonotonicClock.now(), then: done)
        }
    }

    /// The same, but they wait a whole lease for their locks. A library may retry only after a timeout of its own.
    package func startPatientHolders(count: Int) {
        testPausedHolders { [lease = lastingLease] holders, _, done in
            holders.startIdleHolders(count: count, lease: lease, patience: lease, at: MonotonicClock.now(), then: done)
        }
    }

    package func testFailingRivals(_ step: FailingRivals.Step) {
        testPausedHolders { holders, _, done in holders.failingRivals.take(step, at: MonotonicClock.now(), then: done) }
    }

    private var lastingLease: UInt64 { plan.lastingLease }

    /// Lets them release. Their locks then count among the ``AbandonedLocks``, since those releases are to fail.
    package func abandonIdleHolders() {
        testPausedHolders { holders, locks, done in
            holders.abandonIdleHolders(at: MonotonicClock.now()) {
                locks.adopt(unreleased: $0, at: $1)
                done()
            }
        }
    }

    /// Waits for a part of the time that their locks have been seen to last, so that renewals become overdue.
    package func awaitRenewals(percent: UInt64) {
        testPausedHolders { [self] _, locks, done in
            loop.alarms.set(at: MonotonicClock.now() + locks.expiry / 100 * percent) { _ in done() }
        }
    }

    package func succeedPausedHolders() {
        testPausedHolders { $0.succeed(expiry: $1.expiry, at: MonotonicClock.now(), then: $2) }
    }

    package func challengeSuccessors() {
        testPausedHolders { $0.settle(at: MonotonicClock.now(), then: $2) }
    }

    private func testPausedHolders(
        _ step: @escaping @Sendable (PausedHolders, AbandonedLocks, _ done: @escaping () -> Void) -> Void
    ) {
        loop.perform { [self] in
            guard let pausedHolders, let abandonedLocks else { return }
            recovery.isRunning = true
            step(pausedHolders, abandonedLocks) { [unowned self] in visit([]) }
        }
    }

    var tallyOfLeases: AbandonedLockTally? {
        var tally = abandonedLocks?.tally
        tally?.takenInPause = pausedHolders?.takeovers ?? 0
        tally?.failingRivals = pausedHolders?.failingRivals.count ?? 0
        return tally
    }

    /// Ends a test that was interrupted. The final reads must not meet its writes.
    func endRecoveryTest(then done: @escaping () -> Void) {
        guard phase == .epilogue else { return }
        guard let visits = recovery.visits else { return done() }
        visits.cancel()
        loop.alarms.set(at: MonotonicClock.now() + .milliseconds(5)) { [unowned self] _ in endRecoveryTest(then: done) }
    }
}
