import ProtocolKit
import Records

/// Asks for a lock that stays held, so that a fault meets such a request.
///
/// A library may clean up after a failed request, and free the holder's lock. The judge then sees two holders.
final class StandingRival {
    private static let retryNanoseconds = UInt64.milliseconds(20)

    /// The client that it shares with the lock's holder. Each node has one.
    private let client: Int
    private let lease: UInt64
    private let newLock: () -> UInt16
    private let succession: Succession
    private let setAlarm: (_ due: UInt64, @escaping (_ now: UInt64) -> Void) -> Void
    private var held: (lock: UInt16, release: StakedLock.Release)?
    private var isStopped = false

    init(client: Int, lease: UInt64, _ requests: StakedLock.Requests) {
        self.client = client
        self.lease = lease
        newLock = requests.newLock
        setAlarm = requests.setAlarm
        succession = Succession(requests)
    }

    var hasEnded: Bool { succession.isIdle }

    func start() {
        guard !isStopped else { return }
        let lock = newLock()
        succession.acquire(lock, as: PlannedTrial.standingHolders.lowerBound + client, by: client) {
            [self] release, now in
            guard let release else { return succession.perform(at: now + Self.retryNanoseconds, start) }
            guard !isStopped else { return succession.send(release) }
            held = (lock, release)
            setAlarm(now + lease / 10 * 9) { [self] _ in
                if held?.lock == lock { releaseLock() }
            }
            ask(for: lock)
        }
    }

    func stop() {
        isStopped = true
        releaseLock()
    }

    private func releaseLock() {
        if let release = held.take()?.release { succession.send(release) }
    }

    private func ask(for lock: UInt16) {
        guard held != nil else { return whenIdle(start) }
        succession.acquire(lock, as: PlannedTrial.standingRivals.lowerBound + client, by: client) {
            [self] release, now in
            // Holds that only touch don't overlap.
            succession.perform(at: now + Self.retryNanoseconds) { [self] in
                guard let release else { return ask(for: lock) }
                succession.send(release) { [self] _ in
                    releaseLock()
                    whenIdle(start)
                }
            }
        }
    }

    /// The holder's next request must follow its release.
    private func whenIdle(_ work: @escaping () -> Void) {
        setAlarm(0) { self.succession.settle(at: $0, then: work) }
    }
}
