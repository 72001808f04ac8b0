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
        if !environment.isSearch, first.quietRepeat == nil { environment.interruption.report(quiet.notice) }
        var seen = first
        seen.quietRepeat = QuietObservation(faults: first.quietRepeat?.faults ?? [], gap: "the load didn't begin")
        do {
            let trial = try ClusterTrial(system, quiet.plan, own)
            defer { trial.stop() }
            let users = QuietUsers(quiet, of: trial.load, on: trial.deployment, environment.interruption)
            trial.quietUsers = users
            if try trial.take(LoadTurn(whole: quiet.plan)) {
                seen.add(quietRepeat: trial.finish(), wasQuiet: users.wasQuiet)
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
}
