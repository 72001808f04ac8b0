import Dispatch
import Glibc
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Statistics
import Synchronization
import UserText

/// One trial of a system whose nodes exchange messages: starts the cluster, generates load, monitors, judges the
/// history and cleans up.
///
/// The load runs in turns; a standalone trial has a single turn. Between turns the cluster runs without load, so that
/// trials of several clusters can share the machine.
final class ClusterTrial {
    let plan: PlannedTrial
    let environment: TrialEnvironment
    private let variant: Variant
    private var record: TrialRecord
    private let folder: String
    private let cluster: (any RunningCluster)?
    /// The server that a user's command has started for this trial.
    private let server: StartedServer?
    private var running: RunningServers?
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

    /// Starts the cluster and the prologue.
    init(_ entry: ClusterEntry, _ planned: PlannedTrial, _ environment: TrialEnvironment) throws {
        var plan = planned
        // The record keeps the original plan, because each run draws a new prefix.
        if plan.subject == .external { plan.workload.keyPrefix = NamePrefix.drawn(behind: planned.workload.keyPrefix) }
        folder = "\(environment.dataFolder)/trial-\(plan.number)-\(getpid())"
        server = try environment.server.map { [folder] in try Self.start($0, in: folder, environment) }
        if let server { plan.connect = ["\(server.address)"] }
        self.plan = plan
        self.environment = environment
        variant = try Variant(parsing: plan.variant)
        let canSettle = try entry.canSettle(plan)
        let trace = try TraceFile.trace(of: plan)
        var record = environment.record(of: planned)
        // The costs of operations on external servers aren't known: an address may be one of many nodes, or of another
        // system.
        if plan.subject == .cluster { record.costs = try entry.costs(variant.options, plan.nodes) }
        promise = try entry.promise(variant.options)
        record.promise = promise.name
        self.record = record
        var started: (any RunningCluster)?
        do {
            let addresses: [SocketAddress]
            var preferred = NodeID(0)
            var roles = ClusterRoles(fixed: [], hasLeader: false)
            if plan.connect.isEmpty {
                let cluster = try Self.start(entry, variant, plan, environment, folder)
                started = cluster
                preferred = try cluster.waitUntilReady(isCancelled: { environment.interruption.isRequested })
                addresses = cluster.addresses.map(\.client)
                let model = try entry.faultModel(variant.options, plan.nodes)
                roles = try entry.faultRoles(variant.options, plan.nodes)
                self.record.warnings += [
                    model.warning(about: plan, roles: roles, leader: preferred),
                    roles.warning(about: plan, firstLeader: preferred),
                ].compactMap { $0 }
            } else {
                let running = try RunningServers(of: plan, environment)
                self.running = running
                addresses = running.addresses
                self.record.warnings += running.warnings
            }
            session = try entry.makeSession(
                plan, addresses, preferred, try EventLoop(label: "coordbench.load"), trace)
            watch = TrialWatch(
                addresses: addresses, isShared: plan.isolation == .shared && started != nil, cluster: started,
                interruption: environment.interruption)
            resolver = FaultResolver(roles, firstLeader: preferred)
        } catch {
            started?.stop()
            server?.stop()
            FileTree.remove(folder)
            throw error
        }
        cluster = started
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
        _ entry: ClusterEntry, _ plan: PlannedTrial, _ environment: TrialEnvironment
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

    private static func start(
        _ entry: ClusterEntry, _ variant: Variant, _ plan: PlannedTrial, _ environment: TrialEnvironment,
        _ folder: String
    ) throws -> any RunningCluster {
        try AtomicFile.makeFolder(folder)
        var launch = NodeLaunch(
            executable: environment.executable, system: variant.description, nodes: plan.nodes,
            durability: plan.durability, dataFolder: folder,
            cluster: MonotonicClock.wall() ^ UInt64(plan.number) << 56, seed: plan.seed)
        launch.moreArguments = environment.nodeArguments
        return try entry.start(launch, variant.options, plan.isolation, environment.interruption)
    }

    private static func start(
        _ command: ServerCommand, in folder: String, _ environment: TrialEnvironment
    ) throws -> StartedServer {
        do {
            return try StartedServer(command, in: folder, interruption: environment.interruption)
        } catch {
            FileTree.remove(folder)
            throw error
        }
    }

    /// The time limits for removing the load's keys: normally, after a stop request, and without any response.
    private static var removalNanoseconds: (usually: UInt64, whenStopped: UInt64, silent: UInt64) {
        (.seconds(10), .seconds(1), .seconds(1))
    }

    /// Removes the load's data from external servers, once.
    ///
    /// - Returns: the command that removes the data that is left; nil if nothing is left.
    private func removeWrites() -> String? {
        guard plan.subject == .external, !hasRemovedWrites, server?.isRunning != false else { return nil }
        hasRemovedWrites = true
        var end = Self.removalNanoseconds.usually
        var isAsked = false
        let left = session.removeWrites { passed, silence in
            if !isAsked, environment.interruption.isRequested {
                isAsked = true
                end = min(end, passed + Self.removalNanoseconds.whenStopped)
            }
            return passed >= end || silence >= Self.removalNanoseconds.silent
        }
        guard server == nil, !left.isEmpty, session.loop.ask({ [session] in session.mayHaveWritten }),
            let text = plan.connect.first,
            let address = try? ServerAddress(parsing: text)
        else {
            return nil
        }
        let denial = session.loop.ask { [session] in session.serverErrors }.last { $0.text.hasPrefix("NOPERM") }
        let client = ShellText.text(of: ["redis-cli", "-c"] + address.clientArguments)
        return "the keys that begin with '\(plan.workload.keyPrefix ?? "")' could not all be removed from \(address); "
            + (denial.map { "it answered '\($0.text)', so a user with more rights is needed; " } ?? "")
            + "this removes them: " + left.map { "\($0) | \(client) > /dev/null" }.joined(separator: "; ")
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
    /// Ends the cluster and removes its files; nothing else may be called afterwards.
    func stop() {
        guard !isStopped else { return }
        isStopped = true
        if let left = removeWrites() { environment.note(left) }
        handle.clear()
        environment.live?.end()
        session.close()
        if environment.interruption.isRequested {
            cluster?.stop(withinNanoseconds: Interruption.graceNanoseconds)
        } else {
            cluster?.stop()
        }
        server?.stop()
        FileTree.remove(folder)
    }

    /// Generates load without a pause on the calling thread.
    func takeStretch(_ turn: LoadTurn) throws -> Bool {
        guard phases.wait(for: .rest, inTurn: turns) else {
            try server?.checkRunning("under load")
            if let failure = session.loop.queue.sync(execute: { session.failure }) {
                if let server { throw server.failure("didn't take the load: \(failure)") }
                throw failure
            }
            return false
        }
        session.take(turn)
        _ = phases.wait(for: .window, inTurn: turns)
        if turn.windowNanoseconds > 0 { watch.begin(session.loop) }
        if let cluster, !plan.faults.isEmpty {
            let start = session.loop.ask { [session] in session.recorder.windowStart }
            var schedule = FaultSchedule(cluster: cluster, resolver: resolver, start: start)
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
        try server?.checkRunning("under load")
        return session.loop.ask { [session] in session.recorder.windowNanoseconds } > 0
    }

    /// Reads the final state and judges; nothing more can be measured.
    func finish() -> TrialRecord {
        session.finish()
        _ = phases.wait(for: .ended, inTurn: turns)
        let (recorder, errors) = session.loop.queue.sync { (session.recorder, session.serverErrors) }
        record.serverErrors = errors.isEmpty ? nil : errors
        let evictions = environment.interruption.isRequested ? nil : running?.evictions()
        if let left = removeWrites() { record.warnings.append(left) }
        let possibleEvictions = environment.interruption.isRequested ? nil : running?.possibleEvictions()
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
        if let evictions { record.note(evictions: evictions, areCertain: true) }
        if let possibleEvictions { record.note(evictions: possibleEvictions, areCertain: false) }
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

/// Lets another thread wait for the phases that the load's loop enters.
final class PhaseSignal: Sendable {
    private struct Reached {
        var phase = LoadPhase.prologue
        /// The current turn, or the next one while at rest. Turn 0 follows the prologue.
        var turn = 0

        func has(_ wanted: LoadPhase, _ wantedTurn: Int) -> Bool {
            if phase >= .epilogue || wanted >= .epilogue { return phase >= wanted }
            return turn > wantedTurn || (turn == wantedTurn && phase >= wanted)
        }
    }

    private let reached = Mutex(Reached())
    private let changed = DispatchSemaphore(value: 0)

    func enter(_ phase: LoadPhase) {
        reached.withLock { reached in
            if phase == .rest, reached.phase > .rest { reached.turn += 1 }
            reached.phase = phase
        }
        changed.signal()
    }

    /// Waits until a phase of a turn is reached or passed.
    ///
    /// - Returns: false when the load ended without that phase.
    func wait(for phase: LoadPhase, inTurn turn: Int = 0) -> Bool {
        while true {
            let reached = reached.withLock { $0 }
            if reached.has(phase, turn) { return reached.phase != .ended || phase == .ended }
            changed.wait()
        }
    }

    /// Waits until a phase of a turn is reached or passed, or until a time.
    ///
    /// - Returns: whether it was reached.
    func wait(for phase: LoadPhase, inTurn turn: Int = 0, until deadline: UInt64) -> Bool {
        while !reached.withLock({ $0.has(phase, turn) }) {
            let now = MonotonicClock.now()
            guard now < deadline else { return false }
            // Wake periodically, so that a distant deadline can't overflow the semaphore's timeout.
            _ = changed.wait(timeout: .now() + .nanoseconds(Int(min(deadline - now, 100_000_000))))
        }
        return true
    }
}
