import ProtocolKit
import Records

// A node may go on alone when its peers have been silent for some time. Clients that have given up by then see nothing.
extension QuietRepeat {
    /// The least by which a silence must outlast the usual timeout, and the timeout of the repeat the silence.
    private static let margin = UInt64.seconds(1)

    /// The same trial with a timeout that outlasts its longest cut or pause of a node.
    ///
    /// None unless the usual timeout was shorter, and some operations have failed.
    static func ofPatience(in trial: PlannedTrial, hasErrors: Bool) -> [QuietRepeat] {
        guard hasErrors, trial.nodes > 1, trial.repetition == 1, !trial.isDrill else { return [] }
        let silence = longestSilence(in: trial)
        guard silence >= trial.timeoutNanoseconds + margin else { return [] }
        var patient = QuietRepeat(of: trial, .eachFault)
        patient.isUnderLoad = true
        patient.isPatient = true
        patient.plan = trial
        // Losses of power have tests of their own, and a command may not work twice.
        if trial.losesPower || trial.hasCommands { patient.plan.faults.removeAll { !isOfSilence($0.form) } }
        patient.plan.warmUpNanoseconds = 0
        patient.plan.timeoutNanoseconds = silence + margin
        return [patient]
    }

    private static func isOfSilence(_ fault: Fault?) -> Bool {
        switch fault {
        case .partition, .oneWay, .heal, .pause, .resume: true
        default: false
        }
    }

    private static func longestSilence(in trial: PlannedTrial) -> UInt64 {
        let lengths = trial.faults.indices.compactMap { place -> UInt64? in
            let ending: Fault
            switch trial.faults[place].form {
            case .partition, .oneWay: ending = .heal
            case .pause(let node): ending = .resume(node)
            default: return nil
            }
            let start = trial.faults[place].afterNanoseconds
            // Without an end, faults that follow events are over soon after the last.
            let last = trial.followsEvents ? start : trial.windowNanoseconds
            let end = trial.faults[place...].first { $0.form == ending }?.afterNanoseconds ?? last
            return end - min(end, start)
        }
        return lengths.max() ?? 0
    }
}
