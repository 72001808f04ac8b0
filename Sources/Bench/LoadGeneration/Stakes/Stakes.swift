import ProtocolKit
import Records

/// Puts a service's promise at stake before each fault, beside the load. It is confined to the load's loop.
protocol Stakes: AnyObject {
    /// The time that the prologue's writes get to spread, in nanoseconds.
    var pauseBeforeLoad: UInt64 { get }

    /// Stakes what must be old when the first fault comes. Each turn of the load begins with a call.
    func placeAtStart(at now: UInt64, windowStart: UInt64)

    /// Prepares for a fault, by its position in the plan.
    func place(before fault: Int, at now: UInt64)

    /// Whether they take the place of the users' writes in a ``Blackout``.
    var servesBlackouts: Bool { get }

    /// What ``placeMore(_:then:)`` can stake in the next ``Blackout``; nil if nothing.
    var blackoutWrites: BlackoutWrites? { get }

    /// Stakes something more at once, or makes room for that, and calls back when each write has ended.
    ///
    /// - Returns: the position of its kind in ``blackoutWrites``; nil if it only makes room.
    func placeMore(_ role: BlackoutRole, then done: @escaping (BlackoutOutcome) -> Void) -> Int?

    /// Writes for the time in which no sync passes, each with the requests that would reveal it.
    func takeExposedWrites() -> [(write: Any, witnesses: [Any])]

    /// May stake something that a checkpoint or a finished log has to keep until a loss of power.
    func placeEarly(at now: UInt64)

    /// Tests now what another loss of power could hide, or what has to make room for its stakes.
    func testEarlier(at now: UInt64, then done: @escaping () -> Void)

    /// Whether the next fault should wait.
    func isPlacing(at now: UInt64) -> Bool

    /// Notes that a fault has struck, or that a kill is about to. A user's command has no form.
    func noteStrike(_ fault: Fault?, at now: UInt64)

    /// Notes that the latest kill is complete.
    func noteDeath(at now: UInt64)

    /// Notes that a node has been started again.
    func noteRestart()

    /// Notes that a user's command has begun. It may restart a node, now or much later.
    func noteCommand(at now: UInt64)

    /// Ends the writes that follow a fault, until the next one strikes.
    func rest()

    /// Tests what is still at stake, once the load has ended.
    func settle(at now: UInt64, then done: @escaping () -> Void)

    /// The answers to the writes that replicas must keep, and to their reads.
    var receipts: [StakeReceipt] { get }

    /// The crashes of replicas that clients have seen.
    ///
    /// - Parameter gone: the nodes that answer nothing at the end.
    func seenCrashes(gone: Set<Int>) -> [FaultTimes.Crash]

    /// The faults across which a lock was held, and then asked for by another user; nil for a service without locks.
    var heldAcross: Set<Int>? { get }

    /// Whether, after a kill or a user's command, every staked lease has ended before the servers granted locks again.
    var hasLapsed: Bool { get }
}

// Only the replicas of a store need these.
extension Stakes {
    var pauseBeforeLoad: UInt64 { 0 }
    func noteDeath(at now: UInt64) {}
    func rest() {}
    var receipts: [StakeReceipt] { [] }
    func seenCrashes(gone: Set<Int>) -> [FaultTimes.Crash] { [] }
}

extension PlannedTrial {
    /// Other clients of the first generator, first those at the same node. One client may send only a request at a time.
    func clients(beside first: Int, count wanted: Int) -> [Int] {
        let count = max(1, clients / generators)
        let own = first % count
        let others = (0..<count).filter { $0 != own }
        let near = others.filter { $0 % nodes == own % nodes }
        let choices = others.isEmpty ? [own] : near + others.filter { !near.contains($0) }
        return (0..<wanted).map { choices[$0 % choices.count] }
    }
}
