import ProtocolKit
import Records

/// Takes and releases each of the load's first locks once more after faults. The judge sees these holds.
///
/// A slow load asks for a lock too rarely to show that it has stayed held.
final class LockVisits {
    /// Asks for one of the load's locks. The release is nil if the lock wasn't granted.
    typealias Acquire = (_ lock: Int, _ client: Int, _ then: @escaping (StakedLock.Release?, UInt64) -> Void) -> Void

    private static let mostLocks = 1_000
    private static let retryNanoseconds = UInt64.milliseconds(20)

    private let count: Int
    /// How long one lock may stay busy. A server may let a lost holder keep it for up to three leases.
    private let patience: UInt64
    private let setAlarm: (_ due: UInt64, @escaping (_ now: UInt64) -> Void) -> Void
    private let acquire: Acquire
    /// Counts up with each failure, since a fault may have cut a client off.
    private var client = 0

    init(
        _ plan: PlannedTrial, setAlarm: @escaping (UInt64, @escaping (UInt64) -> Void) -> Void,
        acquire: @escaping Acquire
    ) {
        let lease = plan.workload.leaseNanoseconds
        count = min(plan.workload.keyCount, Self.mostLocks)
        patience = plan.pace.timeout(.seconds(5)) + lease + 2 * min(lease, .seconds(15))
        self.setAlarm = setAlarm
        self.acquire = acquire
    }

    /// - Parameter done: gets whether every lock was granted.
    func run(at now: UInt64, then done: @escaping (Bool) -> Void) { visit(0, since: now, then: done) }

    private func visit(_ lock: Int, since start: UInt64, then done: @escaping (Bool) -> Void) {
        guard lock < count else { return done(true) }
        acquire(lock, client) { [self] release, now in
            if let release { return release { self.visit(lock + 1, since: $0, then: done) } }
            guard now < start + patience else { return done(false) }
            client += 1
            setAlarm(now + Self.retryNanoseconds) { _ in self.visit(lock, since: start, then: done) }
        }
    }
}
