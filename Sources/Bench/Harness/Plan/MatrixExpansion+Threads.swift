import InputFiles
import ProtocolKit
import Records
import ThreadLocks
import Workload

extension MatrixExpansion {
    /// Sets the settings of a trial among threads, and refuses those that locks among threads can't have.
    ///
    /// - Parameter guardsValue: whether there are locks, which guard values, and not a stack.
    func normaliseThreads(
        _ trial: inout PlannedTrial, _ one: TrialMatrix, guardsValue: Bool
    ) throws(ScenarioError) {
        if let rate = one.rate.first {
            throw ScenarioError("\(trial.variant) runs in a closed loop of threads; leave rate out", at: rate.place)
        }
        (trial.isolation, trial.durability, trial.inFlight, trial.nodes) = (.shared, .memory, 1, 1)
        if !one.has(.hold) { trial.workload.holdNanoseconds = TrialDefaults.threadHoldNanoseconds }
        if one.think.isEmpty, trial.population == nil, case .closed = trial.arrival {
            trial.arrival = .closed(thinkNanoseconds: TrialDefaults.threadThinkNanoseconds)
        }
        try checkTimes(trial, one)
        if !guardsValue || !one.has(.keyCount) { trial.workload.keyCount = 1 }
        if trial.workload.keyCount == 1 { trial.workload.keys = .single }
        guard trial.workload.keyCount <= ThreadLockLoad.mostLocks else {
            throw ScenarioError(
                "\(trial.workload.keyCount) locks; threads can have at most \(ThreadLockLoad.mostLocks)",
                at: one.place(of: .keyCount) ?? matrix.place)
        }
        if !guardsValue || !one.has(.valueSize) {
            trial.workload.valueSize = .fixed(TrialDefaults.threadValueBytes)
        }
        guard case .fixed(1...65_536) = trial.workload.valueSize else {
            throw ScenarioError(
                "the value that a thread lock guards has one size, of at most 64KiB",
                at: one.place(of: .valueSize) ?? matrix.place)
        }
    }

    private func checkTimes(_ trial: PlannedTrial, _ one: TrialMatrix) throws(ScenarioError) {
        let groups = trial.population ?? []
        let isDrawn = groups.contains { if case .constant = $0.think ?? .constant(0) { false } else { true } }
        if trial.thinkLaw != nil || isDrawn {
            throw ScenarioError(
                "the think time of threads is already random; give its mean alone",
                at: matrix.place(of: .population) ?? one.place(of: .think) ?? matrix.place)
        }
        if let group = matrix.population.first(where: { $0.value.keys != nil }) {
            throw ScenarioError(
                "all threads choose among the locks alike; leave keys out of the groups", at: group.place)
        }
        let longest = ([trial.workload.holdNanoseconds] + groups.compactMap(\.holdNanoseconds)).max() ?? 0
        if longest >= trial.windowNanoseconds {
            throw ScenarioError(
                "a critical section of \(Quantity.describe(nanoseconds: longest)) doesn't fit into a window of "
                    + "\(Quantity.describe(nanoseconds: trial.windowNanoseconds)); shorten hold, or lengthen duration",
                at: one.place(of: .hold) ?? matrix.place)
        }
    }
}
