import ProtocolKit
import Records

/// Rivals that ask at the same moment for a lock whose lease has ended.
///
/// A takeover may check the lease in one step, and replace the holder in another. The judge then sees two holders.
struct TakeoverRace {
    /// How many locks a trial has for this, since rivals meet between those steps only by chance.
    static let locks = 12
    private static let rivals = 4
    /// A rival that comes before the lease's end is refused, and no longer in step with the others.
    private static let marginNanoseconds = UInt64.milliseconds(50)
    private static let gapNanoseconds = UInt64.milliseconds(20)
    private static let holdNanoseconds = UInt64.milliseconds(40)

    let requests: StakedLock.Requests
    /// Its position among the trial's races.
    let number: Int

    /// - Parameter done: gets whether any rival was granted the lock, when all have ended.
    func run(for lock: UInt16, after leaseEnd: UInt64, then done: @escaping (Bool, UInt64) -> Void) {
        var open = Self.rivals
        var isGranted = false
        let finish = { (now: UInt64) in
            open -= 1
            if open == 0 { done(isGranted, now) }
        }
        requests.setAlarm(leaseEnd + Self.marginNanoseconds + UInt64(number) * Self.gapNanoseconds) { _ in
            for rival in number * Self.rivals..<(number + 1) * Self.rivals {
                requests.acquire(lock, PlannedTrial.firstRacingUser + rival, rival) { release, now in
                    guard let release else { return finish(now) }
                    isGranted = true
                    requests.setAlarm(now + Self.holdNanoseconds) { _ in release(finish) }
                }
            }
        }
    }
}
