import Measurement
import ProtocolKit
import Records

/// Locks that a real system grants before, during and after faults, and that their holders never release.
///
/// A server may restore a lock without its lease, or stop ending leases. All other holders release, which hides that.
final class AbandonedLocks {
    /// The rivals ask in this order.
    private enum Kind: Comparable {
        /// From after the load.
        case late
        /// The same, for a ``TakeoverRace``.
        case raced
        /// From the time of the load.
        case early
        /// The last one of a busy holder.
        case halfDone
        /// The same, for one that a drill's command has met.
        case struck
        /// Its release has failed or a reply was lost, and its library still runs.
        case unreleased
    }

    private struct Lock {
        let number: UInt16
        let leaseEnd: UInt64
        let release: StakedLock.Release
        let kind: Kind
        /// The client that asks for it. A grant through another node could repair this client's node.
        var rival: Int
        var isFreed = false
        var races = 0
        /// Whether the latest attempt failed although its client got a free lock.
        var isRefused = false
    }

    private struct Terms {
        var lease: UInt64
        let deadline: UInt64
        var kind: Kind
    }

    /// How many each rival gets before the test. A holder may keep a connection.
    private static let most = 128
    /// Each holder is a user of its own, since a user's next request may keep its session alive.
    private static let firstHolder = PlannedTrial.firstAbandoningUser
    /// They ask for a lock that a rival has just taken over.
    static let secondRivals = StakedLock.users + Visits.mostUsers..<StakedLock.users + 2 * Visits.mostUsers
    private static let briefLease = UInt64.seconds(1)
    private static let retryNanoseconds = UInt64.milliseconds(100)
    private static let contestNanoseconds = UInt64.milliseconds(50)
    private static let lookNanoseconds = UInt64.milliseconds(5)

    private let plan: PlannedTrial
    private let requests: StakedLock.Requests
    private let requestsWithLease: (UInt64) -> StakedLock.Requests
    private let rivals: [Int]
    /// Without leases no lock is left on purpose. There are only those whose requests have failed.
    private let hasLeases: Bool
    private let lease: UInt64
    private let briefLease: UInt64
    /// The shortest lease that the servers have granted.
    private(set) var leastLease: UInt64
    /// The longest time for which a rival has waited for one of the last locks.
    private var longestWait: UInt64 = 0
    private var locks: [Lock] = []
    private lazy var busyHolders = makeHolders(for: .crash, leaving: .halfDone)
    private(set) lazy var drillHolders =
        plan.hasHoldersAtCommands ? DrillHolders(plan, makeHolders(for: .command, leaving: .struck), requests) : nil
    private lazy var takeoverRace = TakeoverRace(requests)
    private lazy var standingRivals = (0..<HolderShifts(plan).standingRivals).map {
        StandingRival(client: $0, lease: plan.workload.leaseNanoseconds, requests)
    }
    private var contests = 0
    private var wonRaces = 0
    private var holders = 0
    private var takings = 0
    private var hasLeadUp = false
    /// The latest start of a series of locks; nil if there is none.
    private var seriesStart: UInt64?
    private var latestStrike: UInt64 = 0
    private var isTested = false
    private var isClosed = false

    /// - Parameters:
    ///   - rivals: a client for each node that must end the leases.
    ///   - requestsWithLease: gives the requests for locks with a lease.
    init(
        _ plan: PlannedTrial, rivals: [Int], hasLeases: Bool = true,
        requestsWithLease: @escaping (UInt64) -> StakedLock.Requests
    ) {
        self.plan = plan
        self.rivals = rivals
        self.hasLeases = hasLeases
        self.requestsWithLease = requestsWithLease
        requests = requestsWithLease(plan.workload.leaseNanoseconds)
        lease = plan.leaseOfAbandonedLocks
        briefLease = min(lease, plan.pace.timeout(Self.briefLease))
        leastLease = plan.workload.leaseNanoseconds
    }

