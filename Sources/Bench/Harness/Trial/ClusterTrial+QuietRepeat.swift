import Deployments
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
            if let loss = first.servers?.losses.first { throw DeploymentError("no command ran, because \(loss)") }
            let trial = try ClusterTrial(system, quiet.plan, own)
            defer { trial.stop() }
            try trial.refuseAbsences()
            let users = QuietUsers(
                quiet, lengthsOfTrouble: first.lengthsOfTrouble, of: trial.load, on: trial.deployment,
                environment.interruption)
            trial.quietUsers = users
            if try trial.take(LoadTurn(whole: quiet.plan)) {
                seen.add(quietRepeat: trial.finish(), disturbance: users.disturbance)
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

    /// Commands that have left one server down could stop the cluster when they run again.
    private func refuseAbsences() throws {
        let present = deployment.abilities.presentAddresses ?? plan.connect
        guard let absent = plan.connect.first(where: { !present.contains($0) }) else { return }
        throw DeploymentError("no command ran, because \(absent) doesn't serve")
    }
}
