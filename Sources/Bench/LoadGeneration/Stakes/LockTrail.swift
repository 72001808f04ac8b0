import Measurement
import ProtocolKit
import Records

/// The locks that a real system grants before a fault, during it, and while its node catches up.
///
/// A node may lose the grants of any of those moments. The load's holds are too brief to show that.
final class LockTrail {
    static let most = 64
    /// The locks that rivals ask for all the time. A node may grant them only while it is cut off, or catches up.
    private static let mostWatched = 6
    private static let watchedGaps = UInt64.milliseconds(100)...UInt64.milliseconds(500)
    /// The requests that may wait for a grant at once.
    private static let mostWanted = 4
    private static let pace = StakePace(gaps: .milliseconds(40)...UInt64.milliseconds(200))

    /// The time in which the rivals should have asked for all locks after the load.
    private static let testingNanoseconds = UInt64.seconds(4)

    private let plan: PlannedTrial
    private let requests: StakedLock.Requests
    private let slots: Range<Int>
    private let rivals: [Int]
    private let witnesses: [Int]
    private(set) var locks: [StakedLock] = []
    private var takings = 0
    /// The time of the quickest grant. Slow servers get fewer locks, or those would overload them.
    private var quickest: UInt64?
    private var latestWatched: UInt64 = 0
    /// Only the latest fault's locks go on.
    private var latestSeries = 0
    private var hasLeadUp = false
    private var isStopped = false

    /// - Parameters:
    ///   - rivals: the clients that may ask for a lock during a fault.
    ///   - witnesses: a client for each node; empty if there is only one.
    init(_ plan: PlannedTrial, _ requests: StakedLock.Requests, firstSlot: Int, rivals: [Int], witnesses: [Int]) {
        self.plan = plan
        self.requests = requests
        slots = firstSlot..<firstSlot + Self.most
        self.rivals = rivals
        self.witnesses = witnesses
    }

    /// Takes locks of several ages for the first 64 faults. A snapshot may lack the old ones, and a log the new ones.
    func leadUp(at now: UInt64, windowStart: UInt64) {
        guard plan.workload.keyPrefix != nil, !plan.losesPower, !plan.isQuietRepeat, !hasLeadUp else { return }
        hasLeadUp = true
        let lease = plan.workload.leaseNanoseconds
        let times = plan.faults.filter(\.threatensState).prefix(64).flatMap { fault in
            let distance = windowStart - min(now, windowStart) + fault.afterNanoseconds
            return [lease / 64, lease / 16, lease / 6, lease / 3].map { distance - min($0, distance) }
        }
        for time in Set(times).sorted() { requests.setAlarm(now + time) { [self] in take(at: $0, isWatched: false) } }
    }

    /// Takes locks until the next fault starts or ends.
    func follow(_ stage: OutageStage, at now: UInt64) {
        latestSeries += 1
        guard !witnesses.isEmpty, !plan.isQuietRepeat else { return }
        // Further grants would disturb the next loss of power.
        guard plan.losesPower else { return tick(latestSeries, stage, since: now, at: now) }
        guard stage != .recovery else { return }
        requests.setAlarm(now + Self.watchedGaps.lowerBound) { [self, series = latestSeries] in
            if series == latestSeries { take(at: $0, isWatched: true) }
        }
    }

    private func tick(_ series: Int, _ stage: OutageStage, since start: UInt64, at time: UInt64) {
        let elapsed = time - min(time, start)
        guard stage != .recovery || elapsed < StakePace.recoveryNanoseconds else { return }
        // A command has no known end, and a lease may be short.
        let wanted = max(Self.pace.gap(after: elapsed), 8 * (quickest ?? 0))
        let gap = min(wanted, Self.watchedGaps.upperBound)
        requests.setAlarm(time + gap) { [self] now in
            guard series == latestSeries, !isStopped else { return }
            let watchedGap = min(max(Self.watchedGaps.lowerBound, elapsed / 2), Self.watchedGaps.upperBound)
            take(at: now, isWatched: stage != .recovery && now >= max(latestWatched, start) + watchedGap)
            tick(series, stage, since: start, at: now)
        }
    }

    private func take(at now: UInt64, isWatched: Bool) {
        guard !isStopped else { return }
        quickest = (locks.map(\.grantNanoseconds) + [quickest]).compactMap(\.self).min()
        locks.removeAll(where: \.isIdle)
        takings += 1
        makeRoom(at: now, forWatched: isWatched)
        let taken = Set(locks.map(\.slot))
        guard locks.count(where: \.isWanted) < Self.mostWanted, let slot = slots.first(where: { !taken.contains($0) })
        else { return }
        let lock = StakedLock(slot: slot, in: plan, requests, at: now)
        lock.client = takings
        lock.lastRivals = witnesses
        lock.retryNanoseconds = max(lock.retryNanoseconds, Self.watchedGaps.lowerBound)
        if isWatched {
            lock.firstRivals = rivals
            latestWatched = now
        }
        locks.append(lock)
        lock.take(at: now, until: now + plan.pace.timeout(.seconds(2)))
    }

    private func makeRoom(at now: UInt64, forWatched isWatched: Bool) {
        let held = locks.filter(\.isHeld)
        let watched = held.filter { !$0.firstRivals.isEmpty }
        if isWatched, watched.count >= Self.mostWatched { watched[0].withdraw {} }
        let room = min(
            Self.most - 2 * Self.mostWanted, max(Self.mostWatched + 2, Int(Self.testingNanoseconds / testGap)))
        // Locks of all ages stay.
        if held.count >= room { held[takings * 7 % held.count].challenge(at: now) }
    }

    /// The test of one lock takes about a dozen requests.
    private var testGap: UInt64 { min(max(.milliseconds(10), 6 * (quickest ?? 0)), .milliseconds(500)) }

    /// Takes no more locks.
    func stop() { isStopped = true }

    /// Lets the rivals ask for one lock after the other, so that their requests don't queue up.
    func settle(at now: UInt64, until end: UInt64) {
        for (place, lock) in locks.filter({ !$0.isOver }).enumerated() {
            requests.setAlarm(now + UInt64(place) * testGap) { lock.settle(at: $0, until: end) }
        }
    }
}
