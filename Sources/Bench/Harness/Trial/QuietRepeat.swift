import ProtocolKit
import Records

/// A trial's faults once more, on fresh nodes and while no lock is held.
///
/// A server may rebuild its fencing counter from the locks that are held. In the window, the load or a staked lock
/// holds the highest token, and hides that. Fresh nodes let even a kill without a restart be repeated.
struct QuietRepeat {
    static let notice = "note: held locks can hide a lost fencing counter, so the faults are repeated without any"

    /// The time in which the locks get their tokens.
    private static let leadNanoseconds = UInt64.milliseconds(500)
    private static let leastLocks = 16

    let plan: PlannedTrial

    /// Nil unless a user's fenced lock is about to pass faults that only struck while locks were held.
    ///
    /// - Parameter isSearch: see ``TrialEnvironment/isSearch``. Only every fourth round then has one.
    init?(after seen: Observations, isSearch: Bool) {
        let trial = seen.measured.plan
        guard trial.isUsersOwn, seen.furtherLosses.isEmpty, !isSearch || trial.seed % 4 == 0 else { return nil }
        guard seen.history?.fencing != nil, trial.faults.contains(where: \.threatensState) else { return nil }
        guard Assessment.record(of: seen).verdict.isCorrect else { return nil }
        plan = Self.withLightLoad(trial, faults: Self.cued(Self.withoutRepetitions(trial.faults)))
    }

    private static func withLightLoad(_ trial: PlannedTrial, faults: [TimedFault]) -> PlannedTrial {
        var plan = trial
        plan.isQuietRepeat = true
        plan.faults = faults
        // It ends when service is back. A wait for service gets at least a tenth of it.
        plan.windowNanoseconds = FaultCue.usualWindowNanoseconds + 10 * trial.windowNanoseconds
        plan.warmUpNanoseconds = 0
        plan.arrival = .closed(thinkNanoseconds: .milliseconds(5))
        plan.shape = .steady
        plan.thinkLaw = nil
        plan.population = nil
        plan.search = nil
        plan.requests = nil
        plan.inFlight = 1
        plan.threads = nil
        plan.ranks = nil
        plan.workload.keys = .uniform
        plan.workload.keyCount = max(leastLocks, 2 * trial.clients)
        plan.workload.holdNanoseconds = 0
        return plan
    }

    /// Leaves out the last faults, if they only repeat earlier ones that have all ended.
    static func withoutRepetitions(_ faults: [TimedFault]) -> [TimedFault] {
        let texts = Set(faults.map(\.text))
        var seen: Set<String> = []
        var inForce = 0
        for (place, fault) in faults.enumerated() {
            seen.insert(fault.text)
            inForce += fault.form?.isEnding == true ? -1 : 1
            if inForce == 0, seen == texts { return Array(faults[...place]) }
        }
        return faults
    }

    /// Times each fault from the one before. The first that can cost a lock waits for service.
    static func cued(_ faults: [TimedFault]) -> [TimedFault] {
        let first = faults.firstIndex(where: \.threatensState)
        var time: UInt64 = 0
        return faults.indices.map { place in
            var fault = faults[place]
            let gap = place == 0 ? 0 : fault.afterNanoseconds - faults[place - 1].afterNanoseconds
            var cue = fault.cue ?? FaultCue(plus: gap)
            if place == first { cue = FaultCue(.served, plus: max(gap, leadNanoseconds), leader: cue.leaderLetter) }
            time += cue.leastNanoseconds
            fault.cue = cue
            fault.afterNanoseconds = time
            fault.origin = nil
            // A loss of power would stake locks of its own.
            if fault.cutsPower {
                fault.text = fault.text.replacing("power-off", with: "kill").replacing(" torn", with: "")
            }
            return fault
        }
    }
}
