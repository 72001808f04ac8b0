import LoadGeneration
import Measurement

extension MachineFloor {
    /// The shortest and the longest measurement, in nanoseconds.
    private static let budgets: ClosedRange<UInt64> = 36_000_000...1_200_000_000

    /// Measures the floor for a run. That is brief if no figure rests on it: in virtual time, or with a debug build.
    package static func measure(folder: String, isUsed: Bool, _ interruption: Interruption) throws -> MachineFloor {
        #if DEBUG
            let budget = budgets.lowerBound
        #else
            let budget = isUsed ? budgets.upperBound : budgets.lowerBound
        #endif
        return try measure(folder: folder, budgetNanoseconds: budget) { interruption.isRequested }
    }
}
