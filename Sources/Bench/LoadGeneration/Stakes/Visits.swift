import ProtocolKit
import Records

/// Tries each of some keys or locks after faults, until it is served. The judge sees these operations.
///
/// A slow load tries one too rarely to show that it is stuck.
final class Visits {
    typealias Attempt = (
        _ place: Int, _ user: Int, _ client: Int, _ then: @escaping (_ isServed: Bool, _ now: UInt64) -> Void
    ) -> Void

    /// How long one key or lock may stay unserved.
    struct Patience {
        let nanoseconds: UInt64
        let fewestAttempts: Int

        /// A server may let a lost holder keep a lock for up to three leases.
        static func ofLocks(in plan: PlannedTrial) -> Patience {
            let lease = plan.workload.leaseNanoseconds
            let time = plan.pace.timeout(.seconds(5)) + lease + 2 * min(lease, .seconds(15))
            return Patience(nanoseconds: time, fewestAttempts: 1)
        }

        /// An election, or the end of a transaction in doubt, may outlast a timeout.
        static func ofKeys(in plan: PlannedTrial) -> Patience {
            Patience(nanoseconds: plan.pace.timeout(.seconds(15)), fewestAttempts: 3)
        }
    }

    static let mostUsers = 16
    private static let retryNanoseconds = UInt64.milliseconds(20)

    private let patience: Patience
    private let setAlarm: (_ due: UInt64, @escaping (_ now: UInt64) -> Void) -> Void
    private let attempt: Attempt
    /// The places that no user has begun with.
    private var left: Range<Int>
    private var busyUsers = 0
    private var areServed = true
    private var isCancelled = false

    init(
        count: Int, _ patience: Patience, setAlarm: @escaping (UInt64, @escaping (UInt64) -> Void) -> Void,
        attempt: @escaping Attempt
    ) {
        left = 0..<count
        self.patience = patience
        self.setAlarm = setAlarm
        self.attempt = attempt
    }

    /// - Parameter done: gets false if one has stayed unserved. No attempt is under way then.
    func run(at now: UInt64, then done: @escaping (Bool) -> Void) {
        busyUsers = Self.mostUsers
        for user in 0..<Self.mostUsers { visitNext(as: user, at: now, then: done) }
    }

    /// Begins no further attempt.
    func cancel() { isCancelled = true }

    private func visitNext(as user: Int, at now: UInt64, then done: @escaping (Bool) -> Void) {
        guard areServed, !isCancelled, let place = left.popFirst() else {
            busyUsers -= 1
            if busyUsers == 0 { done(areServed) }
            return
        }
        visit(place, as: user, failures: 0, until: now + patience.nanoseconds) {
            self.visitNext(as: user, at: $0, then: done)
        }
    }

    /// Each attempt has another client, since a fault may have cut one off.
    private func visit(_ place: Int, as user: Int, failures: Int, until end: UInt64, then: @escaping (UInt64) -> Void) {
        attempt(place, user, user + failures) { [self] isServed, now in
            guard !isServed, !isCancelled else { return then(now) }
            guard now < end || failures + 1 < patience.fewestAttempts else {
                areServed = false
                return then(now)
            }
            setAlarm(now + Self.retryNanoseconds) { _ in
                self.visit(place, as: user, failures: failures + 1, until: end, then: then)
            }
        }
    }
}
