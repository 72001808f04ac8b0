import ProtocolKit
import Records
import Verification

/// The assumptions of one of our algorithms about a trial: its fault model, and timeouts that suit the surroundings.
struct TrialAssumptions {
    /// A trial's timeout is never called too short if it spans this many round trips.
    private static let enoughRoundTrips: UInt64 = 10

    var model: FaultModel
    private let usesDisk: Bool
    /// Says which timeouts are too short, the clients' among them; nil if none is.
    private let shortTimeouts: String?
    /// The same for the timeouts and leases that the algorithm's safety may rest on.
    private let shortBounds: String?

    init(_ system: ResolvedSystem, of plan: PlannedTrial) throws {
        let algorithm = try system.required(system.own)
        (model, usesDisk) = (algorithm.faultModel(nodes: plan.nodes), type(of: algorithm).usesDisk)
        let own = ChosenTimeout.all(in: system.options, of: system.entry.descriptor)
        shortTimeouts = Self.objection(to: own, and: [.timeout, .lease], of: plan)
        shortBounds = Self.objection(to: own, and: [.lease], of: plan)
    }

    private static func objection(to own: [ChosenTimeout], and settings: [TrialSetting], of plan: PlannedTrial)
        -> String?
    {
        let times = [
            TrialSetting.timeout: (plan.timeoutNanoseconds, plan.usualTimeoutNanoseconds),
            .lease: (plan.workload.leaseNanoseconds, plan.usualLeaseNanoseconds),
        ]
        let chosen = settings.filter { $0.matters(to: plan) }.compactMap { setting in
            times[setting].map { time, paced in
                // A time that follows the pace was chosen with it.
                ChosenTimeout(
                    time == paced
                        ? "\(Pace.option)=\(plan.pace.milliseconds)" : "--\(setting.flag) \(DurationText.write(time))",
                    chosen: time,
                    usual: setting == .lease ? TrialDefaults.leaseNanoseconds : TrialDefaults.timeoutNanoseconds)
            }
        }
        return ChosenTimeout.objection(to: own + chosen, at: plan.paceOfSurroundings, enough: enoughRoundTrips)
    }

    /// Whether the trial went as short timeouts make it go.
    ///
    /// Planned faults make operations fail under any timeout. So with faults, operations must have failed before the
    /// first, or service must not have come back.
    private static func hasSuffered(_ record: TrialRecord) -> Bool {
        if record.arrivals.completed == 0 { return true }
        if record.plan.faults.isEmpty {
            return record.allOperations.servedShare < 0.99 || (record.verdict.isUnknown && !record.verdicts.isEmpty)
        }
        let before = record.availability.filter(\.since.isEmpty).flatMap(\.kinds)
        let (attempted, answered) = (before.map(\.attempted).reduce(0, &+), before.map(\.answered).reduce(0, &+))
        let last = record.sides.first?.last?.outages ?? []
        return Double(answered) < 0.99 * Double(attempted)
            || last.contains {
                $0.end == .window && $0.nanoseconds(from: 0, to: .max) > record.usualOutageNanoseconds
            }
    }

    /// Names the clients' timeouts if they are too short for emulated links or disks. A system that isn't ours declares
    /// nothing else.
    static func shortTimeouts(in record: TrialRecord) -> String? {
        guard record.plan.paceOfSurroundings != .loopback, hasSuffered(record) else { return nil }
        return objection(to: [], and: [.timeout, .lease], of: record.plan)
    }

    /// Notes where the trial went beyond these assumptions. Such faults are injected anyway, to show what breaks.
    ///
    /// The record must have its verdicts and its faults.
    func observe(_ record: TrialRecord) -> ServerObservation {
        let (plan, name) = (record.plan, record.plan.variant)
        let faults = record.happenedFaults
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
        if breach != shortTimeouts, Self.hasSuffered(record), plan.variantToRepeat == name {
            warnings.append(shortTimeouts)
        }
        var seen = ServerObservation()
        seen.notes = warnings.compactMap(\.self)
        seen.breach = breach
        return seen
    }

    /// Timeouts follow the usual delays, but not rare slow syncs, and not queues.
    private func breachBySurroundings(_ plan: PlannedTrial) -> String? {
        guard model.delays == .bounded else { return nil }
        let all = plan.surroundings
        let unbounded: [(TrialSetting, isGiven: Bool)] = [
            (.syncLatency, all.disk.latency.slowShare > 0), (.bandwidth, all.linkBytesPerSecond > 0),
            (.diskBandwidth, all.disk.bytesPerSecond > 0), (.capacity, all.capacity != nil),
        ]
        return shortBounds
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
