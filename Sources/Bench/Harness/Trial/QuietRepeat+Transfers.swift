import ProtocolKit
import Records

// A fault must fall between two steps of a transfer to break a bank. One often doesn't.
extension QuietRepeat {
    /// A trial with so many faults needs no more, unless kills can be aimed.
    private static let enoughFaults = 8

    /// Each crash leaves transfers in doubt. The final balances tell them apart only if few share an account.
    private static let accounts = (busy: 1_024, spent: 624, quiet: 64)

    /// - Parameter isBank: see ``ServiceFacts/hasSummedWrites``.
    static func ofTransfers(after seen: Observations, isBank: Bool = false) -> [QuietRepeat] {
        let trial = seen.measured.plan
        // A command may not work twice.
        guard trial.family == .commit, !trial.hasCommands, trial.isSteadyLoad else { return [] }
        // Further losses of power follow anyway, but no user empties an account in them.
        guard isBank || !trial.losesPower else { return [] }
        guard seen.load?.isShortOfNodes == false, trial.faults.last?.form?.isEnding == true else { return [] }
        let moments = Set(trial.faults.filter(\.threatensState).map(\.afterNanoseconds))
        guard moments.count < enoughFaults || trial.faults.contains(where: { $0.form?.isPlainKill == true }) else {
            return []
        }
        var loaded = QuietRepeat(of: trial, .eachFault)
        loaded.isUnderLoad = true
        loaded.plan.arrival = trial.arrival
        loaded.plan.inFlight = trial.inFlight
        loaded.plan.workload = trial.workload
        if isBank {
            let busy = max(trial.workload.keyCount, accounts.busy)
            loaded.plan.workload.keyCount = busy
            let quiet = busy + accounts.spent
            loaded.plan.workload.spentAccounts = accounts.spent
            loaded.plan.workload.quietAccounts = quiet..<quiet + accounts.quiet
        }
        return [loaded.repeating(loaded.plan.faults)]
    }
}
