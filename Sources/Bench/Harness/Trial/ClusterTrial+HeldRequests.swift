import Deployments
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

// Delays or fails single requests of a lock's library, at the calls that make them.
extension ClusterTrial {
    /// In each, every busy holder stops at one of the few calls of an acquisition and its release.
    private static let roundsOfHeldRequests = 3
    /// A library may repeat a request before it gives up. The driver repeats a failed release for longer.
    private static let millisecondsOfFailures = 250

    /// Returns what has stayed untested, and why; nil if nothing has.
    func holdRequests() -> String? {
        guard holdBusyHolders() else {
            return "a request that arrives after its lease, because \(failureOfHolders ?? "no further adapter ran")"
        }
        holdRenewals()
        if plan.cutsClients { holdFallbacks() }
        return nil
    }

    /// Lets releases fail, and leaves their locks to the rivals. A library may go on renewing them.
    ///
    /// - Returns: what has stayed untested, and why; nil if nothing has.
    func failReleases() -> String? {
        guard setHolders(.sparesStarted) else { return nil }
        load.awaitTest(.startIdleHolders, environment.interruption)
        let counts = Array(repeating: Int.max, count: HolderShifts(plan).spares)
        let isArmed = setHolders(.requestsFailing(counts: counts))
        load.awaitTest(.abandonIdleHolders, environment.interruption)
        let haveFailed = isArmed && setHolders(.requestsStruck)
        if haveFailed { Pause.milliseconds(Self.millisecondsOfFailures) }
        let gap = haveFailed ? nil : "a release that fails, because \(failureOfHolders ?? "no further adapter ran")"
        setHolders(.requestsFreed)
        setHolders(.sparesStarted)
        return gap
    }

    /// One number for each spare, so that each meets another call.
    private func counts(from first: Int) -> [Int] { Array(first..<first + HolderShifts(plan).spares) }

    /// Returns false if no call could be held. A held call may block all successors, so a round needs none.
    private func holdBusyHolders() -> Bool {
        let end = MonotonicClock.now() + Self.nanosecondsOfRounds
        for round in 0..<Self.roundsOfHeldRequests {
            guard prepareRound(before: end) else { return round > 0 }
            load.awaitTest(.startHoldersForPause, environment.interruption)
            let isHeld = setHolders(.requestsHeld(passes: counts(from: round))) && setHolders(.requestsStruck)
            succeedPausedHolders()
            guard isHeld else { return false }
        }
        return true
    }

    /// Lets the first calls of idle holders' renewals through, and holds the next ones back.
    private func holdRenewals() {
        let end = MonotonicClock.now() + Self.nanosecondsOfRounds
        for (round, percent) in Self.percentsOfRenewals.enumerated() {
            guard prepareRound(before: end) else { return }
            load.awaitTest(.startIdleHolders, environment.interruption)
            setHolders(.requestsHeld(passes: counts(from: round + 1)))
            load.awaitTest(.awaitRenewals(percent: percent), environment.interruption)
            succeedPausedHolders()
        }
    }

    /// Lets the first sends of releases fail, and holds back what the library tries then.
    private func holdFallbacks() {
        guard prepareRound(before: .max) else { return }
        load.awaitTest(.startIdleHolders, environment.interruption)
        setHolders(.requestsFailing(counts: counts(from: 1)))
        load.awaitTest(.releaseIdleHolders, environment.interruption)
        succeedPausedHolders()
    }
}
