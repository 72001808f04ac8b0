import Harness
import Health
import LoadGeneration
import Records

extension HealthCheck {
    /// Prepares to examine the servers of a trial, with the load of a system in the catalogue.
    init(
        _ trial: PlannedTrial, catalogue: SystemCatalogue, passwords: ServerPasswords, interruption: Interruption
    ) throws {
        let request = DeploymentRequest(toReach: trial, passwords: passwords, interruption: interruption)
        try self.init(request, of: try catalogue.resolve(trial).sweepable) { flags, stop, note in
            var environment = try TrialEnvironment(ofRunningServers: passwords, interruption: stop)
            environment.note = note
            let plan = try Plan([try Scenario(flags: flags)], catalogue: catalogue)
            return try catalogue.perform(plan.trials[0], in: environment)
        }
    }
}
