import Glibc
import InputFiles
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Synchronization

/// One block of a trial on sockets: deploys the system, generates load, and collects what its parts observe.
///
/// The load runs in turns; a standalone trial has a single turn. Between turns the members run without load, so that
/// several trials can share the machine.
final class ClusterTrial {
    let plan: PlannedTrial
    let environment: TrialEnvironment
    /// Whether the servers aren't nodes that the trial starts of one of our algorithms.
    let isForeign: Bool
    /// Whether the usage is read between turns. A reading delays all operations in flight, which are over 1 % of
    /// those of a short turn.
    var readsAtRest = false
    var seen: Observations
    let folder: String
    let deployment: any Deployment
    /// Chooses the nodes for the faults' roles.
    let resolver: FaultResolver
    let load: TrialLoad
    private let watch: TrialWatch
    private let keeper: EvidenceKeeper?
    private let handle: LoadHandle
    private let data: TrialData
    private var leaders: (watch: LeaderWatch, changes: [DisruptionRecord.LeaderChange])?
    /// The length of the window before the current stretch, in nanoseconds.
    private var measuredNanoseconds: UInt64
    /// The figures of the trial's earlier blocks, and once it has finished, of this one too.
    private(set) var figures: LoadFigures?
    /// The generators' state after the last turn.
    private(set) var status = LoadStatus.empty
    /// When the last window ended.
    private var windowEnd: UInt64 = 0
    /// When each fault struck, from the window's start.
    var strikes: [UInt64] = []
    /// Nil unless the user's commands must show their effect.
    var presences: PresenceWatch?
    /// Nil unless this is a ``QuietRepeat``.
    var quietUsers: QuietUsers?
    /// What a pass leaves out, with a comma and the reason.
    var untested: String?
    /// The same for the kills of a ``CrashSeries``.
    var untestedSteps: String?
    /// See ``FaultSchedule/timeOfGuessedReadiness``.
    var timeOfGuessedReadiness: UInt64?
    private var untestedLeader: String?
    /// Why the further adapters of a lock's holders haven't started; nil if they have.
    var failureOfHolders: String?
    private var isStopped = false
    private let promise: any ServicePromise

    /// Deploys the system and starts the prologue.
    init(
        _ system: ResolvedSystem, _ planned: PlannedTrial, _ environment: TrialEnvironment,
        after earlier: LoadFigures? = nil
    ) throws {
        guard !planned.runsInSimulator else {
            throw ScenarioError(
                "only run, limit, tune and checkpoints take the simulator", at: .commandLine("--runtime"))
        }
        var plan = planned
        isForeign = plan.subject.sharesServers || system.outside != nil
        // The record keeps the original plan, because each run draws a new prefix.
        if isForeign { plan.workload.keyPrefix = RunPrefix.drawn(behind: planned.workload.keyPrefix) }
        self.plan = plan
        self.environment = environment
        folder = "\(environment.dataFolder)/trial-\(plan.number)-\(getpid())"
        let trace = try TraceFile.trace(of: plan)
        figures = earlier
        measuredNanoseconds = earlier?.windowNanoseconds ?? 0
        promise = try system.required(system.judging).promise
        let roles = (plan.faults.isEmpty ? nil : system.roles(nodes: plan.nodes)) ?? .init(fixed: [], hasLeader: false)
        seen = Observations(environment.measurements(of: planned))
        seen.load = LoadObservation(isForeign: isForeign)
        let request = environment.request(for: plan, in: folder)
        var started: (any Deployment)?
        do {
            deployment = try system.deploy(request, in: environment)
            started = deployment
            if environment.server != nil { plan.connect = deployment.addresses.map(\.description) }
            if let present = deployment.abilities.presentAddresses {
                (plan.connect, plan.nodes) = (present, present.count)
            }
            load = try TrialLoad(
                system, plan, on: deployment, environment, trace: trace, earlier: earlier?.continuation ?? .init())
        } catch {
            _ = started?.removeData()
            started?.stop(withinNanoseconds: .seconds(1))
            FileTree.remove(folder)
            throw error
        }
        if let warning = roles.warning(about: plan, firstLeader: deployment.firstLeader) {
            seen.notes.append(warning)
            // A file's nodes may well elect one.
            if plan.isFromFile { untestedLeader = "a fault of the leader, because the file has no 'leader' key" }
        }
        watch = TrialWatch(deployment)
        keeper = environment.evidence.map { [deployment] in EvidenceKeeper(of: deployment, in: planned, on: $0) }
        resolver = FaultResolver(roles, firstLeader: deployment.firstLeader)
        // Avoid a weak reference, which makes retaining and releasing the object several times slower.
        handle = LoadHandle(load)
        environment.interruption.onRequest { [handle] in handle.interrupt() }
        data = TrialData(of: planned, system, request, on: deployment, under: load) { [handle] in handle.interrupt() }
        leaders = deployment.abilities.findLeaders.map { (LeaderWatch($0), []) }
        environment.live?.begin { [load] in load.progress()?.progress(after: earlier) }
        // The prologue runs asynchronously. `take` blocks until it has ended.
    }

