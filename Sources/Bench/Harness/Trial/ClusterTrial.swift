import Dispatch
import Glibc
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Statistics
import Synchronization

/// One trial of a system that is reached over sockets: deploys it, generates load, monitors, judges the history and
/// cleans up.
///
/// The load runs in turns; a standalone trial has a single turn. Between turns the members run without load, so that
/// several trials can share the machine.
final class ClusterTrial {
    let plan: PlannedTrial
    let environment: TrialEnvironment
    private var record: TrialRecord
    private let folder: String
    private let deployment: any Deployment
    /// Chooses the nodes for the faults' roles.
    private let resolver: FaultResolver
    let session: LoadSession
    private let watch: TrialWatch
    private let phases = PhaseSignal()
    private let handle: SessionHandle
    private var turns = 0
    private var isStopped = false
    private var hasRemovedWrites = false
    private let promise: any ServicePromise

    /// Deploys the system and starts the prologue.
    init(_ entry: LoadEntry, _ planned: PlannedTrial, _ environment: TrialEnvironment) throws {
        var plan = planned
        // The record keeps the original plan, because each run draws a new prefix.
        if plan.subject.sharesServers || entry.outside != nil {
            plan.workload.keyPrefix = NamePrefix.drawn(behind: planned.workload.keyPrefix)
        }
        self.plan = plan
        self.environment = environment
        folder = "\(environment.dataFolder)/trial-\(plan.number)-\(getpid())"
        let options = try Variant(parsing: plan.variant).options
        let (canSettle, trace) = (try entry.canSettle(plan), try TraceFile.trace(of: plan))
        let roles =
            plan.faults.isEmpty ? ClusterRoles(fixed: [], hasLeader: false) : try entry.roles(options, plan.nodes)
        promise = try entry.promise(options)
        record = environment.record(of: planned)
        record.promise = promise.name
        var started: (any Deployment)?
        do {
            deployment = try entry.deploy(
                options, DeploymentRequest(plan: plan, folder: folder, environment: environment))
            started = deployment
            if environment.server != nil { plan.connect = deployment.addresses.map(\.description) }
            session = try entry.makeSession(plan, try DriverSettings(of: plan, on: deployment), trace)
        } catch {
            _ = started?.removeData()
            started?.stop(withinNanoseconds: .seconds(1))
            FileTree.remove(folder)
            throw error
        }
        if let warning = roles.warning(about: plan, firstLeader: deployment.firstLeader) {
            record.warnings.append(warning)
        }
        watch = TrialWatch(deployment, isShared: plan.isolation == .shared)
        resolver = FaultResolver(roles, firstLeader: deployment.firstLeader)
        // Avoid a weak reference, which makes retaining and releasing the object several times slower.
        handle = SessionHandle(session)
        session.historyBound = HistoryBound(
            piece: plan.canRest && canSettle ? environment.pieceRecords : .max,
            most: environment.mostRecords ?? HistoryBound.room(for: plan))
        session.onPhase = { [phases] phase, _ in phases.enter(phase) }
        environment.interruption.onRequest { [handle] in handle.interrupt() }
        environment.live?.begin { [session] in session.progress() }
        session.begin()
        // The prologue runs asynchronously. `take` blocks until it has ended.
    }

    deinit { stop() }

    /// Runs a whole trial on the calling thread; nil if it was stopped before anything was measured.
    static func run(
        _ entry: LoadEntry, _ plan: PlannedTrial, _ environment: TrialEnvironment
    ) throws -> TrialRecord? {
        let trial: ClusterTrial
        do {
            trial = try ClusterTrial(entry, plan, environment)
        } catch {
            // A requested stop isn't a failure.
            guard environment.interruption.isRequested else { throw error }
            return nil
        }
        defer { trial.stop() }
        let turn = LoadTurn(
            warmUpNanoseconds: plan.warmUpNanoseconds, windowNanoseconds: plan.windowNanoseconds, seed: plan.seed)
        guard try trial.take(turn) else { return nil }
        return trial.finish()
    }

    /// Removes the load's data from servers that others use too, once.
    ///
    /// - Returns: a warning about the data that is left; nil if nothing is left.
    private func removeWrites() -> String? {
        guard !hasRemovedWrites else { return nil }
        hasRemovedWrites = true
        if deployment.removesData {
            session.loop.ask { [session] in
                session.abandon()
                session.stopClients()
            }
            return deployment.removeData()
        }
        guard plan.subject.sharesServers, (try? deployment.check(after: nil)) != nil else { return nil }
        let left = session.removeWrites(environment.interruption)
        let (hasWritten, errors) = session.loop.ask { [session] in (session.mayHaveWritten, session.serverErrors) }
        guard !left.isEmpty, hasWritten, let advice = deployment.advice(onRemoving: left, after: errors.map(\.text))
        else { return nil }
        return "the keys that begin with '\(plan.workload.keyPrefix ?? "")' could not all be removed from "
            + "\(plan.connect[0]); \(advice)"
    }

