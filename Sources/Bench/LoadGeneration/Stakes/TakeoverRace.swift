import ProtocolKit
import Records

/// Rivals that ask at the same moment for a lock whose lease has ended.
///
/// A takeover may check the lease in one step, and replace the holder in another. The judge then sees two holders.
final class TakeoverRace {
    /// How many locks a trial has for this, since rivals meet between those steps only by chance.
    static let locks = 12
    /// No race begins later than this after its lease's end.
    static let longestWait = UInt64.seconds(40)
    /// A race without a grant is repeated. A rival may have to watch a lock for a whole lease, and time out first.
    static let mostAttempts = 3
    private static let rivals = 4
    /// A rival that comes before the lease's end is refused, and no longer in step with the others.
    private static let marginNanoseconds = UInt64.milliseconds(20)
    private static let holdNanoseconds = UInt64.milliseconds(30)

    private let requests: StakedLock.Requests
    /// One runs at a time. Each further user may need a connection, and Consul takes only 200 from one address.
    private(set) var isRunning = false

    init(_ requests: StakedLock.Requests) { self.requests = requests }

    /// - Parameter done: gets the number of grants, when all rivals have ended.
    func run(for lock: UInt16, at now: UInt64, then done: @escaping (Int, UInt64) -> Void) {
        isRunning = true
        var open = Self.rivals
        var grants = 0
        let finish = { [self] (now: UInt64) in
            open -= 1
            guard open == 0 else { return }
            isRunning = false
            done(grants, now)
        }
        requests.setAlarm(now + Self.marginNanoseconds) { [requests] _ in
            for rival in 0..<Self.rivals {
                requests.acquire(lock, PlannedTrial.firstRacingUser + rival, rival) { release, now in
                    guard let release else { return finish(now) }
                    grants += 1
                    requests.setAlarm(now + Self.holdNanoseconds) { _ in release(finish) }
                }
            }
        }
    }
}