    deinit { stop() }

    /// Runs a whole trial on the calling thread; nil if it was stopped before anything was measured.
    static func run(
        _ system: ResolvedSystem, _ plan: PlannedTrial, _ environment: TrialEnvironment
    ) throws -> Observations? {
        let trial: ClusterTrial
        do {
            try DrillCheck(of: plan, environment)?.admitDrill()
            trial = try ClusterTrial(system, plan, environment)
        } catch {
            // A requested stop isn't a failure.
            guard environment.interruption.isRequested else { throw error }
            return nil
        }
        defer { trial.stop() }
        guard try trial.take(LoadTurn(whole: plan)) else { return nil }
        let seen = trial.finish()
        trial.stop()
        return repeatQuietly(system, after: seen, environment)
    }

    /// Ends the watches, and removes the load's data. Returns a warning if some is left.
    private func removeWrites() -> String? {
        leaders?.watch.stop()
        presences?.stop()
        return data.remove()
    }

    /// The time budget for judging, after which the verdict is unknown. Judging shares one operation timeout with the
    /// drain and the epilogue, and gets more only after a long window.
    private func judgingNanoseconds() -> UInt64 {
        let most = UInt64.seconds(20)
        // Such a trial has no fixed length, and one undecided round spoils a whole search.
        if plan.followsEvents || !seen.furtherLosses.isEmpty { return most }
        let end = windowEnd + plan.timeoutNanoseconds
        let left = end - min(end, MonotonicClock.now())
        return min(max(left, seen.measured.windowNanoseconds / 4 + .seconds(1)), most)
    }

    private func judge() {
        let judgement = load.judge(budget: judgingNanoseconds)
        for figure in judgement.figures { seen.measured.extras[figure.name] = figure.value }
        seen.history = HistoryObservation(judgement.verdicts)
        seen.history?.consistency = judgement.consistency
        seen.history?.promise = judgement.operations == nil ? promise.name : promise.name(shownBy: judgement.verdicts)
        if let warning = load.clockWarning { seen.notes.append(warning) }
        guard let histories = environment.histories else { return }
        if let reason = seen.isInterrupted ? "the trial was interrupted" : histories.write(load.exporter, of: plan) {
            seen.notes.append("the history wasn't written: \(reason)")
        }
    }
}

// One thread at a time uses it.
extension ClusterTrial: @unchecked Sendable {}

extension ClusterTrial {
    /// Stops the members and removes its files; nothing else may be called afterwards.
    func stop() {
        guard !isStopped else { return }
        isStopped = true
        if let left = removeWrites() { environment.note(left) }
        handle.clear()
        environment.live?.end()
        load.close()
        deployment.stop(
            withinNanoseconds: environment.interruption.isRequested ? Interruption.graceNanoseconds : .seconds(1))
        FileTree.remove(folder)
    }

