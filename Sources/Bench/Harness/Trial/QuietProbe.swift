import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

/// Asks the servers of a ``QuietRepeat`` for a lock while the users wait, and releases it at once.
final class QuietProbe {
    private static let leastPause = UInt64.milliseconds(20)
    private static let longestPause = UInt64.milliseconds(200)
    private static let longestAttempt = UInt64.milliseconds(500)
    private static let usualAttempt = UInt64.milliseconds(125)

    private let load: TrialLoad
    private let nodes: Int
    private let interruption: Interruption
    private var nextClient = 0
    /// How long the latest grant and its release took.
    private var latency: UInt64 = 0

    init(of load: TrialLoad, nodes: Int, _ interruption: Interruption) {
        self.load = load
        self.nodes = nodes
        self.interruption = interruption
    }

    func isServed(by client: Int, within nanoseconds: UInt64) -> Bool {
        load.ask(.probeLock(client: client), parts: 1)
        let patience = interruption.patience(nanoseconds: nanoseconds)
        let start = MonotonicClock.now()
        repeat {
            if let isServed = load.status().isProbeServed {
                if isServed { latency = MonotonicClock.now() - start }
                return isServed
            }
            Pause.milliseconds(1)
        } while !patience.isOver
        return false
    }

    /// Tries one client after the other until the lock has been granted.
    func insist(until end: UInt64) {
        while !isOver(end), !isNextServed(within: Self.longestAttempt, until: end) {
            pause(until: min(end, MonotonicClock.now() + Self.longestPause / 2))
        }
    }

    /// Returns true as soon as the servers grant no lock, as in an outage that the window has had.
    ///
    /// A fault that strikes during an attempt meets a held lock. So the attempts are few, and ever rarer.
    func finds(_ outage: CommandOutage, while isWaiting: () -> Bool, until end: UInt64) -> Bool {
        // With several nodes, another command than in the window may strike the leader.
        if nodes == 1 { pause(until: min(end, MonotonicClock.now() + outage.delayNanoseconds)) }
        let longest = max(Self.leastPause, min(Self.longestPause, outage.nanoseconds / 5))
        // Held locks may have stretched the window's outage far beyond the election that caused it.
        let attempt = min(Self.longestAttempt, outage.nanoseconds / 6, max(Self.usualAttempt, 8 * latency))
        var gap = Self.leastPause
        while isWaiting(), !isOver(end) {
            pause(until: min(end, MonotonicClock.now() + gap))
            gap = min(2 * gap, longest)
            // Neighbouring clients use neighbouring nodes, of which one may be down without an outage.
            let isUnserved = (0..<min(2, nodes)).allSatisfy { _ in
                // A first attempt also fails if the server has closed the client's idle connection.
                !isNextServed(within: attempt, until: end) && !isServedAgain(within: attempt, until: end)
            }
            if isUnserved { return !isOver(end) }
        }
        return false
    }

    private func isNextServed(within nanoseconds: UInt64, until end: UInt64) -> Bool {
        nextClient += 1
        return isServedAgain(within: nanoseconds, until: end)
    }

    private func isServedAgain(within nanoseconds: UInt64, until end: UInt64) -> Bool {
        let now = MonotonicClock.now()
        guard now < end else { return false }
        return isServed(by: nextClient, within: min(nanoseconds, end - now))
    }

    private func isOver(_ end: UInt64) -> Bool { interruption.isRequested || MonotonicClock.now() >= end }

    private func pause(until end: UInt64) { while !isOver(end) { Pause.milliseconds(2) } }
}
