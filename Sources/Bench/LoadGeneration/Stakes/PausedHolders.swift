import ProtocolKit
import Records

/// Takes locks over while their holders' library stands still, and lets rivals ask when it runs again.
///
/// A release or a renewal may ignore the owner, or check it in a step of its own. The judge then sees two holders.
final class PausedHolders {
    private struct Lock {
        let number: UInt16
        let client: Int
        /// Nil once it has been sent.
        var release: StakedLock.Release?
        var successor: (since: UInt64, release: StakedLock.Release)?
        /// Whether its successor has had to wait. A lock that was free at once shows nothing.
        var wasHeld = false
        /// Whether it gets no successor. The release of a lock that has expired may take its counter of tokens along.
        var staysFree = false
    }

    /// The time that a resumed library gets for an overdue renewal.
    private static let renewalNanoseconds = UInt64.milliseconds(100)
    private static let retryNanoseconds = UInt64.milliseconds(20)
    private static let lookNanoseconds = UInt64.milliseconds(5)
    /// Each lock has a successor and a rival.
    private static let mostLocks = PlannedTrial.usersAfterPause.count / 2

    private let plan: PlannedTrial
    private let requests: StakedLock.Requests
    private let requestsWithLease: (UInt64) -> StakedLock.Requests
    private let succession: Succession
    private lazy var busyHolders = BusyHolders(plan, for: .pause, requestsWithLease: requestsWithLease) {
        [weak self] lock, _ in
        self?.locks.append(Lock(number: lock.number, client: lock.client))
    }
    private(set) lazy var failingRivals = FailingRivals(
        plan, lease: plan.lastingLease, requestsWithLease(plan.lastingLease))
    private var locks: [Lock] = []
    private var idleHolders = 0
    /// The locks that the latest idle holders haven't got in time, with their clients.
    private var ungranted: [UInt16: Int] = [:]
    /// The lease of the holders.
    private var lease: UInt64 = 0
    /// Nil while the library runs.
    private var pauseStart: UInt64?
    /// How many locks were held when their library stopped, and by a successor when it ran again.
    private(set) var takeovers = 0

    init(_ plan: PlannedTrial, requestsWithLease: @escaping (UInt64) -> StakedLock.Requests) {
        self.plan = plan
        self.requestsWithLease = requestsWithLease
        requests = requestsWithLease(plan.workload.leaseNanoseconds)
        succession = Succession(requests)
    }

    // MARK: Before the pause

    /// Starts ``BusyHolders``. Calls back when they are at work, or have had the time for it.
    func startBusyHolders(lease: UInt64, at now: UInt64, then done: @escaping () -> Void) {
        self.lease = lease
        locks = []
        busyHolders.start(lease: lease)
        wait(at: now, until: now + plan.pace.timeout(.seconds(5)), for: { self.busyHolders.areAtWork }) { _ in done() }
    }

    /// Starts holders that keep their locks until after the pause. Calls back when they have them.
    func startIdleHolders(
        count: Int = PausedHolders.mostLocks, lease: UInt64, patience: UInt64 = 0, at now: UInt64,
        then done: @escaping () -> Void
    ) {
        self.lease = lease
        locks = []
        ungranted = [:]
        var open = count
        var isLate = false
        for client in 0..<count {
            let number = requests.newLock()
            ungranted[number] = client
            idleHolders += 1
            let user = PlannedTrial.firstIdleUser + idleHolders
            requestsWithLease(lease).acquire(number, user, client) { [self] release, _ in
                open -= 1
                guard let release else { return }
                if isLate {
                    release { _ in }
                } else {
                    ungranted[number] = nil
                    locks.append(Lock(number: number, client: client, release: release, staysFree: client % 8 == 0))
                }
            }
        }
        wait(at: now, until: now + max(patience, plan.pace.timeout(.seconds(5))), for: { open == 0 }) { _ in
            isLate = true
            done()
        }
    }

    func releaseIdleHolders() {
        for place in locks.indices { locks[place].release.take()? { _ in } }
    }

    /// Releases too, and gives the locks up. Calls back when the library has answered, or most of the lease is over.
    ///
    /// They include the locks that weren't granted. If only the reply was lost, the library's session may keep one.
    func abandonIdleHolders(at now: UInt64, then done: @escaping ([BusyHolders.Lock], UInt64) -> Void) {
        let abandoned = locks.compactMap { lock in
            lock.release.map { BusyHolders.Lock(number: lock.number, client: lock.client, lease: lease, release: $0) }
        }
        let inDoubt = ungranted.sorted { $0.key < $1.key }.map { number, client in
            BusyHolders.Lock(number: number, client: client, lease: lease) { [requests] in requests.setAlarm(now, $0) }
        }
        locks = []
        var open = abandoned.count
        for lock in abandoned { lock.release { _ in open -= 1 } }
        wait(at: now, until: now + lease / 8 * 5, for: { open == 0 }) { done(abandoned + inDoubt, $0) }
    }

