import ProtocolKit
import Records

extension MatrixExpansion {
    /// Lets the timeouts that the user hasn't chosen follow the trial's surroundings.
    func setPace(of trial: inout PlannedTrial, _ one: TrialMatrix, _ entry: CatalogueEntry, _ name: Variant) {
        let pace = trial.paceOfSurroundings
        if pace != .loopback, entry.descriptor.hasPace, name.options.pace == nil {
            trial.paceMilliseconds = pace.milliseconds
        }
        let isImpatient = entry.client?.outside?.isImpatientUnderFaults == true && !trial.faults.isEmpty
        if !one.has(.timeout) { trial.timeoutNanoseconds = trial.usualTimeoutNanoseconds / (isImpatient ? 5 : 1) }
        // The lease of a holder that is struck must end within the window.
        let strikesHolder = trial.faults.contains(where: \.namesHolder) && hasFile
        if !one.has(.lease) { trial.workload.leaseNanoseconds = trial.usualLeaseNanoseconds / (strikesHolder ? 10 : 1) }
        if !one.has(.timeout), strikesHolder { trial.timeoutNanoseconds = trial.usualTimeoutNanoseconds }

    }
}