    var tally: AbandonedLockTally {
        let refused = locks.filter { $0.isRefused && !$0.isFreed }
        var tally = AbandonedLockTally.empty
        tally.hasLeases = hasLeases
        tally.early = locks.count { $0.kind == .early }
        tally.late = locks.count { $0.kind < .early }
        tally.halfDone = locks.count { $0.kind == .halfDone }
        tally.struck = locks.count { $0.kind == .struck }
        tally.unreleased = locks.count { $0.kind == .unreleased }
        tally.freed = locks.count(where: \.isFreed)
        tally.refused = refused.count
        tally.refusedHalfDone = refused.count { $0.kind == .halfDone }
        tally.refusedStruck = refused.count { $0.kind == .struck }
        tally.refusedUnreleased = refused.count { $0.kind == .unreleased }
        tally.contested = contests
        tally.raced = wonRaces
        return tally
    }

    /// How long the servers keep a lock with the least lease when its holder stands still.
    var expiry: UInt64 { max(leastLease, longestWait) }

    // MARK: Holders

    private func makeHolders(for purpose: BusyHolders.Purpose, leaving kind: Kind) -> BusyHolders {
        BusyHolders(plan, for: purpose, requestsWithLease: requestsWithLease) { [weak self] in
            self?.adopt($0, as: kind, at: $1)
        }
    }

    private func adopt(_ lock: BusyHolders.Lock, as kind: Kind, at now: UInt64) {
        let end = now + lock.lease
        locks.append(Lock(number: lock.number, leaseEnd: end, release: lock.release, kind: kind, rival: lock.client))
    }

    /// Abandons locks before each of the first faults.
    ///
    /// A snapshot may have the old ones, and a log the new. The brief leases end while a node is away.
    func leadUp(at now: UInt64, windowStart: UInt64) {
        guard !hasLeadUp else { return }
        hasLeadUp = true
        guard !plan.hasBusyHolders else {
            endSeries()
            // Their holders' releases would look like a recovery's late work.
            for rival in standingRivals where plan.crashSeries?.hasIdleRecoveries != true { rival.start() }
            return busyHolders.start(lease: briefLease)
        }
        let distances = plan.faults.filter { $0.threatensState || $0.stopsClient }.map {
            windowStart - min(now, windowStart) + $0.afterNanoseconds
        }
        let sets: [(lead: UInt64, lease: UInt64)] = [
            (lease / 2, lease), (lease / 32, lease), (briefLease / 4 * 3, briefLease),
            (briefLease / 4, briefLease),
        ]
        for distance in Set(distances).sorted().prefix(Self.most) {
            for set in sets {
                requests.setAlarm(now + distance - min(set.lead, distance)) { [self] in
                    abandonEarly(withLease: set.lease, at: $0)
                }
            }
        }
        if plan.followsEvents { beginSeries(at: now) }
        drillHolders?.leadUp(at: now, windowStart: windowStart)
    }

    /// Abandons locks that a node misses, or learns of while it catches up.
    func noteStrike(_ fault: Fault, at now: UInt64) {
        // The sync of a further grant could make up for one that a loss of power is to show as missing.
        guard !plan.losesPower, OutageStage(after: fault) != nil, now > latestStrike + Self.retryNanoseconds else {
            return
        }
        latestStrike = now
        for delay in [50, 400].map(UInt64.milliseconds) {
            requests.setAlarm(now + delay) { [self] in abandonEarly(withLease: lease, throughNextNode: true, at: $0) }
        }
    }

    /// Abandons locks again and again, for a fault that may strike at any time.
    func beginSeries(at now: UInt64) {
        // The sync of a further grant could make up for one that a loss of power is to show as missing.
        guard !plan.losesPower else { return }
        let isRunning = seriesStart != nil
        seriesStart = now
        if !isRunning { continueSeries(at: now) }
    }