    /// Generates load without a pause on the calling thread.
    func takeStretch(_ turn: LoadTurn) throws -> Bool {
        guard load.waitForRest() else {
            try check(after: load.status())
            return false
        }
        // A bank's judge must have the opening balances before any transfer.
        if load.turns == 0 {
            load.sendHistory()
            if readsAtRest, !isForeign { watch.measureOwnCosts() }
            surround(true)
            if plan.hasHoldersAtCommands, load.status().abandonedLocks != nil { setHolders(.sparesStarted) }
        }
        let before = readsAtRest && turn.windowNanoseconds > 0 && turn.longHoldsNanoseconds == 0 ? status : nil
        if before != nil {
            watch.begin()
            load.tell(.mark(isStart: true))
        }
        let windowStart = load.begin(turn)
        if before == nil, turn.windowNanoseconds > 0 {
            load.tell(.mark(isStart: true))
            watch.begin()
        }
        if !plan.faults.isEmpty { injectFaults(from: windowStart()) }
        _ = load.waitForWindowEnd()
        windowEnd = MonotonicClock.now()
        if before == nil {
            load.tell(.mark(isStart: false))
            watch.end()
        }
        load.endTurn()
        if before != nil { load.tell(.mark(isStart: false)) }
        status = load.status()
        if let before {
            watch.end(
                from: before, to: status,
                windowNanoseconds: status.windowNanoseconds - min(measuredNanoseconds, status.windowNanoseconds))
        }
        noteLeaders()
        try check(after: status)
        return status.windowNanoseconds > 0
    }

    private func noteLeaders() {
        let stretch = min(measuredNanoseconds, status.windowNanoseconds)...status.windowNanoseconds
        if let changes = leaders?.watch.takeChanges(since: status.windowStart, in: stretch) {
            leaders?.changes += changes
        }
        measuredNanoseconds = status.windowNanoseconds
    }

    /// Throws if the trial can't go on. After a stop request, what was measured is kept.
    private func check(after status: LoadStatus) throws {
        if let danger = data.watch?.danger { throw DeploymentError(danger) }
        if let failure = status.failure, let fullDisk { throw DeploymentError("\(fullDisk); \(failure)") }
        try deployment.check(after: status.failure)
        guard let reason = status.obstacle ?? load.failure, !environment.interruption.isRequested else { return }
        throw DeploymentError((fullDisk.map { "\($0); " } ?? "") + reason)
    }

    /// Says that the disk of the members on this host is full; nil if it isn't.
    private var fullDisk: String? {
        plan.subject.sharesServers || plan.ranks != nil ? nil : FullDisk.words(about: environment.dataFolder)
    }

    /// Switches the trial's surroundings on or off. The prologue and the epilogue run without them.
    private func surround(_ isOn: Bool) {
        guard let surround = deployment.abilities.surround else { return }
        for step in isOn ? plan.surroundings.ramp : [] where !environment.interruption.isRequested {
            surround(step)
            usleep(UInt32(Surroundings.rampStepNanoseconds / 1_000))
        }
        surround(isOn ? plan.surroundings : nil)
        if !isForeign, plan.surroundings.hasSlowLinks { load.tell(.surround(isOn)) }
    }

    /// Reads the final state and judges; nothing more can be measured.
    func finish() -> Observations {
        // A launcher that ends the job leaves little time, so the figures are fetched first.
        let reports = load.ask(.figures, parts: load.parts.count).map { $0?.report.map(watch.inWindows) }
        surround(false)
        data.watch?.endLooking()
        if let danger = data.watch?.danger { seen.notes.append(danger) }
        // The faults end with a node's death, and may leave others down.
        let mayRecover = !(plan.followsEvents && deployment.hasLostNode)
        if mayRecover { redirectClients() }
        let generators = reports.prefix(load.loadParts).compactMap(\.self)
        fill(from: generators)
        let status = readFinalState(waiting: mayRecover)
        noteAbsences()
        if let left = removeWrites() { seen.notes.append(left) }
        watch.fill(&seen.measured, generators: generators.map(\.use))
        if plan.ranks != nil { seen.measured.addRanks(reports, of: load, watch) }
        if load.turns == 1, !readsAtRest, environment.kept == nil || plan.search != nil, plan.ranks == nil {
            seen.snapshots = deployment.abilities.snapshots?(seen.windowStart) ?? []
        }
        seen.isInterrupted = environment.interruption.isRequested
        if !seen.isInterrupted { seen.notes += status.unmetSettings(of: load.plan) }
        judge()
        if let untested = status.warningOfUntested ?? untested { seen.note(untested: untested) }
        if let untestedLeader { seen.note(untested: untestedLeader) }
        observeServers(reports)
        seen.hasNodeData = deployment.abilities.memberFiles.contains { !AtomicFile.names(in: $0.data).isEmpty }
        if !plan.isQuietRepeat { seen.evidence = keepEvidence(of: seen) }
        return seen
    }

