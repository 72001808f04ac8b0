import LoadGeneration
import Measurement

extension MachineFloor {
    /// The shortest and the longest measurement, in nanoseconds.
    private static let budgets: ClosedRange<UInt64> = 36_000_000...1_200_000_000

    /// Measures the floor for a run. That is brief if no figure rests on it: in virtual time, or with a debug build.
    ///
    /// - Parameter runNanoseconds: the length of the run, of which this takes a twentieth.
    package static func measure(
        folder: String, isUsed: Bool, runNanoseconds: UInt64 = .max, _ interruption: Interruption
    ) throws -> MachineFloor {
        #if DEBUG
            let budget = budgets.lowerBound
        #else
            let share = max(budgets.upperBound / 4, min(runNanoseconds / 20, budgets.upperBound))
            let budget = isUsed ? share : budgets.lowerBound
        #endif
        return try measure(folder: folder, budgetNanoseconds: budget) { interruption.isRequested }
    }
}
