import ProtocolKit

/// Releases a lock after its lease, while a successor holds it, and lets a rival ask. The judge sees all three users.
///
/// A paused holder releases late too. But under a light load its lock is free by then, so a release that ignores the
/// owner does no harm.
final class LateRelease {
    /// Its users follow those of the staked locks and of the visits.
    private static let firstUser = StakedLock.users + Visits.mostUsers
    static let users = firstUser..<firstUser + 5

    private let lease: UInt64
    private let requests: StakedLock.Requests
    private var held: (lock: UInt16, client: Int, since: UInt64, release: StakedLock.Release)?
    private var isPaused = false
    /// What is left to do for each lock of ``succeed(in:)``, and the time after which it is due.
    private var rests: [(delay: UInt64, work: () -> Void)] = []
    /// The requests and waits that haven't ended.
    private var steps = 0

    init(lease: UInt64, _ requests: StakedLock.Requests) {
        self.lease = lease
        self.requests = requests
    }

    /// Takes a lock beside a holder that has just been paused.
    func begin(by client: Int) {
        guard held == nil, steps == 0 else { return }
        isPaused = true
        let lock = requests.newLock()
        acquire(lock, as: 0, by: client) { [self] release, now in
            guard let release else { return }
            if isPaused { held = (lock, client, now, release) } else { send(release) }
        }
    }

    /// Releases that lock when the holder runs again.
    func end(at now: UInt64) {
        isPaused = false
        guard let (lock, client, since, late) = held.take() else { return }
        guard now > since + lease else { return send(late) }
        acquire(lock, as: 1, by: client) { [self] successor, _ in
            send(late, of: lock, under: successor, by: client)
        }
    }

    /// Takes two locks whose leases have ended, and whose holders stand still and are yet to release them.
    ///
    /// One release is to come before the library notices its loss. The other gives an overdue renewal time to
    /// overwrite the successor.
    func succeed(in locks: [(lock: UInt16, client: Int, release: StakedLock.Release)]) {
        let tests: [(user: Int, delay: UInt64)] = [(1, 0), (3, min(lease / 4, .milliseconds(150)))]
        for (late, test) in zip(locks, tests) {
            acquire(late.lock, as: test.user, by: late.client) { [self] successor, _ in
                let work = { [unowned self] in
                    send(late.release, of: late.lock, under: successor, by: late.client, rival: test.user + 1)
                }
                rests.append((test.delay, work))
            }
        }
    }

    /// Lets those holders release. They are about to be resumed.
    func releaseUnderSuccessors(at now: UInt64) {
        for rest in rests {
            steps += 1
            requests.setAlarm(now + rest.delay) { [self] _ in
                steps -= 1
                rest.work()
            }
        }
        rests = []
    }

    private func send(
        _ late: @escaping StakedLock.Release, of lock: UInt16, under successor: StakedLock.Release?, by client: Int,
        rival: Int = 2
    ) {
        send(late) { now in
            if let successor { self.challenge(lock, heldUntil: successor, as: rival, by: client + 1, at: now) }
        }
    }

    /// Calls back when the judge has all that it will get.
    func settle(at now: UInt64, then done: @escaping () -> Void) {
        end(at: now)
        guard steps > 0 else { return done() }
        requests.setAlarm(now + .milliseconds(5)) { self.settle(at: $0, then: done) }
    }

    private func challenge(
        _ lock: UInt16, heldUntil release: @escaping StakedLock.Release, as user: Int, by client: Int, at now: UInt64
    ) {
        acquire(lock, as: user, by: client) { [self] rival, now in
            // Holds that only touch don't overlap.
            if let rival { send(rival, at: now + .milliseconds(1)) }
        }
        send(release, at: now + min(lease / 2, .seconds(1)))
    }

    private func acquire(
        _ lock: UInt16, as user: Int, by client: Int, then: @escaping (StakedLock.Release?, UInt64) -> Void
    ) {
        steps += 1
        requests.acquire(lock, Self.firstUser + user, client) { [self] release, now in
            steps -= 1
            then(release, now)
        }
    }

    private func send(_ release: @escaping StakedLock.Release, at time: UInt64) {
        steps += 1
        requests.setAlarm(time) { [self] _ in
            steps -= 1
            send(release)
        }
    }

    private func send(_ release: StakedLock.Release, then: @escaping (UInt64) -> Void = { _ in }) {
        steps += 1
        release { [self] now in
            steps -= 1
            then(now)
        }
    }
}
