import ProtocolKit
import Records

/// Rivals that ask for held locks while their library's requests fail.
///
/// A library that repeats a request and finds the lock taken may assume that its first attempt has taken it.
package final class FailingRivals {
    package enum Step: Sendable, Codable {
        /// Holders take so many locks, through adapters whose requests don't fail.
        case hold(count: Int)
        case ask
        /// The holders stay for the library's last retries, and then release.
        case release
    }

    private static let retryNanoseconds = UInt64.milliseconds(1_200)
    private static let lookNanoseconds = UInt64.milliseconds(5)

    private let lease: UInt64
    private let patience: UInt64
    private let requests: StakedLock.Requests
    private var held: [(lock: UInt16, client: Int, release: StakedLock.Release)] = []
    private var succession: Succession
    /// How many rivals have asked for a held lock.
    private(set) var count = 0

    /// - Parameter requests: they must ask for that lease.
    init(_ plan: PlannedTrial, lease: UInt64, _ requests: StakedLock.Requests) {
        self.lease = lease
        self.requests = requests
        patience = plan.pace.timeout(.seconds(5))
        succession = Succession(requests)
    }

    func take(_ step: Step, at now: UInt64, then done: @escaping () -> Void) {
        switch step {
        case .hold(let count):
            hold(count)
            awaitRest(at: now, until: now + patience, then: done)
        case .ask:
            ask()
            done()
        case .release:
            let end = now + min(Self.retryNanoseconds, lease / 2)
            for holder in held { succession.perform(at: end) { [succession] in succession.send(holder.release) } }
            held = []
            awaitRest(at: now, until: end + patience, then: done)
        }
    }

    private func hold(_ count: Int) {
        // A rival of the last round may still wait for a lock that its library has lost.
        let own = Succession(requests)
        succession = own
        for client in 0..<count {
            let lock = requests.newLock()
            own.acquire(lock, as: PlannedTrial.usersAfterPause.lowerBound + client, by: client) { [self] release, _ in
                if let release { held.append((lock, client, release)) }
            }
        }
    }

    private func ask() {
        for holder in held {
            count += 1
            succession.acquire(holder.lock, as: PlannedTrial.firstFailingRival + count, by: holder.client) {
                [succession] release, now in
                // Holds that only touch don't overlap.
                if let release { succession.perform(at: now + .milliseconds(1)) { succession.send(release) } }
            }
        }
    }

    private func awaitRest(at now: UInt64, until end: UInt64, then done: @escaping () -> Void) {
        guard now < end, !succession.isIdle else { return done() }
        requests.setAlarm(now + Self.lookNanoseconds) { self.awaitRest(at: $0, until: end, then: done) }
    }
}
