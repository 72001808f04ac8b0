import LoadGeneration
import LoopbackRuntime
import ProtocolKit
import Records

extension ClusterTrial {
    /// Returns the trial's observations with those of its repetition.
    static func run(
        _ quiet: QuietRepeat, of system: ResolvedSystem, after first: Observations, _ environment: TrialEnvironment
    ) -> Observations {
        var own = environment
        own.isLaterBlock = true
        own.live = nil
        own.histories = nil
        own.job = nil
        if !environment.isSearch { environment.interruption.report(QuietRepeat.notice) }
        var seen = first
        seen.quietRepeat = QuietObservation(gap: "the load didn't begin")
        do {
            let trial = try ClusterTrial(system, quiet.plan, own)
            defer { trial.stop() }
            if try trial.take(LoadTurn(whole: quiet.plan)) {
                seen.add(quietRepeat: trial.finish(), wasQuiet: trial.wasQuiet)
                seen.evidence = trial.keepEvidence(of: seen)
            }
        } catch {
            seen.quietRepeat?.gap = "\(error)"
        }
        seen.isInterrupted = environment.interruption.isRequested
        if environment.histories != nil, seen.defect != nil {
            seen.notes.append("the written history ends before the faults were repeated, so it lacks the violation")
        }
        return seen
    }

    /// Lets the users release their locks and wait before a fault, in place of its stakes.
    func holdNoLocks(in target: inout DeployedTarget) {
        var areHeld = false
        target.stake = { [self] _ in
            guard !areHeld else { return }
            areHeld = true
            guard load.holdUsers() != nil else { return }
            // Later faults may come during an outage, which a long wait would stretch.
            let patience = environment.interruption.patience(nanoseconds: wasQuiet ? 0 : 2 * plan.timeoutNanoseconds)
            while load.status().drainingUsers > 0, !patience.isOver { Pause.milliseconds(5) }
            if load.status().drainingUsers == 0 { wasQuiet = true }
        }
        target.afterStrikes = { [self] in
            if areHeld { load.releaseUsers() }
            areHeld = false
        }
    }
}
