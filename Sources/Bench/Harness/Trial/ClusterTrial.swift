import Glibc
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Synchronization

/// One trial of a system that is reached over sockets: deploys it, generates load, monitors, judges the history and
/// cleans up.
///
/// The load runs in turns; a standalone trial has a single turn. Between turns the members run without load, so that
/// several trials can share the machine.
final class ClusterTrial {
    let plan: PlannedTrial
    let environment: TrialEnvironment
    /// Whether the servers aren't nodes that the trial starts of one of our algorithms.
    let isForeign: Bool
    private var record: TrialRecord
    private let folder: String
    private let deployment: any Deployment
    /// Chooses the nodes for the faults' roles.
    private let resolver: FaultResolver
    let load: TrialLoad
    private let watch: TrialWatch
    private let handle: LoadHandle
    /// The watch over servers that others use too, and the command that cleans them; nil for other servers.
    private var shared: (watch: HarmWatch, cleaningCommand: String)?
    /// Removes the trial's data as `coordbench clean` would, and returns the servers that are clean.
    private let sweep: () -> [String]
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
    private var strikes: [UInt64] = []
    /// Whether a command of the user's still ran when the window ended.
    private var isDrillLate = false
    /// Whether the faults have left a node down.
    private var isShortOfNodes = false
    private var isStopped = false
    private var hasRemovedWrites = false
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
        record = environment.record(of: planned)
        record.promise = promise.name
        let request = DeploymentRequest(plan: plan, folder: folder, environment: environment)
        sweep = { system.sweepable?.removeData(of: request, prefix: request.plan.workload.keyPrefix ?? "") ?? [] }
        var started: (any Deployment)?
        do {
            deployment = try system.deploy(request)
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
            record.warnings.append(warning)
        }
        watch = TrialWatch(deployment)
        resolver = FaultResolver(roles, firstLeader: deployment.firstLeader)
        // Avoid a weak reference, which makes retaining and releasing the object several times slower.
        handle = LoadHandle(load)
        environment.interruption.onRequest { [handle] in handle.interrupt() }
        if plan.subject.sharesServers, let servers = deployment.abilities.shared {
            let command = system.cleaningCommand(after: planned)
            shared = (HarmWatch(servers) { [handle] in handle.interrupt() }, command)
            environment.interruption.setLastWords(
                "the load's data is left on \(plan.connect[0]); this removes it: \(command)", about: prefix)
        }
        leaders = deployment.abilities.findLeaders.map { (LeaderWatch($0), []) }
        environment.live?.begin { [load] in load.progress()?.progress(after: earlier) }
        // The prologue runs asynchronously. `take` blocks until it has ended.
    }

    deinit { stop() }

    private var prefix: String { plan.workload.keyPrefix ?? "" }

    /// Runs a whole trial on the calling thread; nil if it was stopped before anything was measured.
    static func run(
        _ system: ResolvedSystem, _ plan: PlannedTrial, _ environment: TrialEnvironment
    ) throws -> TrialRecord? {
        let trial: ClusterTrial
        do {
            trial = try ClusterTrial(system, plan, environment)
        } catch {
            // A requested stop isn't a failure.
            guard environment.interruption.isRequested else { throw error }
            return nil
        }
        defer { trial.stop() }
        guard try trial.take(LoadTurn(whole: plan)) else { return nil }
        return trial.finish()
    }

    /// Removes the load's data from servers that others use too, once.
    ///
    /// - Returns: a warning about the data that is left; nil if nothing is left.
    private func removeWrites() -> String? {
        guard !hasRemovedWrites else { return nil }
        hasRemovedWrites = true
        shared?.watch.stop()
        leaders?.watch.stop()
        defer { environment.interruption.setLastWords(nil, about: prefix) }
        guard deployment.removesData else {
            guard let left = deleteKeys() ?? finishRemoval() else { return nil }
            guard deployment.abilities.shared?.mayFailOverUnfollowed == true, let shared else { return left }
            let clean = sweep()
            guard !clean.isEmpty else { return left }
            guard clean != record.plan.connect else { return nil }
            return "the load's keys are gone from \(clean.listed()), but may be left on another server; once all are "
                + "up, this removes them: \(shared.cleaningCommand)"
        }
        load.ask(.stopClients)
        return deployment.removeData().map { $0 + (shared.map { "; this removes it: \($0.cleaningCommand)" } ?? "") }
    }

    private func finishRemoval() -> String? {
        guard let shared, let servers = deployment.abilities.shared else { return nil }
        do {
            try servers.finishRemoval()
            return shared.watch.whyHeartbeatIsLeft.map {
                "this run's heartbeat key may be left (\($0)); this removes it: \(shared.cleaningCommand)"
            }
        } catch {
            return "the load's data may be left (\(error)); this removes it: \(shared.cleaningCommand)"
        }
    }

    /// Lets the load's clients delete key by key.
    private func deleteKeys() -> String? {
        guard plan.subject.sharesServers, (try? deployment.check(after: nil)) != nil else { return nil }
        // A rank may be lost with its list.
        let ownOnly = plan.ranks == nil && load.status().knowsWrites
        let others = plan.generators > 1 ? load.ask(.removeWrites(first: false, ownOnly: ownOnly)) : []
        let left = load.ask(.removeWrites(first: true, ownOnly: ownOnly), parts: 1)[0].map { first in
            let lists = [first.leftOver] + (ownOnly ? others.map { $0?.leftOver } : [])
            return lists.compactMap(\.self).first { !$0.isEmpty } ?? []
        }
        let (keys, cleaning) = ("the keys that begin with '\(prefix)'", shared.map { "; run \($0.cleaningCommand)" })
        guard let left else { return "\(keys) were left on \(plan.connect[0])\(cleaning ?? "")" }
        let status = load.status()
        guard !left.isEmpty, status.mayHaveWritten else { return nil }
        let advice = deployment.advice(onRemoving: left, after: status.serverErrors.map(\.text))
        guard advice != nil || cleaning != nil else { return nil }
        return "\(keys) could not all be removed from \(plan.connect[0])\(cleaning ?? "")"
            + (advice.map { (cleaning == nil ? "; " : "; or else ") + $0 } ?? "")
    }

    /// The time budget for judging, after which the verdict is unknown. Judging shares one operation timeout with the
    /// drain and the epilogue, and gets more only after a long window.
    private func judgingNanoseconds() -> UInt64 {
        let end = windowEnd + plan.timeoutNanoseconds
        let left = end - min(end, MonotonicClock.now())
        return min(max(left, record.windowNanoseconds / 4 + .seconds(1)), .seconds(20))
    }

    private func judge() {
        let judgement = load.judge(budget: judgingNanoseconds)
        for figure in judgement.figures { record.setExtra(figure.name, figure.value) }
        (record.verdicts, record.consistency) = (judgement.verdicts, judgement.consistency)
        if judgement.operations != nil { record.promise = promise.name(shownBy: judgement.verdicts) }
        if let warning = load.clockWarning { record.warnings.append(warning) }
        guard let histories = environment.histories else { return }
        if let reason = record.isInterrupted ? "the trial was interrupted" : histories.write(load.exporter, of: plan) {
            record.warnings.append("the history wasn't written: \(reason)")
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
            surround(true)
        }
        let windowStart = load.begin(turn)
        if turn.windowNanoseconds > 0 {
            load.tell(.mark(isStart: true))
            watch.begin()
        }
        if !plan.faults.isEmpty { injectFaults(from: windowStart()) }
        _ = load.waitForWindowEnd()
        windowEnd = MonotonicClock.now()
        load.tell(.mark(isStart: false))
        watch.end()
        load.endTurn()
        status = load.status()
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
        if let danger = shared?.watch.danger { throw DeploymentError(danger) }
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

    private func injectFaults(from start: UInt64) {
        let target = DeployedTarget(
            deployment: deployment, waitForEnd: load.waitForWindowEnd, pauseHolder: load.pauseHolder,
            drill: Drill(in: folder, on: deployment, environment.interruption)
        ) { [self] text, fault in
            environment.live?.strike(text)
            strikes.append(MonotonicClock.now() &- start)
            load.tell(fault == nil ? .beginPeriod(text) : .strike(text))
        }
        let schedule = target.run(
            FaultSchedule(plan, nodes: deployment.addresses.count, resolver: resolver, start: start, polling: .sockets))
        (record.faults, isShortOfNodes) = (schedule.records, schedule.hasDeadNodes)
        isDrillLate = target.drill.hasOutlastedWindow
        load.tell(.reconnect)
        if let warning = Drill.warning(about: record.faults) { environment.note(warning) }
    }

    /// Reads the final state and judges; nothing more can be measured.
    func finish() -> TrialRecord {
        // A launcher that ends the job leaves little time, so the figures are fetched first.
        let reports = load.ask(.figures, parts: load.parts.count).map { $0?.report }
        surround(false)
        shared?.watch.endLooking()
        if let danger = shared?.watch.danger { record.warnings.append(danger) }
        deployment.abilities.redirectClients?()
        let generators = reports.prefix(load.loadParts).compactMap(\.self)
        fill(from: generators)
        let evidence = FinalEvidence(record, isForeign: isForeign, isShortOfNodes: isShortOfNodes)
        load.finish(insisting: evidence.needsReads)
        let status = load.status()
        record.serverErrors = status.serverErrors.isEmpty ? nil : status.serverErrors
        if let left = removeWrites() { record.warnings.append(left) }
        watch.fill(&record, generators: generators.map(\.use))
        if load.turns == 1, environment.kept == nil || plan.search != nil, plan.ranks == nil,
            let snapshots = deployment.abilities.snapshots?(self.status.windowStart)
        {
            record.note(snapshots: snapshots, windowStart: self.status.windowStart)
        }
        record.isInterrupted = environment.interruption.isRequested
        if !record.isInterrupted { record.warnings += status.unmetSettings(of: load.plan) }
        judge()
        if let doubt = evidence.doubt(about: record, status) { record.withdrawProof(doubt) }
        // A deployment needs the place of a violation, and may add one.
        record.placeViolations(windowStart: self.status.windowStart)
        deployment.review(&record)
        record.placeViolations(windowStart: self.status.windowStart)
        shared?.watch.review(&record)
        Drill.review(&record, isLate: isDrillLate)
        if isForeign { TrialAssumptions.reviewTimeouts(of: &record) }
        record.subjectVersion = record.subjectVersion.map(KnownSecrets.masked)
        record.serverSettings = record.serverSettings?.map(KnownSecrets.masked)
        if record.serverErrors != nil || record.incidents != nil, let fullDisk,
            !record.warnings.contains(where: { $0.contains(FullDisk.opening) })
        {
            record.warnings.append(fullDisk)
        }
        if plan.ranks != nil { record.addRanks(reports, of: load, watch) }
        TrialValidity.judge(&record)
        return record
    }

    private func fill(from reports: [LoadReport]) {
        figures = (reports.compactMap(\.figures) + [figures].compactMap(\.self)).joined { $0.add($1) }
        figures?.fill(&record)
        let availability = reports.compactMap(\.availability).joined { $0.add($1) }
        record.availability = availability?.joined(within: [0] + strikes + [record.windowNanoseconds]) ?? []
        let silences = reports.compactMap(\.silences).joined { $0.add($1) }
        record.disruptions = DisruptionRecord(
            outages: silences?.outages(windowNanoseconds: record.windowNanoseconds) ?? [],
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
