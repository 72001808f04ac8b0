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
        // Losses of power have tests of their own, and a command may not work twice.
        guard hasErrors, trial.nodes > 1, trial.repetition == 1, !trial.losesPower, !trial.hasCommands, !trial.isDrill
        else { return [] }
        let silence = longestSilence(in: trial)
        guard silence >= trial.timeoutNanoseconds + margin else { return [] }
        var patient = QuietRepeat(of: trial, .eachFault)
        patient.isUnderLoad = true
        patient.isPatient = true
        patient.plan = trial
        patient.plan.warmUpNanoseconds = 0
        patient.plan.timeoutNanoseconds = silence + margin
        return [patient]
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

extension Observations {
    /// Takes over the violation that such a repeat has found.
    ///
    /// Its clients wait so long that service may seem not to come back. So a gap leaves the trial's own pass standing.
    mutating func add(patientRepeat other: Observations) {
        let earlier = quietRepeat
        add(quietRepeat: other, disturbance: nil)
        let timeout = DurationText.write(other.measured.plan.timeoutNanoseconds)
        guard quietRepeat?.isCause != true else {
            notes.append("the wrong answer showed only when clients waited longer; --timeout \(timeout) repeats that")
            return
        }
        if let gap = quietRepeat?.gap { note(untested: "answers after the timeout, because with \(timeout), \(gap)") }
        quietRepeat = earlier
    }
}
