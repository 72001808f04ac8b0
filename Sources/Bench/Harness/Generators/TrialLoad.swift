import LoadGeneration
import Measurement
import ProtocolKit
import Records
import Verification
import Synchronization
import Workload

/// A process that has a part in a trial's load: this one, or a rank.
package protocol LoadPart: Sendable {
    var isLost: Bool { get }
    /// Sends an order that has no answer.
    func tell(_ order: LoadOrder)
    /// Sends an order, and returns a closure that waits for its answer.
    func ask(_ order: LoadOrder) -> () throws -> LoadReply
    /// Begins to close, and returns a closure that waits until that is done.
    func close() -> () -> Void
}

private struct LocalPart: LoadPart {
    let group: GeneratorGroup
    var isLost: Bool { false }

    func tell(_ order: LoadOrder) { _ = try? group.perform(order) }
    func ask(_ order: LoadOrder) -> () throws -> LoadReply { { try group.perform(order) } }
    func close() -> () -> Void { group.close }
}

/// All generators of a trial, in this process or on ranks. It starts their turns together, and waits for their phases.
final class TrialLoad: @unchecked Sendable {  // other threads only send orders
    let plan: PlannedTrial
    /// Nil for a load in this process.
    let job: (any Job)?
    /// The processes that make load, in the order of their generators, and then those that only host nodes.
    private(set) var parts: [any LoadPart] = []
    let loadParts: Int
    /// How many of the first parts judge.
    let judgingParts: Int
    private let phases: [PhaseSignal]
    private let firstFailure = Mutex<String?>(nil)
    var history: HistoryKeeping
    /// The number of turns that have ended.
    private(set) var turns = 0
    /// The current turn's window by this host's clock, if it was set beforehand.
    private var window: Range<UInt64>?
    private var nextLook: UInt64 = 0

    /// Why an order has failed, if one has.
    var failure: String? { firstFailure.withLock { $0 } }

    /// Connects the clients, and starts the prologue.
    init(
        _ system: ResolvedSystem, _ plan: PlannedTrial, on deployment: any Deployment, _ environment: TrialEnvironment,
        trace: ArrivalTrace?, earlier: LoadFigures.Continuation
    ) throws {
        self.plan = plan
        job = plan.ranks == nil ? nil : environment.job
        loadParts = plan.ranks?.load.count ?? 1
        let judging = try system.required(system.judging)
        // Under faults, the consistency that clients saw is judged over all keys.
        judgingParts = judging.isLocalToKeys(plan.workload) && plan.faults.isEmpty ? loadParts : 1
        phases = (0..<plan.generators).map { _ in PhaseSignal() }
        history = HistoryKeeping(
            canSettle: plan.canRest && judging.canSettle(plan.workload) && environment.histories == nil,
            judges: judgingParts, plan, environment)
        let onPhase: @Sendable (Int, LoadPhase) -> Void = { [phases] in phases[$0].enter($1) }
        if let job {
            parts = try job.openLoad(
                plan, on: deployment, environment, judges: judgingParts, trace: trace, earlier: earlier,
                onPhase: onPhase)
            history.limit(toRoomOf: job, plan)
        } else {
            let group = try GeneratorGroup(
                system, plan, generators: 0..<plan.generators, on: deployment, preferred: deployment.firstLeader,
                trace: trace, earlier: earlier, removal: RemovalProgress { environment.interruption.report($0) },
                onPhase: onPhase)
            parts = [LocalPart(group: group)]
        }
        tell(.begin)
    }

    /// The judge of a load in this process that has ended, if it can write its history out.
    var exporter: (any ExportingJudge)? {
        (parts[0] as? LocalPart)?.group.history.flatMap { history in history.exclusively { history.exporter } }
    }

    /// The operations for people to read; nil if no judge in this process can list them.
    var events: [Counterexample.Event]? {
        (parts[0] as? LocalPart)?.group.history.flatMap { history in history.exclusively { history.events } }
    }

    func close() { for wait in parts.map({ $0.close() }) { wait() } }

    // MARK: Orders

    func tell(_ order: LoadOrder) { for part in parts { part.tell(order) } }

    /// Asks the first parts at the same time, by default all that make load. One that fails has no reply.
    @discardableResult
    func ask(_ order: LoadOrder, parts count: Int? = nil) -> [LoadReply?] {
        parts.prefix(count ?? loadParts).map { $0.ask(order) }.map { wait in
            do {
                return try wait()
            } catch {
                firstFailure.withLock { $0 = $0 ?? "\(error)" }
                return nil
            }
        }
    }

    func status() -> LoadStatus { ask(.status).compactMap { $0?.status }.joined { $0.add($1) } ?? LoadStatus.empty }