    /// Nil if there is no defect.
    func keepEvidence(of seen: Observations) -> EvidenceRecord? { keeper?.evidence(of: seen, under: load) }

    private func readFinalState(waiting: Bool) -> LoadStatus {
        seen.load?.pinsClients = deployment.abilities.pinsClients
        let served = load.goOn(untilServed: waiting ? seen.neededAnswers : [:], environment.interruption)
        seen.load?.servedInOvertime = served
        // The wait for a late command lies between the two.
        let end = plan.hasCommands ? min(windowEnd, seen.windowStart + seen.measured.windowNanoseconds) : windowEnd
        seen.load?.overtimeNanoseconds = MonotonicClock.now() - end
        if waiting { repeatLosses() }
        if waiting { testLeases() }
        load.finish(insisting: waiting && seen.needsFinalReads, environment.interruption)
        let status = load.status()
        if let warning = status.warningOfLateTries {
            seen.notes.append(warning)
            environment.interruption.warn(warning)
        }
        seen.measured.serverErrors = status.serverErrors.isEmpty ? nil : status.serverErrors
        seen.load?.finalReads = status.lacksFinalState ? .unanswered : status.hasFinalReads ? .answered : .absent
        seen.load?.endOfRepeatedReads = status.endOfRepeatedReads
        seen.load?.hasLoneWriter = status.hasLoneWriter
        seen.load?.lacksRewrites = status.lacksRewrites
        seen.load?.heldAcross = status.heldAcross
        seen.load?.hasLapsedStakes = status.hasLapsedStakes
        seen.load?.divergence = status.divergence
        seen.load?.unreadNodes = status.unreadNodes
        seen.load?.malformedAnswers = status.malformedAnswers
        return status
    }

    private func observeServers(_ reports: [LoadReport?]) {
        seen.observe(deployment)
        guard var servers = seen.servers else { return }
        servers.adapterNanoseconds = watch.inWindows(servers.adapterNanoseconds)
        servers.lacksHeartbeat = data.watch?.lacksHeartbeat == true
        if plan.ranks != nil { servers.addRanks(reports, of: plan, in: environment.job) }
        if isForeign, let note = TrialAssumptions.shortTimeouts(in: seen.draft) { servers.notes.insert(note, at: 0) }
        servers.version = (servers.version ?? seen.measured.subjectVersion).map(KnownSecrets.masked)
        servers.settings = servers.settings?.map(KnownSecrets.masked)
        let hasTrouble = seen.measured.serverErrors != nil || seen.measured.incidents != nil
        if hasTrouble, let fullDisk, !servers.notes.contains(where: { $0.contains(FullDisk.opening) }) {
            servers.notes.append(fullDisk)
        }
        seen.servers = servers
    }

    private func fill(from reports: [LoadReport]) {
        figures = (reports.compactMap(\.figures) + [figures].compactMap(\.self)).joined { $0.add($1) }
        figures?.fill(&seen.measured)
        seen.windowStart = status.windowStart
        let window = seen.measured.windowNanoseconds
        let availability = reports.compactMap(\.availability).joined { $0.add($1) }
        seen.measured.availability = availability?.joined(within: [0] + strikes + [window]) ?? []
        seen.load?.service = availability?.kinds.compactMap { $0.service(windowNanoseconds: window) } ?? []
        let silences = reports.compactMap(\.silences).joined { $0.add($1) }
        seen.measured.disruptions = DisruptionRecord(
            outages: silences?.outages(windowNanoseconds: window) ?? [],
            partialOutages: reports.flatMap(\.partialOutages), leaders: leaders?.changes ?? [],
            inDoubt: figures?.inDoubt(besides: plan.profile.readingKinds) ?? 0)
    }
}

/// Holds a load only while its trial runs, since a stop request may arrive later.
private final class LoadHandle: Sendable {
    private let load: Mutex<TrialLoad?>

    init(_ load: TrialLoad) { self.load = Mutex(load) }

    func interrupt() { load.withLock { $0 }?.tell(.interrupt) }

    func clear() { load.withLock { $0 = nil } }
}
