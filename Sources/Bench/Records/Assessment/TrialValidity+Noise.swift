import Measurement

// Whether others took the machine.
extension TrialValidity {
    /// Share of the processors' time that the hypervisor may take.
    static let stealBound = 0.05
    /// The fraction of CPU time used by other programs above which the host may be noisy.
    static let othersBound = 0.2
    /// The fraction of time under CPU pressure that must also be exceeded for the host to be noisy.
    static let pressureBound = 0.1
    /// The share of the window for which a quota may hold the trial back.
    private static let throttleBound = 0.05
    /// The kernel counts in ticks of 10 ms, so a smaller amount may be an error of rounding.
    private static let leastNanoseconds = 30e6

    /// Describes interference from other programs, or returns nil if the machine was quiet.
    ///
    /// CPU pressure alone isn't enough, because the load may saturate the processors by itself. Other programs must
    /// also have used CPU time.
    static func hostNoise(_ record: TrialRecord) -> String? { first(of: record, noise(ofMachine:)) }

    /// The finding about the first of a trial's machines that has one.
    private static func first(of record: TrialRecord, _ finding: (TrialRecord) -> String?) -> String? {
        for (name, own) in record.machines {
            if let found = finding(own) { return (name.map { "on \($0), " } ?? "") + found }
        }
        return nil
    }

    private static func noise(ofMachine record: TrialRecord) -> String? {
        guard let activity = record.hostActivity, activity.totalNanoseconds > 0 else { return nil }
        func percent(_ share: Double) -> Int { Int((share * 100).rounded()) }
        if let throttled = activity.throttledNanoseconds,
            Double(throttled) > throttleBound * Double(record.windowNanoseconds)
        {
            return "a CPU quota held the processes back for \(throttled / 1_000_000) ms; raise it, or lower the load"
        }
        let leastShare = leastNanoseconds / Double(activity.totalNanoseconds)
        if activity.stealShare > max(stealBound, leastShare) {
            return "the hypervisor took \(percent(activity.stealShare)) % of the processors' time"
        }
        guard let others = othersShare(record), others > max(othersBound, leastShare),
            let pressure = activity.processorPressureNanoseconds, record.windowNanoseconds > 0
        else { return nil }
        let waiting = min(1, Double(pressure) / Double(record.windowNanoseconds))
        guard waiting > pressureBound else { return nil }
        return "other programs used \(percent(others)) % of the processors' time, and tasks waited for one during "
            + "\(percent(waiting)) % of the window"
    }

    /// Says why the host may have been noisy, for servers whose processor time isn't known; nil if it was quiet even if
    /// they used none.
    static func uncheckedNoise(_ record: TrialRecord) -> String? { first(of: record, uncheckedNoise(ofMachine:)) }

    private static func uncheckedNoise(ofMachine record: TrialRecord) -> String? {
        guard record.plan.subject.hasConnections, record.server.processorNanoseconds == nil,
            noise(ofMachine: record) == nil
        else {
            return nil
        }
        var idleServers = record
        idleServers.server.processorNanoseconds = 0
        guard noise(ofMachine: idleServers) != nil, let share = othersShare(idleServers) else { return nil }
        return "tasks waited for a processor, and the servers and other programs together used "
            + "\(Int((share * 100).rounded())) % of the processors' time; the servers' own part isn't known"
    }

    /// The share of the processors' time that neither generator nor server used; nil if their usage is unknown.
    static func othersShare(_ record: TrialRecord) -> Double? {
        guard let activity = record.hostActivity, activity.totalNanoseconds > 0 else { return nil }
        let total = Double(activity.totalNanoseconds)
        let busy = total - Double(activity.idleNanoseconds) - Double(activity.stealNanoseconds)
        if let own = activity.ownNanoseconds { return max(0, busy - Double(own)) / total }
        guard let server = record.server.processorNanoseconds, let generator = record.generatorCost.processorNanoseconds
        else { return nil }
        let rest = max(0, busy - Double(server) - Double(generator))
        // The kernel's threads carry out the servers' writes. They may take as long as the servers, and never in user mode.
        guard record.counters.syncs ?? record.counters.diskBytes ?? 0 > 0, let user = activity.userNanoseconds,
            let ofServers = record.server.userNanoseconds, let ofGenerator = record.generatorCost.userNanoseconds
        else { return rest / total }
        let inUserMode = Double(user) - Double(ofServers) - Double(ofGenerator)
        return min(rest, max(0, inUserMode, rest - Double(server))) / total
    }
}
