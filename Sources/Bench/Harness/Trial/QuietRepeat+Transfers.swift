import ProtocolKit
import Records

// A fault must fall between two steps of a transfer to break a bank. One often doesn't.
extension QuietRepeat {
    /// A trial with so many faults needs no more, unless kills can be aimed.
    private static let enoughFaults = 8

    /// The spent accounts are the users' own. The busy ones get overdrafts, and the users who have used theirs up.
    private static let accounts = (busy: 512, spent: 1_136, quiet: 64)
    /// A crash may cost each user two of its accounts.
    private static let mostUsersOfBank = 32

    /// - Parameter isBank: see ``ServiceFacts/hasSummedWrites``.
    static func ofTransfers(after seen: Observations, isBank: Bool = false) -> [QuietRepeat] {
        var trial = seen.measured.plan
        // A command may not work twice.
        guard trial.family == .commit, !trial.hasCommands else { return [] }
        if seen.load?.isShortOfNodes != false || trial.faults.last?.form?.isEnding != true {
            trial.faults = endedCrashes(among: trial.faults)
        }
        guard !trial.faults.isEmpty else { return [] }
        let moments = Set(trial.faults.filter(\.threatensState).map(\.afterNanoseconds))
        guard moments.count < enoughFaults || trial.faults.contains(where: { $0.form?.isPlainKill == true }) else {
            return []
        }
        var loaded = QuietRepeat(of: trial, .eachFault)
        loaded.isUnderLoad = true
        loaded.plan.workload = trial.workload
        if isBank {
            loaded.plan = withSpenders(loaded.plan, after: trial)
        } else if trial.isSteadyLoad {
            loaded.plan.arrival = trial.arrival
            loaded.plan.inFlight = trial.inFlight
        }
        return [loaded.repeating(loaded.plan.faults)]
    }

    /// The load stays a closed loop, because the transfer after a crash must come while the recovery is under way.
    private static func withSpenders(_ light: PlannedTrial, after trial: PlannedTrial) -> PlannedTrial {
        var plan = light
        if trial.arrival == .closed(thinkNanoseconds: 0) { plan.arrival = trial.arrival }
        let lastNamed = trial.faults.flatMap { $0.form?.clients ?? [] }.max() ?? 0
        plan.clients = min(trial.clients, max(mostUsersOfBank, Int(lastNamed) + 1))
        plan.inFlight = max(1, min(trial.inFlight, mostUsersOfBank / plan.clients))
        plan.workload.keys = .uniform
        let quiet = accounts.busy + accounts.spent
        plan.workload.keyCount = quiet
        plan.workload.spentAccounts = accounts.spent
        plan.workload.quietAccounts = quiet..<quiet + accounts.quiet
        return plan
    }
}
