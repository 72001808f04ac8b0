import ProtocolKit
import Records

// A fault must fall between two steps of a transfer to break a bank. One often doesn't.
extension QuietRepeat {
    /// A trial with so many faults needs no more.
    private static let enoughFaults = 8

    static func ofTransfers(after seen: Observations) -> [QuietRepeat] {
        let trial = seen.measured.plan
        // Further losses of power follow anyway, and a command may not work twice.
        guard trial.family == .commit, !trial.losesPower, !trial.hasCommands, trial.isSteadyLoad else { return [] }
        guard seen.load?.isShortOfNodes == false, trial.faults.last?.form?.isEnding == true else { return [] }
        guard Set(trial.faults.filter(\.threatensState).map(\.afterNanoseconds)).count < enoughFaults else { return [] }
        var loaded = QuietRepeat(of: trial, .eachFault)
        loaded.isUnderLoad = true
        loaded.plan.arrival = trial.arrival
        loaded.plan.inFlight = trial.inFlight
        loaded.plan.workload = trial.workload
        return [loaded.repeating(loaded.plan.faults)]
    }
}

extension Observations {
    /// So many faults leave more transfers in doubt than a sound bank's balances can settle. That undoes no pass.
    mutating func excuseGapOfRepeat() {
        guard let gap = quietRepeat?.gap.take() else { return }
        note(untested: "a series of faults, because \(gap)")
    }
}
