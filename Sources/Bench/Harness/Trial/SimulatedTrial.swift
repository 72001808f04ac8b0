import InputFiles
import LoadGeneration
import Measurement
import ProtocolKit
import Records
import Simulation
import Verification

/// One trial of one of our algorithms in virtual time. It gives the same record as a trial on sockets, without the
/// figures of processors and memory.
enum SimulatedTrial {
    /// Runs a trial on the calling thread; nil if it was stopped.
    static func run(
        _ system: ResolvedSystem, _ plan: PlannedTrial, _ environment: TrialEnvironment
    ) throws -> Observations? {
        let (entry, own) = (try system.required(system.entry.cluster), try system.required(system.own))
        let roles = ClusterRoles(of: own, nodes: plan.nodes)
        var seat = LoadSeat(plan)
        seat.trace = try TraceFile.trace(of: plan)
        let load = VirtualLoad(seat, kinds: entry.load.allKinds, roles: roles, interruption: environment.interruption)
        var measured = Measurements(plan: plan, programVersion: ProgramVersion.current, started: .now())
        let simulation = try Simulation(entry.simulated, options: options(of: plan, system.options, entry, load))
        guard let result = StoppableWork.result(environment.interruption, of: { simulation.run() }),
            !environment.interruption.isRequested
        else { return nil }
        guard load.counts[.window] != nil else {
            throw DeploymentError("the simulated \(plan.variant) didn't reach its window: \(cause(of: result))")
        }
        load.cutShort()
        fill(&measured, from: load)
        if roles.hasLeader { countElections(of: load, in: &measured) }
        measured.floor = floor
        var seen = observations(of: result, under: load, measured)
        seen.history?.promise = system.judging?.promise.name(shownBy: result.verdicts)
        var servers = try TrialAssumptions(system, of: plan).observe(seen.draft)
        servers.costs = own.costs(nodes: plan.nodes)
        servers.breach = servers.breach ?? result.breach
        seen.servers = servers
        if let warning = roles.warning(about: plan, firstLeader: load.firstLeader) { seen.notes.append(warning) }
        return seen
    }

    private static func options(
        of plan: PlannedTrial, _ variant: VariantOptions, _ entry: ClusterEntry, _ load: VirtualLoad
    ) -> SimulationOptions {
        var options = SimulationOptions(for: entry.simulated, seed: plan.seed)
        (options.variant, options.nodes, options.durability) = (variant, plan.nodes, plan.durability)
        (options.clients, options.usersPerClient, options.workload) = (plan.clients, plan.inFlight, plan.workload)
        options.operationTimeoutNanoseconds = plan.timeoutNanoseconds
        options.judgeBudgetNanoseconds = .seconds(20)
        options.measure(with: load, workloads: (0..<plan.clients).map(plan.load(ofClient:)))
        return options
    }

    private static func cause(of result: SimulationResult) -> String {
        if result.violation == nil, case .notChecked = result.liveness, result.steps < MeasuredMachine.stepLimit {
            return "no leader was elected"
        }
        return "\(result.outcome)"
    }

    /// The simulated machine's typical round trip and sync.
    private static var floor: MachineFloor {
        func cost(_ range: ClosedRange<UInt64>, times: Double = 1) -> MachineFloor.Cost {
            let (least, most) = (Double(range.lowerBound) * times, Double(range.upperBound) * times)
            return MachineFloor.Cost(medianNanoseconds: (least + most) / 2, p99Nanoseconds: most, samples: 0)
        }
        let (sync, free) = (cost(MeasuredMachine.syncNanoseconds), cost(0...0))
        return MachineFloor(
            loopbackRoundTrip: cost(MeasuredMachine.messageNanoseconds, times: 2), sync: sync, syncAmongThree: sync,
            clockRead: free, timerLateness: free, threadHandOver: free)
    }

    private static func fill(_ measured: inout Measurements, from load: VirtualLoad) {
        load.machine.recorder.figures().fill(&measured)
        guard let first = load.counts[.window], let last = load.counts[.drain] else { return }
        measured.counters = TrafficCounters(
            messages: last.coverage.messagesSent - first.coverage.messagesSent,
            logBytes: last.logBytes - first.logBytes,
            syncs: measured.plan.durability == .synced ? last.coverage.syncs - first.coverage.syncs : 0)
        var events = last.coverage.ownEvents.merging(first.coverage.ownEvents) { $0 - $1 }
        for event in ProtocolEvent.allCases { events["\(event)"] = last.coverage[event] - first.coverage[event] }
        measured.events = NamedCount.sorted(events.filter { $0.value > 0 })
    }

    private static func countElections(of load: VirtualLoad, in measured: inout Measurements) {
        guard let first = load.countsWithLeader?.coverage, let last = load.counts[.rest]?.coverage else { return }
        measured.extras["elections"] = Double(last[.leaderElected] - first[.leaderElected])
        measured.extras["leader_step_downs"] = Double(last[.leaderSteppedDown] - first[.leaderSteppedDown])
    }

    /// Takes the verdicts on the history, and adds that on the invariants if one was broken.
    private static func observations(of result: SimulationResult, under load: VirtualLoad, _ measured: Measurements)
        -> Observations
    {
        var seen = Observations(measured)
        seen.windowStart = load.machine.recorder.windowStart
        seen.snapshots = load.snapshots
        seen.faults = load.faults?.records ?? []
        seen.notes = load.unmetSettings
        seen.history = HistoryObservation(result.verdicts)
        seen.history?.consistency = result.consistency
        for figure in result.figures { seen.measured.extras[figure.name] = figure.value }
        let halts = result.halts.map { IncidentRecord(node: Int($0.node.rawValue), end: "it halted: \($0.reason)") }
        if !halts.isEmpty { seen.measured.incidents = halts }
        if let broken = result.violation {
            seen.history?.verdicts.append(
                JudgedProperty(
                    property: broken.name, verdict: .violated(Counterexample(summary: broken.message)),
                    basis: "the nodes' states after step \(broken.step)"))
        }
        seen.load = LoadObservation(isForeign: false)
        var ledger = load.machine.recorder.availability
        seen.measured.availability = ledger?.records(windowEnd: load.machine.recorder.windowEnd) ?? []
        let kinds = ledger?.silencesByKind ?? []
        seen.load?.service = kinds.compactMap { $0.service(windowNanoseconds: measured.windowNanoseconds) }
        // The simulator reads the final state itself, and its verdicts cover that.
        seen.load?.finalReads = .answered
        if load.machine.phase != .rest {
            let limit = "the simulation reached its limit of \(MeasuredMachine.stepLimit) steps"
            seen.load?.earlyEnd = result.violation == nil ? limit : "an invariant was broken"
        } else if result.violation == nil, case .notChecked(let reason) = result.liveness {
            seen.notes.append(TrialRecord.warning(ofBrokenAssumption: reason))
        }
        return seen
    }
}
