import ProtocolKit
import Records

/// Takes the locks of ``BusyHolders`` over while their library stands still, and lets rivals ask when it runs again.
///
/// A release may read the owner in one step, and delete the lock in another. The judge then sees two holders.
final class PausedRequests {
    private struct Successor {
        let lock: BusyHolders.Lock
        /// Its rival has the next number.
        let user: Int
        let since: UInt64
        let release: StakedLock.Release
    }

    /// The time that a resumed library gets for the rest of its request.
    private static let holdNanoseconds = UInt64.milliseconds(300)
    private static let retryNanoseconds = UInt64.milliseconds(20)
    private static let lookNanoseconds = UInt64.milliseconds(5)

    private let plan: PlannedTrial
    private let setAlarm: (_ due: UInt64, @escaping (_ now: UInt64) -> Void) -> Void
    private let succession: Succession
    private let requestsWithLease: (UInt64) -> StakedLock.Requests
    private lazy var busyHolders = BusyHolders(plan, for: .pause, requestsWithLease: requestsWithLease) {
        [weak self] lock, _ in
        self?.locks.append(lock)
    }
    private var locks: [BusyHolders.Lock] = []
    private var successors: [Successor] = []
    /// Nil while the library runs.
    private var pauseStart: UInt64?
    /// How many locks were held when their library stopped, and by a successor when it ran again.
    private(set) var takeovers = 0

    init(_ plan: PlannedTrial, requestsWithLease: @escaping (UInt64) -> StakedLock.Requests) {
        self.plan = plan
        self.requestsWithLease = requestsWithLease
        let requests = requestsWithLease(plan.workload.leaseNanoseconds)
        setAlarm = requests.setAlarm
        succession = Succession(requests)
    }

    /// Calls back when the holders are at work, or have had the time for it.
    func startHolders(lease: UInt64, at now: UInt64, then done: @escaping () -> Void) {
        locks = []
        busyHolders.start(lease: lease)
        wait(at: now, until: now + plan.pace.timeout(.seconds(5)), for: { self.busyHolders.areAtWork }, then: done)
    }

    /// Calls back when each lock has a successor, or has had the time for it. The library has just been stopped.
    ///
    /// A stopped request may block others, as with a database's row lock. That is no defect.
    ///
    /// - Parameter expiry: how long the servers have been seen to keep a lock whose holder stands still.
    func succeed(expiry: UInt64, at now: UInt64, then done: @escaping () -> Void) {
        busyHolders.close(at: now)
        pauseStart = now
        let users = PlannedTrial.usersOfPausedRequests
        for (lock, user) in zip(locks, stride(from: users.lowerBound, to: users.upperBound, by: 2)) {
            take(lock, as: user)
        }
        let end = now + expiry + min(plan.workload.leaseNanoseconds / 2, .seconds(2))
        wait(at: now, until: end, for: { self.succession.isIdle }, then: done)
    }

    private func take(_ lock: BusyHolders.Lock, as user: Int) {
        guard pauseStart != nil else { return }
        succession.acquire(lock.number, as: user, by: lock.client) { [self] release, now in
            guard let release else {
                return succession.perform(at: now + Self.retryNanoseconds) { self.take(lock, as: user) }
            }
            guard pauseStart != nil else { return succession.send(release) }
            successors.append(Successor(lock: lock, user: user, since: now, release: release))
        }
    }

    /// Lets the rivals ask, and calls back when no lock is held. The library has just been resumed.
    func settle(at now: UInt64, then done: @escaping () -> Void) {
        busyHolders.close(at: now)
        let start = pauseStart.take() ?? now
        for successor in successors {
            let lock = successor.lock
            let hasWaited = successor.since > start + lock.lease / 2
            if hasWaited, now < successor.since + plan.workload.leaseNanoseconds { takeovers += 1 }
            succession.challenge(
                lock.number, of: successor.release, until: now + Self.holdNanoseconds, as: successor.user + 1,
                by: lock.client + 1)
        }
        successors = []
        succession.settle(at: now, then: done)
    }

    private func wait(
        at now: UInt64, until end: UInt64, for isOver: @escaping () -> Bool, then done: @escaping () -> Void
    ) {
        guard now < end, !isOver() else { return done() }
        setAlarm(now + Self.lookNanoseconds) { self.wait(at: $0, until: end, for: isOver, then: done) }
    }
}