    /// The progress of all generators. Any thread may ask, also after the trial has ended.
    func progress() -> ProgressFigures? {
        parts.prefix(loadParts).map { $0.ask(.progress) }.compactMap { try? $0().progress }.joined { $0.add($1) }
    }

    // MARK: Turns

    /// The time that an order needs to reach all generators.
    private var leadNanoseconds: UInt64 { plan.ranks == nil ? 1_000_000 : 20_000_000 + 50_000 * UInt64(loadParts) }

    /// Waits until all generators are at rest, and returns false if the load has ended instead.
    func waitForRest() -> Bool {
        _ = wait(for: .rest, until: .max)
        return !phases.contains(where: \.hasEnded)
    }

    /// Starts a turn, and waits until its window begins.
    ///
    /// - Returns: a closure that gives the window's start.
    func begin(_ turn: LoadTurn) -> () -> UInt64 {
        guard plan.generators > 1 || plan.ranks != nil else {
            tell(.take(turn, start: nil, bound: history.bound))
            _ = wait(for: .window, until: .max)
            return { [self] in status().windowStart }
        }
        let start = MonotonicClock.now() + leadNanoseconds
        let windowStart = start + turn.warmUpNanoseconds
        window = windowStart..<windowStart + turn.windowNanoseconds
        nextLook = windowStart + lookNanoseconds
        tell(.take(turn, start: start, bound: nil))
        _ = wait(for: .window, until: windowStart)
        return { windowStart }
    }

    private var lookNanoseconds: UInt64 { plan.ranks == nil ? 100_000_000 : 500_000_000 }

    /// Waits until the window has ended or until a time, and returns whether it has ended. Meanwhile it keeps a history
    /// that generators share within its bound.
    func waitForWindowEnd(until deadline: UInt64 = .max) -> Bool {
        while let end = window?.upperBound {
            let look = plan.isJudged && nextLook + 2 * leadNanoseconds < end ? nextLook : .max
            if wait(for: .drain, until: min(deadline, end, look)) || MonotonicClock.now() >= end { return true }
            guard MonotonicClock.now() < deadline else { return false }
            lookAtHistory()
        }
        return wait(for: .drain, until: deadline)
    }

    /// Waits until a client that holds a lock has been paused; nil if the window ends first.
    func pauseHolder() -> LoadStatus.Holder? {
        tell(.pauseHolder)
        while !waitForWindowEnd(until: MonotonicClock.now() + .milliseconds(1)) {
            if let holder = status().pausedHolder { return holder }
        }
        return nil
    }

    /// Waits until the promise is at stake in a fault, unless the servers take too long for that.
    func stake(before fault: Int) {
        ask(.stake(before: fault), parts: 1)
        while status().isStaking, !waitForWindowEnd(until: MonotonicClock.now() + .microseconds(500)) {}
    }

    private func lookAtHistory() {
        let status = status()
        let now = MonotonicClock.now()
        nextLook = now + lookNanoseconds
        switch history.bound.look(holding: status.heldRecords, isBacklogged: status.isBacklogged, at: now) {
        case .nothing: break
        case .discarding: discardHistory(holding: status.heldRecords ?? 0)
        case .settling:
            let end = now + leadNanoseconds
            tell(.pause(at: end))
            (window, nextLook) = (window?.clamped(to: 0..<end), end)
        }
    }

    /// Waits for the drain of a turn whose window has ended.
    func endTurn() {
        turns += 1
        _ = wait(for: .rest, until: .max)
    }

    /// Ends the load. The first generator reads the final state once no other has anything under way.
    func finish(insisting insists: Bool, _ interruption: Interruption) {
        if plan.generators > 1 {
            tell(.finish(first: false, insists: insists))
            _ = wait(for: .ended, until: .max, from: 1)
        }
        // The tries depend on what all ranks have seen.
        if plan.hasSeveralClocks, status().plansSecondTries { sendHistory() }
        tell(.finish(first: true, insists: insists))
        while !interruption.isRequested {
            if wait(for: .ended, until: MonotonicClock.now() + .milliseconds(50)) { return }
        }
        if let notice = status().noticeOfUndoing { interruption.report(notice) }
        _ = wait(for: .ended, until: .max)
    }

    /// Waits until generators have reached a phase of the current turn, or are lost, or until a time.
    private func wait(for phase: LoadPhase, until deadline: UInt64, from first: Int = 0) -> Bool {
        for generator in first..<phases.count {
            let part = parts[generator / (plan.threads ?? 1)]
            while !part.isLost,
                !phases[generator].wait(
                    for: phase, inTurn: turns, until: min(deadline, MonotonicClock.now() + .milliseconds(100)))
            {
                if MonotonicClock.now() >= deadline { return false }
            }
        }
        return true
    }
}