    private func continueSeries(at time: UInt64) {
        let elapsed = time - min(time, seriesStart ?? time)
        requests.setAlarm(time + max(lease / 5 * 2, elapsed / 16, Self.retryNanoseconds)) { [self] now in
            guard !isTested, !isClosed else { return }
            abandonEarly(withLease: lease, at: now)
            continueSeries(at: now)
        }
    }

    private func abandonEarly(withLease lease: UInt64, throughNextNode: Bool = false, at now: UInt64) {
        guard !isTested, !isClosed, holders < Self.most * rivals.count else { return }
        let deadline = now + max(lease / 2, plan.pace.timeout(.seconds(2)))
        abandon(on: Terms(lease: lease, deadline: deadline, kind: .early), throughNextNode: throughNextNode)
    }

    func endSeries() { isTested = true }

    /// Calls back when they are at work, or have had the time for it.
    func startBusyHolders(at now: UInt64, then done: @escaping () -> Void) {
        busyHolders.start(lease: briefLease)
        let end = now + plan.pace.timeout(.seconds(5))
        wait(at: now, until: { [self] in busyHolders.areAtWork || $0 >= end }) { _ in done() }
    }

    /// Their adapters have been killed, so no answer is worth waiting for.
    func stopBusyHolders(at now: UInt64) {
        busyHolders.close(at: now)
        drillHolders?.close(at: now)
    }

    func adopt(unreleased: [BusyHolders.Lock], at now: UInt64) {
        for lock in unreleased { adopt(lock, as: .unreleased, at: now) }
    }

    /// Abandons the last locks, which show whether leases from after the faults end. Calls back when all are taken.
    func abandonLast(at now: UInt64, then done: @escaping () -> Void) {
        busyHolders.stop()
        for rival in standingRivals { rival.stop() }
        wait(at: now, until: { [self] _ in busyHolders.haveLeftAll && standingRivals.allSatisfy(\.hasEnded) }) {
            [self] now in
            if !plan.hasBusyHolders { takeLast(at: now) }
            wait(at: now, until: { [self] _ in takings == 0 }) { _ in done() }
        }
    }

    private func takeLast(at now: UInt64) {
        var terms = Terms(lease: briefLease, deadline: now + plan.pace.timeout(.seconds(15)), kind: .late)
        abandon(on: terms)
        terms.kind = .raced
        for race in 0..<TakeoverRace.locks where plan.isFromFile {
            abandon(for: rivals[race % rivals.count], on: terms)
        }
    }

    private func wait(at now: UInt64, until isOver: @escaping (UInt64) -> Bool, then done: @escaping (UInt64) -> Void) {
        guard !isClosed else { return }
        guard !isOver(now) else { return done(now) }
        requests.setAlarm(now + Self.lookNanoseconds) { self.wait(at: $0, until: isOver, then: done) }
    }

    private func abandon(on terms: Terms, throughNextNode: Bool = false) {
        for rival in rivals { abandon(for: rival, on: terms, throughNextNode: throughNextNode) }
    }

    private func abandon(for rival: Int, on terms: Terms, throughNextNode: Bool = false) {
        guard hasLeases else { return }
        takings += 1
        holders += 1
        take(for: rival, as: Self.firstHolder + holders - 1, by: rival + (throughNextNode ? 1 : 0), terms)
    }

    private func take(for rival: Int, as user: Int, by client: Int, _ terms: Terms) {
        let number = requests.newLock()
        requestsWithLease(terms.lease).acquire(number, user, client) { [self] release, now in
            guard release != nil || now >= terms.deadline || isClosed else {
                // A server may refuse short leases.
                var next = terms
                next.lease = max(terms.lease, leastLease)
                return requests.setAlarm(now + Self.retryNanoseconds) { _ in
                    self.take(for: rival, as: user, by: client + 1, next)
                }
            }
            takings -= 1
            guard let release else { return }
            leastLease = min(leastLease, terms.lease)
            let end = now + terms.lease
            locks.append(
                Lock(number: number, leaseEnd: end, release: release, kind: terms.kind, rival: rival))
        }
    }

