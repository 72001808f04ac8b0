import ProtocolKit
import Records

/// Releases a lock after its lease, while a successor holds it, and lets a rival ask. The judge sees all three users.
///
/// A paused holder releases late too. But under a light load its lock is free by then, so a release that ignores the
/// owner does no harm.
final class LateRelease {
    private static let firstUser = PlannedTrial.usersOfLateReleases.lowerBound

    private let lease: UInt64
    private let newLock: () -> UInt16
    private let succession: Succession
    private var held: (lock: UInt16, client: Int, since: UInt64, release: StakedLock.Release)?
    private var isPaused = false
    /// What is left to do for each lock of ``succeed(in:)``, and the time after which it is due.
    private var rests: [(delay: UInt64, work: () -> Void)] = []
    /// How many locks of ``succeed(in:)`` have got a successor.
    private(set) var successors = 0

    init(lease: UInt64, _ requests: StakedLock.Requests) {
        self.lease = lease
        newLock = requests.newLock
        succession = Succession(requests)
    }

    /// Takes a lock beside a holder that has just been paused.
    func begin(by client: Int) {
        guard held == nil, succession.isIdle else { return }
        isPaused = true
        let lock = newLock()
        succession.acquire(lock, as: Self.firstUser, by: client) { [self] release, now in
            guard let release else { return }
            if isPaused { held = (lock, client, now, release) } else { succession.send(release) }
        }
    }

    /// Releases that lock when the holder runs again.
    func end(at now: UInt64) {
        isPaused = false
        guard let (lock, client, since, late) = held.take() else { return }
        guard now > since + lease else { return succession.send(late) }
        succession.acquire(lock, as: Self.firstUser + 1, by: client) { [self] successor, _ in
            send(late, of: lock, under: successor, by: client, rival: Self.firstUser + 2)
        }
    }

    /// Takes two locks whose leases have ended, and whose holders stand still and are yet to release them.
    ///
    /// One release is to come before the library notices its loss. The other gives an overdue renewal time to
    /// overwrite the successor.
    func succeed(in locks: [(lock: UInt16, client: Int, release: StakedLock.Release)]) {
        let tests: [(user: Int, delay: UInt64)] = [
            (Self.firstUser + 1, 0), (Self.firstUser + 3, min(lease / 4, .milliseconds(150))),
        ]
        for (late, test) in zip(locks, tests) {
            succession.acquire(late.lock, as: test.user, by: late.client) { [self] successor, _ in
                if successor != nil { successors += 1 }
                let work = { [unowned self] in
                    send(late.release, of: late.lock, under: successor, by: late.client, rival: test.user + 1)
                }
                rests.append((test.delay, work))
            }
        }
    }

    /// Lets those holders release. They are about to be resumed.
    func releaseUnderSuccessors(at now: UInt64) {
        for rest in rests { succession.perform(at: now + rest.delay, rest.work) }
        rests = []
    }

    private func send(
        _ late: @escaping StakedLock.Release, of lock: UInt16, under successor: StakedLock.Release?, by client: Int,
        rival: Int
    ) {
        succession.send(late) { [self] now in
            guard let successor else { return }
            let end = now + min(lease / 2, .seconds(1))
            succession.challenge(lock, of: successor, until: end, as: rival, by: client + 1)
        }
    }

    /// Calls back when the judge has all that it will get.
    func settle(at now: UInt64, then done: @escaping () -> Void) {
        end(at: now)
        succession.settle(at: now, then: done)
    }
}
