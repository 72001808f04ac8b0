import Deployments
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

// Delays or fails single requests of a lock's library, at the calls that make them.
extension ClusterTrial {
    /// In each, every busy holder stops at one of the few calls of an acquisition and its release.
    private static let roundsOfHeldRequests = 3
    /// How many sends of each spare fail. One of these should exhaust a library's retries, but not its fallback's too.
    private static let failures = [1, 3, 6, 14, 28, 56]

    /// Returns what has stayed untested, and why; nil if nothing has.
    func holdRequests() -> String? {
        guard holdBusyHolders() else {
            let fate = plan.cutsClients ? "fails or loses its reply or arrives late" : "arrives after its lease"
            return "a request that \(fate), because \(failureOfHolders ?? "no further adapter ran")"
        }
        holdRenewals()
        guard plan.cutsClients else { return nil }
        holdFallbackOfReleases()
        holdFallbackOfRenewals()
        holdFallbackOfAcquisitions()
        return nil
    }

    /// Lets releases fail, and leaves their locks to the rivals. A library may go on renewing them.
    ///
    /// - Returns: what has stayed untested, and why; nil if nothing has.
    func failReleases() -> String? {
        guard setHolders(.sparesStarted) else { return nil }
        load.awaitTest(.startLastingHolders, environment.interruption)
        let counts = Array(repeating: Int.max, count: HolderShifts(plan).spares)
        let isArmed = setHolders(.requestsFailing(counts: counts))
        load.awaitTest(.abandonIdleHolders, environment.interruption)
        let haveFailed = isArmed && setHolders(.requestsStruck)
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
    private func holdFallbackOfReleases() {
        guard prepareRound(before: .max) else { return }
        load.awaitTest(.startIdleHolders, environment.interruption)
        setHolders(.requestsFailing(counts: Self.failures))
        load.awaitTest(.releaseIdleHolders, environment.interruption)
        setHolders(.requestsStruck)
        setHolders(.retriesEnded)
        succeedPausedHolders()
    }

    /// The same for renewals. A lock may end with its connection, so no successor asks within the lease.
    private func holdFallbackOfRenewals() {
        guard prepareRound(before: .max) else { return }
        load.awaitTest(.startIdleHolders, environment.interruption)
        setHolders(.requestsFailing(counts: Self.failures))
        load.awaitTest(.awaitRenewals(percent: 100), environment.interruption)
        setHolders(.retriesEnded)
        succeedPausedHolders()
    }

    /// The same for busy holders. About half of their first sends are those of acquisitions.
    private func holdFallbackOfAcquisitions() {
        let end = MonotonicClock.now() + Self.nanosecondsOfRounds
        for round in 0..<Self.roundsOfHeldRequests {
            guard prepareRound(before: end) else { return }
            load.awaitTest(.startHoldersForPause, environment.interruption)
            // A library may repeat a request, so the last round lets more fail.
            let isLast = round == Self.roundsOfHeldRequests - 1
            setHolders(.requestsFailing(counts: Self.failures.map { isLast ? $0 : 1 }))
            setHolders(.requestsStruck)
            if isLast { setHolders(.retriesEnded) }
            succeedPausedHolders()
        }
    }
}