    // MARK: Rivals

    /// The rivals' visits to all locks.
    ///
    /// They ask for the last ones at once, since a refusal may renew a lease. They wait for the others' leases, which
    /// may be longer than the session of a holder that stands still.
    func visits(at start: UInt64) -> Visits {
        let due = max(start, locks.map(\.leaseEnd).max() ?? start)
        let patience = Visits.Patience(nanoseconds: due - start + plan.patienceWithAbandonedLocks, fewestAttempts: 2)
        let order = locks.indices.reversed().sorted { locks[$0].kind < locks[$1].kind }
        return Visits(count: locks.count, patience, setAlarm: requests.setAlarm) { [self] number, user, _, then in
            let place = order[number]
            let lock = locks[place]
            requests.setAlarm(lock.kind == .late ? start : max(start, lock.leaseEnd)) { [self] now in
                guard lock.kind == .raced, lock.races < TakeoverRace.mostAttempts,
                    now < lock.leaseEnd + TakeoverRace.longestWait
                else {
                    return ask(for: place, as: user, since: start, then: then)
                }
                race(for: place, at: now, then: then)
            }
        }
    }

    /// A server may round a lease up. So the race waits until a lock that was taken with this one has become free.
    private func race(for place: Int, at now: UInt64, then: @escaping (Bool, UInt64) -> Void) {
        let scouts = locks.filter { $0.kind == .late }
        guard scouts.isEmpty || scouts.contains(where: \.isFreed) else { return then(false, now) }
        guard !takeoverRace.isRunning else { return then(false, now) }
        locks[place].races += 1
        takeoverRace.run(for: locks[place].number, at: now) { [self] grants, now in
            locks[place].isFreed = grants > 0
            if grants > 0 { wonRaces += 1 }
            if grants > 1 { contests += 1 }
            then(grants > 0, now)
        }
    }

    /// A rival keeps its client for as long as that can get a free lock.
    private func ask(for place: Int, as visitor: Int, since start: UInt64, then: @escaping (Bool, UInt64) -> Void) {
        let client = locks[place].rival
        let user = StakedLock.users + visitor
        requests.acquire(locks[place].number, user, client) { [self] release, now in
            if let release {
                locks[place].isFreed = true
                if locks[place].kind == .late { longestWait = max(longestWait, now - start) }
                return contest(locks[place], as: visitor, heldUntil: now + Self.contestNanoseconds, release) {
                    then(true, $0)
                }
            }
            requests.acquire(requests.newLock(), user, client) { [self] release, now in
                locks[place].isRefused = release != nil
                if let release { return release { then(false, $0) } }
                locks[place].rival += 1
                then(false, now)
            }
        }
    }

    /// A takeover may keep the old lease's end. So a second rival asks while the first holds the lock.
    private func contest(
        _ lock: Lock, as visitor: Int, heldUntil end: UInt64, _ release: @escaping StakedLock.Release,
        then done: @escaping (UInt64) -> Void
    ) {
        var open = 2
        let finish = { (now: UInt64) in
            open -= 1
            if open == 0 { done(now) }
        }
        requests.setAlarm(end) { _ in release(finish) }
        requests.acquire(lock.number, Self.secondRivals.lowerBound + visitor, lock.rival) { [self] release, now in
            guard let release else { return finish(now) }
            contests += 1
            // Holds that only touch don't overlap.
            requests.setAlarm(now + .milliseconds(1)) { _ in release(finish) }
        }
    }

    /// Releases the locks that no rival has got, since the servers might keep them for ever.
    func close(at now: UInt64, then done: @escaping () -> Void) {
        isClosed = true
        for rival in standingRivals { rival.stop() }
        stopBusyHolders(at: now)
        let held = locks.filter { !$0.isFreed }
        var left = held.count
        guard left > 0 else { return done() }
        for lock in held {
            lock.release { _ in
                left -= 1
                if left == 0 { done() }
            }
        }
    }
}
