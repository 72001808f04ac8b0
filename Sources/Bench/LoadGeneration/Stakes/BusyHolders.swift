import ProtocolKit
import Records

/// Users that take and release locks again and again, so that a crash meets their requests half done.
///
/// A request may take two steps, as `SETNX` and `EXPIRE` do. One that fails isn't mended by a release, and its lock is
/// left to its lease.
final class BusyHolders {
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

    static let most = 8
    /// Other stakes need some of the 65,536 locks too. Beyond the first bound, only a failure leads to a new lock.
    private static let mostLocks = (inPassing: 40_000, inAll: 50_000)
    private static let retryNanoseconds = UInt64.milliseconds(100)

    private let requests: StakedLock.Requests
    private let requestsWithLease: (UInt64) -> StakedLock.Requests
    private let onLeaving: (Lock, _ now: UInt64) -> Void
    /// The shortest lease that the servers have granted.
    private var leastLease: UInt64
    private var users = 0
    private var usedLocks = 0
    private var stops = 0
    /// How many haven't left their last lock yet.
    private(set) var count = 0
    /// How many locks they have got since the latest start.
    private(set) var grants = 0

    init(
        _ plan: PlannedTrial, requestsWithLease: @escaping (UInt64) -> StakedLock.Requests,
        onLeaving: @escaping (Lock, _ now: UInt64) -> Void
    ) {
        leastLease = plan.workload.leaseNanoseconds
        requests = requestsWithLease(leastLease)
        self.requestsWithLease = requestsWithLease
        self.onLeaving = onLeaving
    }

    func start(lease: UInt64) {
        count += Self.most
        grants = 0
        for client in 0..<Self.most {
            begin(by: client, lease: lease, takesNewLocks: client.isMultiple(of: 2), after: stops)
        }
    }

    /// Each ends with the request that it has under way, or with that lock's release.
    func stop() { stops += 1 }

    private func begin(by client: Int, lease: UInt64, takesNewLocks: Bool, after earlierStops: Int) {
        guard stops == earlierStops, usedLocks < Self.mostLocks.inAll else { return count -= 1 }
        let user = PlannedTrial.firstBusyUser + users
        users += 1
        let holder = Holder(user: user, client: client, lease: lease, takesNewLocks: takesNewLocks, stops: stops)
        take(newLock(), as: holder)
    }

    private func newLock() -> UInt16 {
        usedLocks += 1
        return requests.newLock()
    }

    private func take(_ number: UInt16, as holder: Holder) {
        requestsWithLease(holder.lease).acquire(number, holder.user, holder.client) { [self] release, now in
            guard let release else {
                leave(number, as: holder, at: now)
                return replace(holder, at: now)
            }
            grants += 1
            leastLease = min(leastLease, holder.lease)
            var next = holder
            next.release = release
            release { [self, next] now in goOn(from: number, as: next, at: now) }
        }
    }

    private func goOn(from number: UInt16, as holder: Holder, at now: UInt64) {
        guard stops == holder.stops else {
            leave(number, as: holder, at: now)
            return count -= 1
        }
        let lock = holder.takesNewLocks && usedLocks < Self.mostLocks.inPassing ? newLock() : number
        requests.setAlarm(now) { _ in self.take(lock, as: holder) }
    }

    private func leave(_ number: UInt16, as holder: Holder, at now: UInt64) {
        guard let release = holder.release else { return }
        onLeaving(Lock(number: number, client: holder.client, lease: holder.lease, release: release), now)
    }

    private func replace(_ holder: Holder, at now: UInt64) {
        // A server may refuse short leases.
        let lease = max(holder.lease, leastLease)
        requests.setAlarm(now + Self.retryNanoseconds) { [self] _ in
            begin(by: holder.client + 1, lease: lease, takesNewLocks: holder.takesNewLocks, after: holder.stops)
        }
    }
}