    /// The time budget for judging, after which the verdict is unknown. Judging shares one operation timeout with the
    /// drain and the epilogue, and gets more only after a long window.
    private func judgingNanoseconds(_ recorder: LoadRecorder) -> UInt64 {
        let end = recorder.windowEnd + plan.timeoutNanoseconds
        let left = end - min(end, MonotonicClock.now())
        return min(max(left, recorder.windowNanoseconds / 4 + .seconds(1)), .seconds(20))
    }

    private func judge(_ recorder: LoadRecorder) {
        switch session.loop.queue.sync(execute: { session.takeJudge() }) {
        case .tooLong(let operations): record.verdicts = [Self.lost(after: operations)]
        case .none:
            // A stop request while the judge was settling also leaves no history.
            record.verdicts = [Self.unjudged(plan.isJudged ? Self.stoppedReason : "judging was switched off")]
        case .kept(let verdicts, let consistency, let figures):
            for (name, value) in figures() { record.setExtra(name, value) }
            let budget = judgingNanoseconds(recorder)
            let start = MonotonicClock.now()
            guard let found = StoppableWork.result(environment.interruption, of: { verdicts(budget) }) else {
                record.verdicts = [Self.unjudged(Self.stoppedReason)]
                return
            }
            record.verdicts = found
            record.promise = promise.name(shownBy: found)
            guard !plan.faults.isEmpty else { return }
            let left = budget - min(budget, MonotonicClock.now() - start)
            record.consistency =
                StoppableWork.result(environment.interruption) { consistency(found, left) } ?? nil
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
        session.close()
        deployment.stop(
            withinNanoseconds: environment.interruption.isRequested ? Interruption.graceNanoseconds : .seconds(1))
        FileTree.remove(folder)
    }

    /// Generates load without a pause on the calling thread.
    func takeStretch(_ turn: LoadTurn) throws -> Bool {
        guard phases.wait(for: .rest, inTurn: turns) else {
            try deployment.check(after: session.loop.queue.sync { session.failure })
            return false
        }
        session.take(turn)
        _ = phases.wait(for: .window, inTurn: turns)
        if turn.windowNanoseconds > 0 { watch.begin(session.loop) }
        if !plan.faults.isEmpty {
            let start = session.loop.ask { [session] in session.recorder.windowStart }
            var schedule = FaultSchedule(deployment, resolver: resolver, start: start)
            record.faults = schedule.run(
                plan.faults, isOver: { phases.wait(for: .drain, inTurn: turns, until: $0) },
                strike: {
                    environment.live?.strike("\($0)")
                    session.strike($0)
                })
            session.reconnect()
        }
        _ = phases.wait(for: .drain, inTurn: turns)
        watch.end(session.loop)
        turns += 1
        _ = phases.wait(for: .rest, inTurn: turns)
        try deployment.check(after: nil)
        return session.loop.ask { [session] in session.recorder.windowNanoseconds } > 0
    }

    /// Reads the final state and judges; nothing more can be measured.
    func finish() -> TrialRecord {
        session.finish()
        _ = phases.wait(for: .ended, inTurn: turns)
        let (recorder, errors) = session.loop.queue.sync { (session.recorder, session.serverErrors) }
        record.serverErrors = errors.isEmpty ? nil : errors
        if let left = removeWrites() { record.warnings.append(left) }
        record.windowNanoseconds = recorder.windowNanoseconds
        record.arrivals = recorder.account
        record.operations = recorder.operationRecords()
        record.timeline = recorder.timeline()
        record.setCompletedPerClient(recorder.completedPerClient)
        if case .closed = plan.arrival {
        } else {
            record.generator.wakeLateness = recorder.wakeLateness.packed
            record.generator.backPressureWait = recorder.backPressureWait.packed
        }
        if var ledger = recorder.availability { record.availability = ledger.records(windowEnd: recorder.windowEnd) }
        watch.fill(&record)
        record.isInterrupted = environment.interruption.isRequested
        if !record.isInterrupted { record.warnings += session.loop.queue.sync { session.unmetSettings } }
        judge(recorder)
        deployment.review(&record)
        TrialValidity.judge(&record)
        return record
    }
}

/// Holds a session only while its trial runs, since a stop request may arrive later.
private final class SessionHandle: Sendable {
    private let session: Mutex<LoadSession?>

    init(_ session: LoadSession) {
        self.session = Mutex(session)
    }

    func interrupt() {
        session.withLock { $0 }?.interrupt()
    }

    func clear() {
        session.withLock { $0 = nil }
    }
}

extension DriverSettings {
    /// The settings for a trial's driver, on a new loop.
    fileprivate init(of plan: PlannedTrial, on deployment: any Deployment) throws {
        self.init(loop: try EventLoop(label: "coordbench.load"), addresses: deployment.addresses)
        (preferred, clients, timeoutNanoseconds) = (deployment.firstLeader, plan.clients, plan.timeoutNanoseconds)
        (keyPrefix, seed, inFlight, access) = (plan.workload.keyPrefix, plan.seed, plan.inFlight, deployment.access)
    }
}
