import ProtocolKit
import Records

/// Users that each take and release a lock again and again, so that a fault meets their requests half done.
///
/// A request may take two steps, as `SETNX` and `EXPIRE` do. One that fails isn't mended by a release, and its lock is
/// left to its lease.
final class BusyHolders {
    /// A lock that one of them has had, and no longer uses.
    struct Lock {
        let number: UInt16
        let client: Int
        let lease: UInt64
        /// Repeats its latest release.
        let release: StakedLock.Release
    }

    static let most = 8
    /// They take no further lock after so many.
    private static let mostLocks = 4_096
    private static let retryNanoseconds = UInt64.milliseconds(100)

    private let requests: StakedLock.Requests
    private let requestsWithLease: (UInt64) -> StakedLock.Requests
    private let pause: UInt64
    private let onLeaving: (Lock, _ now: UInt64) -> Void
    /// The shortest lease that the servers have granted.
    private var leastLease: UInt64
    private var takenLocks = 0
    private var isStopped = false
    /// How many haven't left their last lock yet.
    private(set) var count = 0

    /// - Parameter pause: the time between a release and the next request.
    init(
        _ plan: PlannedTrial, pause: UInt64, requestsWithLease: @escaping (UInt64) -> StakedLock.Requests,
        onLeaving: @escaping (Lock, _ now: UInt64) -> Void
    ) {
        leastLease = plan.workload.leaseNanoseconds
        requests = requestsWithLease(leastLease)
        self.requestsWithLease = requestsWithLease
        self.pause = pause
        self.onLeaving = onLeaving
    }

    func start(clients: Int, lease: UInt64) {
        count = min(clients, Self.most)
        for client in 0..<count { begin(by: client, lease: lease) }
    }

    func stop() { isStopped = true }

    /// Each lock has a user of its own, whose driver keeps what is needed for its release.
    private func begin(by client: Int, lease: UInt64) {
        guard !isStopped, takenLocks < Self.mostLocks else { return count -= 1 }
        let user = PlannedTrial.firstAbandoningUser + takenLocks
        takenLocks += 1
        take(requests.newLock(), as: user, by: client, lease: lease, after: nil)
    }

    private func take(_ number: UInt16, as user: Int, by client: Int, lease: UInt64, after earlier: Lock?) {
        requestsWithLease(lease).acquire(number, user, client) { [self] release, now in
            guard let release else {
                if let earlier { onLeaving(earlier, now) }
                // A server may refuse short leases.
                let next = max(lease, leastLease)
                return requests.setAlarm(now + max(pause, Self.retryNanoseconds)) { _ in
                    self.begin(by: client + 1, lease: next)
                }
            }
            leastLease = min(leastLease, lease)
            let lock = Lock(number: number, client: client, lease: lease, release: release)
            release { [self] now in
                requests.setAlarm(now + pause) { [self] now in
                    guard isStopped else { return take(number, as: user, by: client, lease: lease, after: lock) }
                    onLeaving(lock, now)
                    count -= 1
                }
            }
        }
    }
}
