import ProtocolKit

/// The requests of users that take a lock over from a late holder, and of their rivals. It knows when all have ended.
final class Succession {
    private static let lookNanoseconds = UInt64.milliseconds(5)

    private let requests: StakedLock.Requests
    /// The requests and waits that haven't ended.
    private var steps = 0

    init(_ requests: StakedLock.Requests) { self.requests = requests }

    var isIdle: Bool { steps == 0 }

    func acquire(_ lock: UInt16, as user: Int, by client: Int, then: @escaping (StakedLock.Release?, UInt64) -> Void) {
        steps += 1
        requests.acquire(lock, user, client) { [self] release, now in
            steps -= 1
            then(release, now)
        }
    }

    func send(_ release: StakedLock.Release, then: @escaping (UInt64) -> Void = { _ in }) {
        steps += 1
        release { [self] now in
            steps -= 1
            then(now)
        }
    }

    func perform(at time: UInt64, _ work: @escaping () -> Void) {
        steps += 1
        requests.setAlarm(time) { [self] _ in
            steps -= 1
            work()
        }
    }

    /// Lets a rival ask for a lock that a successor holds until the given time.
    func challenge(
        _ lock: UInt16, of successor: @escaping StakedLock.Release, until end: UInt64, as user: Int, by client: Int
    ) {
        acquire(lock, as: user, by: client) { [self] rival, now in
            guard let rival else { return }
            // Holds that only touch don't overlap.
            perform(at: now + .milliseconds(1)) { self.send(rival) }
        }
        perform(at: end) { self.send(successor) }
    }

    /// Calls back when the judge has all that it will get.
    func settle(at now: UInt64, then done: @escaping () -> Void) {
        guard !isIdle else { return done() }
        requests.setAlarm(now + Self.lookNanoseconds) { self.settle(at: $0, then: done) }
    }
}
