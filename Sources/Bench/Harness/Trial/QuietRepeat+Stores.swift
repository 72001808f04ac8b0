import ProtocolKit
import Records
import Verification
import Workload

// A store may erase a value before it writes the new one, or answer before it writes. A kill by the clock rarely shows that.
extension QuietRepeat {
    /// A key that a crash has damaged must be read before it is written again.
    private static let readsPerWrite = 19.0
    /// Replicas that may lag are compared only at the end, so such a key must not be written again at all.
    private static let keysOfLaggingReplicas = 100_000
    /// A recovery may skip the first write after a checkpoint, so most keys must not be written again until the next.
    private static let keysOfCheckpoints = (count: 256...10_000, hot: 16.0, shareOfHot: 0.25)
    /// A slow store gets fewer, since it has to load and read them all.
    private static let keysPerOperation = 5

    /// - Parameter operations: those of the trial's window.
    static func ofStore(after seen: Observations, operations: UInt64) -> [QuietRepeat] {
        var trial = seen.measured.plan
        // A restart may need the user's command.
        guard trial.family == .consensus, !trial.hasCommands, trial.repetition == 1 else { return [] }
        trial.faults = endedCrashes(among: trial.faults)
        guard !trial.faults.isEmpty else { return [] }
        var loaded = QuietRepeat(of: trial, .eachFault)
        loaded.isUnderLoad = true
        loaded.plan.workload = trial.workload
        var reading = loaded
        reading.plan.workload.mix = mostlyReads(in: trial) ?? trial.workload.mix
        let weakPromises = [ConsistencyModel.eventual.name, ConsistencyModel.session.name]
        if trial.nodes > 1, seen.history?.verdicts.contains(where: { weakPromises.contains($0.property) }) == true {
            reading.plan.workload.keys = .uniform
            reading.plan.workload.keyCount = keysOfLaggingReplicas
        }
        // Further losses of power have met the checkpoints.
        guard seen.furtherLosses.isEmpty else { return [reading.aimed(at: .requests)] }
        // A checkpoint may need the user's volume of writes.
        if trial.isSteadyLoad, trial.population == nil {
            loaded.plan.arrival = trial.arrival
            loaded.plan.inFlight = trial.inFlight
        }
        let keys = keysOfCheckpoints
        let affordable = min(keysPerOperation * Int(operations), keys.count.upperBound)
        let count = max(trial.workload.keyCount, affordable, keys.count.lowerBound)
        loaded.plan.workload.keyCount = count
        loaded.plan.workload.keys = .hotspot(fraction: keys.hot / Double(count), share: keys.shareOfHot)
        return [reading.aimed(at: .requests), loaded.aimed(at: .rareWork)]
    }

    /// The same with a load that the system accepts. One kind of write may be unable to create the further keys.
    func fitted(to objection: (PlannedTrial) -> String?, after trial: PlannedTrial) -> QuietRepeat {
        guard plan.family == .consensus, objection(plan) != nil else { return self }
        var fitted = self
        let shares = plan.workload.mix.shares
        let writes = shares.filter { !plan.profile.readingKinds.contains($0.kind) }
        for refused in writes where writes.count > 1 {
            let text = shares.filter { $0 != refused }.map { "\($0.kind)=\($0.weight)" }.joined(separator: ",")
            // The other kinds may all have a weight of 0.
            guard let mix = try? OperationMix(parsing: text) else { continue }
            fitted.plan.workload.mix = mix
            if objection(fitted.plan) == nil { return fitted }
        }
        fitted.plan.workload = trial.workload
        return fitted
    }

    /// Nil if the load has no writes, or its service no reads.
    private static func mostlyReads(in trial: PlannedTrial) -> OperationMix? {
        let writes = trial.workload.mix.shares.filter { !trial.profile.readingKinds.contains($0.kind) }
        let total = writes.reduce(0.0) { $0 + Double($1.weight) }
        guard total > 0, let read = trial.profile.readingKinds.first else { return nil }
        let shares = ["\(read)=\(readsPerWrite * total)"] + writes.map { "\($0.kind)=\($0.weight)" }
        return try? OperationMix(parsing: shares.joined(separator: ","))
    }
}
