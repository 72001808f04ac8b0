import ProtocolKit
import Records

/// Users that take and release locks again and again, so that a fault meets their requests half done.
///
/// A request may take two steps, as `SETNX` and `EXPIRE` do. One that fails isn't mended by a release, and its lock is
/// left to its lease.
final class BusyHolders {
    /// The fault that is to meet them.
    enum Purpose { case crash, pause, command }

    /// A lock that one of them has asked for, and no longer uses.
    struct Lock {
        let number: UInt16
        let client: Int
        let lease: UInt64
        /// Repeats the user's latest release, and so lets its driver mend the requests that have failed.
        let release: StakedLock.Release
    }

    private struct Holder {
        let user: Int
        let client: Int
        let lease: UInt64
        /// A lock's first grant may take other steps than later ones.
        let takesNewLocks: Bool
        /// The number of stops before it began.
        let stops: Int
        var release: StakedLock.Release?
    }

    /// Other stakes need some of the 65,536 locks too. Beyond the first bound, only a failure leads to a new lock.
    private static let mostLocks = (inPassing: 40_000, inAll: 50_000)
    private static let retryNanoseconds = UInt64.milliseconds(100)

    /// How many work at once.
    let size: Int
    /// How many new locks they may take after each start. A library may keep something for each on running servers.
    private let newLocksPerStart: Int
    private var newLocksLeft = 0
    /// How often each takes a lock; zero for as often as it can.
    private let period: UInt64
    /// Whether another begins when a request has failed.
    private let areReplaced: Bool
    private let requests: StakedLock.Requests
    private let requestsWithLease: (UInt64) -> StakedLock.Requests
    private let onLeaving: (Lock, _ now: UInt64) -> Void
    /// The shortest lease that the servers have granted.
    private var leastLease: UInt64
    private var nextUser: Int
    private var usedLocks = 0
    private var stops = 0
    /// How many locks they have got since the latest start.
    private var grants = 0
    /// The lock that each user has asked for last.
    private var latest: [Int: Lock] = [:]

    init(
        _ plan: PlannedTrial, for purpose: Purpose, requestsWithLease: @escaping (UInt64) -> StakedLock.Requests,
        onLeaving: @escaping (Lock, _ now: UInt64) -> Void
    ) {
        switch purpose {
        case .crash:
            // Only two of the locks in doubt can get a crash while a request meets them.
            size = plan.isDrill || plan.crashSeries?.hasIdleRecoveries == true ? 2 : 8
            newLocksPerStart = plan.isDrill ? 12 : Self.mostLocks.inPassing
            nextUser = PlannedTrial.firstBusyUser
        case .pause:
            size = 12
            newLocksPerStart = 0
            nextUser = PlannedTrial.firstPausedUser
        case .command:
            size = 4
            newLocksPerStart = 12
            nextUser = PlannedTrial.firstUserOfCommands
        }
        period = purpose == .command ? plan.pauseOfHolders(count: size) : 0
        areReplaced = purpose != .command
        leastLease = plan.workload.leaseNanoseconds
        requests = requestsWithLease(leastLease)
        self.requestsWithLease = requestsWithLease
        self.onLeaving = onLeaving
    }

    var areAtWork: Bool { grants >= 3 * size }
    var haveLeftAll: Bool { latest.isEmpty }

    func start(lease: UInt64) {
        grants = 0
        newLocksLeft = min(newLocksPerStart, Self.mostLocks.inPassing - usedLocks)
        for client in 0..<size {
            begin(by: client, lease: lease, takesNewLocks: client.isMultiple(of: 2), after: stops)
        }
    }

    /// Each ends with the request that it has under way, or with that lock's release.
    func stop() { stops += 1 }

    /// Leaves all locks without waiting for the requests that are under way.
    func close(at now: UInt64) {
        stop()
        for user in latest.keys.sorted() { leave(as: user, at: now) }
    }

    private func begin(by client: Int, lease: UInt64, takesNewLocks: Bool, after earlierStops: Int) {
        guard stops == earlierStops, usedLocks < Self.mostLocks.inAll else { return }
        let holder = Holder(user: nextUser, client: client, lease: lease, takesNewLocks: takesNewLocks, stops: stops)
        nextUser += 1
        take(newLock(), as: holder)
    }

    private func newLock() -> UInt16 {
        usedLocks += 1
        newLocksLeft -= 1
        return requests.newLock()
    }

    private func take(_ number: UInt16, as holder: Holder) {
        note(number, of: holder)
        requestsWithLease(holder.lease).acquire(number, holder.user, holder.client) { [self] release, now in
            guard let release else {
                leave(as: holder.user, at: now)
                return replace(holder, at: now)
            }
            grants += 1
            leastLease = min(leastLease, holder.lease)
            var next = holder
            next.release = release
            note(number, of: next)
            release { [self, next] now in goOn(from: number, as: next, at: now) }
        }
    }

    private func goOn(from number: UInt16, as holder: Holder, at now: UInt64) {
        guard stops == holder.stops else { return leave(as: holder.user, at: now) }
        requests.setAlarm(nextTurn(of: holder, after: now)) { [self] now in
            guard stops == holder.stops else { return leave(as: holder.user, at: now) }
            // Only a new grant shows that a failed release hasn't left the lock without a lease.
            let movesOn = holder.takesNewLocks && newLocksLeft > 0 && !requests.hasFailedRelease(number)
            take(movesOn ? newLock() : number, as: holder)
        }
    }

    /// Their turns are spread over the period, or all would rest at the same time.
    private func nextTurn(of holder: Holder, after now: UInt64) -> UInt64 {
        guard period > 0 else { return now }
        let phase = period / UInt64(size) * UInt64(holder.client)
        return now + period - (now + phase) % period
    }

    private func note(_ number: UInt16, of holder: Holder) {
        guard let release = holder.release, stops == holder.stops else { return }
        latest[holder.user] = Lock(number: number, client: holder.client, lease: holder.lease, release: release)
    }

    private func leave(as user: Int, at now: UInt64) {
        if let lock = latest.removeValue(forKey: user) { onLeaving(lock, now) }
    }

    private func replace(_ holder: Holder, at now: UInt64) {
        guard areReplaced else { return }
        // A server may refuse short leases.
        let lease = max(holder.lease, leastLease)
        requests.setAlarm(now + Self.retryNanoseconds) { [self] _ in
            begin(by: holder.client + 1, lease: lease, takesNewLocks: holder.takesNewLocks, after: holder.stops)
        }
    }
}
