import Deployments
import Records

extension Footprint {
    /// The footprint of any load on servers of the Redis protocol.
    package init(ofRedisProtocol trial: PlannedTrial) {
        let holdsLocks = trial.workload.mix.kinds.contains("acquire")
        let hasScripts = holdsLocks || trial.workload.mix.kinds.contains("cas")
        self.init(
            creates: trial.dataText(), connections: trial.clients,
            removal: holdsLocks ? "each lock by its release or the end of its lease" : "each key by its name",
            stays: hasScripts ? "its scripts, a few hundred bytes, in the script cache" : nil)
    }
}
