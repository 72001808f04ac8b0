import ProtocolKit
import Records
import Verification

/// What one of our algorithms assumes about a trial: its fault model, and timeouts that suit the surroundings.
struct TrialAssumptions {
    /// A trial's timeout is never called too short if it spans this many round trips.
    private static let enoughRoundTrips: UInt64 = 10

    private let model: FaultModel
    private let usesDisk: Bool
    private let shortTimeouts: String?

    init(_ model: FaultModel, _ entry: ClusterEntry, of plan: PlannedTrial) throws {
        (self.model, usesDisk) = (model, entry.usesDisk)
        shortTimeouts = Self.objection(
            to: ChosenTimeout.all(in: try plan.pacedVariant().options, of: entry.descriptor), andThoseOf: plan)
    }

    private static func objection(to own: [ChosenTimeout], andThoseOf plan: PlannedTrial) -> String? {
        var chosen = own
        let settings = [
            (TrialSetting.timeout, plan.timeoutNanoseconds, TrialDefaults.timeoutNanoseconds),
            (.lease, plan.workload.leaseNanoseconds, TrialDefaults.leaseNanoseconds),
        ]
        for (setting, time, usual) in settings where setting.matters(to: plan) {
            chosen.append(ChosenTimeout("--\(setting.flag) \(DurationText.write(time))", chosen: time, usual: usual))
        }
        return ChosenTimeout.objection(to: chosen, at: plan.paceOfSurroundings, enough: enoughRoundTrips)
    }

    /// Planned faults make operations fail under any timeout.
    private static func hasFailedWithoutFaults(_ record: TrialRecord) -> Bool {
        record.plan.faults.isEmpty && (record.arrivals.completed == 0 || record.allOperations.servedShare < 0.99)
    }

    /// Names the clients' timeouts if they are too short for emulated links or disks. A system that isn't ours declares
    /// nothing else.
    static func reviewTimeouts(of record: inout TrialRecord) {
        guard record.plan.paceOfSurroundings != .loopback, hasFailedWithoutFaults(record),
            let objection = objection(to: [], andThoseOf: record.plan)
        else { return }
        record.warnings.insert(objection, at: 0)
    }

    /// Notes where the trial went beyond these assumptions. Such faults are injected anyway, to show what breaks.
    ///
    /// The record must have its verdicts and its faults.
    func review(_ record: inout TrialRecord) {
        let (plan, name) = (record.plan, record.plan.variant)
        let faults = record.faults.filter { $0.happenedAfterNanoseconds != nil }.compactMap {
            try? Fault(parsing: $0.fault)
        }
        let breach =
            model.breach(by: faults, durability: plan.durability, usesDisk: usesDisk) ?? breachBySurroundings(plan)
        var warnings = [breach.map { "the trial is outside the fault model of \(name): \($0)" } ?? losses(faults, plan)]
        let endsInOutage = record.availability.contains { period in
            (period.outages ?? []).contains { $0.end == .window && $0.hasFailures }
        }
        if breach == nil, endsInOutage, let losses = model.excessLosses(in: faults, durability: plan.durability) {
            warnings.append("the trial is outside the fault model of \(name): \(losses)")
        }
        // A study that holds the timeouts fixed means operations to fail.
        if breach != shortTimeouts, Self.hasFailedWithoutFaults(record), plan.variantToRepeat == name {
            warnings.append(shortTimeouts)
        }
        record.warnings.insert(contentsOf: warnings.compactMap(\.self), at: 0)
        if record.verdict.isViolated { record.breach = breach ?? record.breach }
    }

    /// Timeouts follow the usual delays, but not rare slow syncs, and not queues.
    private func breachBySurroundings(_ plan: PlannedTrial) -> String? {
        guard model.delays == .bounded else { return nil }
        let all = plan.surroundings
        let unbounded: [(TrialSetting, isGiven: Bool)] = [
            (.syncLatency, all.disk.latency.slowShare > 0), (.bandwidth, all.linkBytesPerSecond > 0),
            (.diskBandwidth, all.disk.bytesPerSecond > 0), (.capacity, all.capacity != nil),
        ]
        return shortTimeouts
            ?? unbounded.first(where: \.isGiven).map {
                "it assumes that delays are bounded by its timeouts, which --\($0.0.flag) may exceed"
            }
    }

    /// Says that more nodes stay down than the system tolerates.
    private func losses(_ faults: [Fault], _ plan: PlannedTrial) -> String? {
        var down: Set<Int> = []
        for fault in faults {
            switch fault {
            case .kill(let node), .killAt(let node, _): down.insert(Int(node.rawValue))
            case .restart(let node): down.remove(Int(node.rawValue))
            default: break
            }
        }
        guard !model.tolerates(lossOf: down) else { return nil }
        return "\(plan.variant) tolerates \(model.tolerated) of \(plan.nodes) nodes failing, and the faults leave "
            + "\(down.count) down, so it may stop serving"
    }
}