    // MARK: During the pause

    /// Calls back when each lock has a successor, or has had the time for it.
    ///
    /// A stopped request may block others, as with a database's row lock. That is no defect.
    ///
    /// - Parameter expiry: how long the servers have been seen to keep a lock whose holder stands still.
    func succeed(expiry: UInt64, at now: UInt64, then done: @escaping () -> Void) {
        busyHolders.close(at: now)
        pauseStart = now
        for place in locks.indices where !locks[place].staysFree { take(place) }
        let end = now + expiry + min(plan.workload.leaseNanoseconds / 2, .seconds(2))
        wait(at: now, until: end, for: { self.succession.isIdle }) { [self] now in
            retakeOldLocks(at: now) { [self] _ in
                // These wait at their adapters, and come before the library notices its loss.
                for place in locks.indices where locks[place].client >= Self.mostLocks / 4 * 3 {
                    locks[place].release.take()? { _ in }
                }
                done()
            }
        }
    }

    /// The first successors have waited for the last. Their leases must outlast the rest of the holders' requests.
    private func retakeOldLocks(at now: UInt64, then done: @escaping (UInt64) -> Void) {
        let age = plan.workload.leaseNanoseconds / 8
        let old = locks.indices.filter { locks[$0].successor.map { $0.since + age < now } == true }
        for place in old {
            guard let release = locks[place].successor.take()?.release else { continue }
            succession.send(release) { [self] _ in take(place, isRetaken: true) }
        }
        let areHeld = { [self] in old.allSatisfy { locks[$0].successor != nil } }
        wait(at: now, until: now + min(2 * age, .seconds(2)), for: areHeld, then: done)
    }

    private func successor(at place: Int) -> Int { PlannedTrial.usersAfterPause.lowerBound + 2 * place }

    private func take(_ place: Int, isRetaken: Bool = false) {
        guard pauseStart != nil else { return }
        succession.acquire(locks[place].number, as: successor(at: place), by: locks[place].client) {
            [self] release, now in
            guard let release else {
                return succession.perform(at: now + Self.retryNanoseconds) { self.take(place, isRetaken: isRetaken) }
            }
            guard let pauseStart else { return challenge(place, heldUntil: release, at: now) }
            if !isRetaken, now > pauseStart + lease / 8 { locks[place].wasHeld = true }
            locks[place].successor = (now, release)
        }
    }

    // MARK: After the pause

    /// Lets the holders release and the rivals ask. Calls back when no lock is held.
    func settle(at now: UInt64, then done: @escaping () -> Void) {
        busyHolders.close(at: now)
        pauseStart = nil
        for place in locks.indices {
            if let late = locks[place].release.take() {
                succession.perform(at: now + Self.renewalNanoseconds) { late { _ in } }
            }
            if locks[place].staysFree {
                locks[place].staysFree = false
                takeOnce(place, at: now + 2 * Self.renewalNanoseconds)
            }
            guard let successor = locks[place].successor.take() else { continue }
            if locks[place].wasHeld, now < successor.since + plan.workload.leaseNanoseconds / 2 { takeovers += 1 }
            challenge(place, heldUntil: successor.release, at: now)
        }
        succession.settle(at: now, then: done)
    }

    private func takeOnce(_ place: Int, at time: UInt64) {
        let lock = locks[place]
        succession.perform(at: time) { [self] in
            succession.acquire(lock.number, as: successor(at: place), by: lock.client) { [self] release, _ in
                if let release { succession.send(release) }
            }
        }
    }

    private func challenge(_ place: Int, heldUntil release: @escaping StakedLock.Release, at now: UInt64) {
        let end = now + Self.renewalNanoseconds + min(plan.workload.leaseNanoseconds / 2, .milliseconds(500))
        let lock = locks[place]
        succession.challenge(lock.number, of: release, until: end, as: successor(at: place) + 1, by: lock.client + 1)
    }

    private func wait(
        at now: UInt64, until end: UInt64, for isOver: @escaping () -> Bool, then done: @escaping (UInt64) -> Void
    ) {
        guard now < end, !isOver() else { return done(now) }
        requests.setAlarm(now + Self.lookNanoseconds) { self.wait(at: $0, until: end, for: isOver, then: done) }
    }
}
