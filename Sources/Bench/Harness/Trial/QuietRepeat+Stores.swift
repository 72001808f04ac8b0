import ProtocolKit
import Records
import Workload

// A store may erase a value before it writes the new one, or answer before it writes. A kill by the clock rarely shows that.
extension QuietRepeat {
    /// A key that a crash has damaged must be read before it is written again.
    private static let readsPerWrite = 19.0

    static func ofStore(after seen: Observations) -> [QuietRepeat] {
        let trial = seen.measured.plan
        // Further losses of power follow anyway, and a restart may need the user's command.
        guard trial.family == .consensus, !trial.losesPower, !trial.hasCommands, trial.repetition == 1 else {
            return []
        }
        guard let crash = widestCrash(among: seen.faults) else { return [] }
        var loaded = QuietRepeat(of: trial, .eachFault)
        loaded.isUnderLoad = true
        loaded.plan.faults = cued(crash)
        loaded.plan.workload = trial.workload
        var reading = loaded
        reading.plan.workload.mix = mostlyReads(in: trial) ?? trial.workload.mix
        // A checkpoint may need the user's volume of writes.
        if trial.isSteadyLoad, trial.population == nil {
            loaded.plan.arrival = trial.arrival
            loaded.plan.inFlight = trial.inFlight
        }
        let series = [
            reading.series(leastRounds: 1, aimedAt: .requests), loaded.series(leastRounds: 1, aimedAt: .rareWork),
        ]
        return series.compactMap(\.self)
    }

    /// The most nodes that were killed together, and their restart; nil if none came back.
    private static func widestCrash(among faults: [FaultRecord]) -> [TimedFault]? {
        var widest: [TimedFault] = []
        for start in faults.indices {
            // Other nodes have the other roles in a fresh cluster, which may not tolerate their death.
            let kills = faults[start...].prefix { $0.form?.isPlainKill == true && [nil, "leader"].contains($0.role) }
            guard let first = kills.first else { continue }
            let nodes = kills.filter { $0.afterNanoseconds < first.afterNanoseconds + .milliseconds(500) }
                .compactMap { $0.form?.killedNode }
            let restarts = nodes.compactMap { node in faults[start...].first { $0.form == .restart(node) } }
            guard restarts.count == nodes.count, 2 * nodes.count > widest.count else { continue }
            let downtime = restarts[0].afterNanoseconds - min(restarts[0].afterNanoseconds, first.afterNanoseconds)
            let texts = nodes.map { "0s \(Fault.kill($0))" } + nodes.map { "\(downtime)ns \(Fault.restart($0))" }
            widest = texts.compactMap { try? TimedFault(parsing: $0) }
        }
        return widest.isEmpty ? nil : widest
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
