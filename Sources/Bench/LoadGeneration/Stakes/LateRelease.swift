import ProtocolKit
import Records

/// Releases a lock after its lease, while a successor holds it, and lets a rival ask. The judge sees all three users.
///
/// A paused holder releases late too. But under a light load its lock is free by then, so a release that ignores the
/// owner does no harm.
final class LateRelease {
    private static let firstUser = PlannedTrial.usersOfLateRelease.lowerBound

    private let lease: UInt64
    private let newLock: () -> UInt16
    private let succession: Succession
    private var held: (lock: UInt16, client: Int, since: UInt64, release: StakedLock.Release)?
    private var isPaused = false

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
            succession.send(late) { [self] now in
                guard let successor else { return }
                let end = now + min(lease / 2, .seconds(1))
                succession.challenge(lock, of: successor, until: end, as: Self.firstUser + 2, by: client + 1)
            }
        }
    }

    /// Calls back when the judge has all that it will get.
    func settle(at now: UInt64, then done: @escaping () -> Void) {
        end(at: now)
        succession.settle(at: now, then: done)
    }
}
