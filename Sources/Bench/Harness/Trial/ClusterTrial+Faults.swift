import Deployments
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

extension ClusterTrial {
    func injectFaults(from start: UInt64) {
        var target = faultTarget { [self] fault in
            strikes.append(MonotonicClock.now() &- start)
            quietUsers?.note(fault)
        }
        target.lossRole = environment.isSearch ? .sampled : furtherLosses == nil ? .planned : .repeatable
        let commands = CommandWatch(windowStart: start) { [load] in load.status().serverErrors }
        commands.onIdle = { [load] in load.tell(.noteEndOfCommands) }
        target.commandWatch = commands
        seen.load?.electsLeader = deployment.abilities.electsLeader
        if plan.needsSignOfCommands {
            presences = PresenceWatch(of: deployment, names: plan.connect, windowStart: start)
        }
        if let quietUsers {
            quietUsers.commandWatch = commands
            target.stake = quietUsers.hold
            target.afterStrikes = { [drill = target.drill] in quietUsers.releaseIfDue(beside: drill) }
        }
        let hasIdleRecoveries = plan.crashSeries?.hasIdleRecoveries == true
        if hasIdleRecoveries {
            target.stake = { _ in }
            target.letUsersWait = { [load] in load.ask($0 ? .beginBlackout : .endBlackout) }
            target.touchWritesInDoubt = { [load] in load.tell(.touchWritesInDoubt) }
        }
        let schedule = target.run(schedule(of: plan, from: start))
        quietUsers?.release()
        // The series may have ended within a round.
        if hasIdleRecoveries { load.releaseUsers() }
        seen.faults = schedule.records
        seen.leaders = schedule.leaders
        if plan.crashSeries != nil { noteCrashSeries(after: schedule) }
        noteDeadNodes(after: schedule)
        seen.load?.isDrillLate = target.drill.hasOutlastedWindow
        seen.load?.commands = commands.finish(ends: target.drill.endTimes)
        load.tell(.reconnect)
        if plan.isDrill, let warning = target.drill.warning(about: seen.faults) { environment.note(warning) }
        // The wait for servers that it should have brought back may take minutes.
        if let failed = seen.faults.first(where: { $0.form == nil && $0.wasReached == false }), let why = failed.failure
        {
            environment.interruption.report("'\(failed.fault)' has failed: \(why)")
        }
        if let notice = target.drill.noticeOfRunningCommands { environment.note(notice) }
    }

    private func noteCrashSeries(after schedule: FaultSchedule) {
        seen.measured.plan.faults = Array(plan.faults.prefix(schedule.records.count))
        untestedSteps = stepsLeft(by: schedule)
        seen.hasRequestsInParts = deployment.abilities.hasRequestsInParts?() == true
        timeOfGuessedReadiness = schedule.timeOfGuessedReadiness
    }

    private func stepsLeft(by schedule: FaultSchedule) -> String? {
        let untested = "a crash between any two steps, because "
        guard deployment.abilities.aimCrash != nil else {
            return untested + "that needs a seccomp filter, and 'watch-connections' is off or the kernel has none"
        }
        if let reason = deployment.abilities.stepsOutOfReach?() { return untested + reason }
        guard plan.crashSeries?.faultsPerRound != plan.faults.count else { return nil }
        switch schedule.omission {
        case .steps:
            return untested + "some steps were left when the series had reached its time or its number of crashes"
        case .recoveries: return "a crash at each step of a recovery, because the series ended before it had met all"
        case nil: return nil
        }
    }

    /// Ends the looks at the servers. One that a late command has started gets some more time to come back.
    func noteAbsences() {
        guard let presences else { return }
        let patience = environment.interruption.patience(nanoseconds: .seconds(15))
        seen.load?.absences = presences.absences
        var isTold = false
        while let server = seen.awaitedServer, !patience.isOver {
            if !isTold { environment.interruption.report("waiting up to 15 s for \(server) to come back") }
            isTold = true
            Pause.milliseconds(200)
            seen.load?.absences = presences.absences
        }
        presences.stop()
    }

    /// Tests each recovery, and cuts the power again for as long as that tests something new. The figures must have
    /// been fetched.
    func repeatLosses() {
        // A restart could hide that service hasn't come back.
        guard plan.losesPower, deployment.abilities.nextLoss != nil, seen.awaitedKinds.isEmpty else { return }
        let end = MonotonicClock.now() + (furtherLosses?.longestNanoseconds ?? 0)
        while isUp, load.waitForRest() {
            let hasTime = seen.furtherLosses.count < FurtherLosses.most && MonotonicClock.now() < end
            let isFirst = seen.furtherLosses.isEmpty
            let nextRole = { [self] in hasTime ? deployment.abilities.nextLoss?() : nil }
            // After the last loss, the final reads and writes reach all keys.
            guard load.testRecovery(isWide: isFirst && nextRole() != nil, environment.interruption), isUp,
                let role = nextRole(), let losses = furtherLosses, !showsViolation
            else { break }
            if isFirst, role != .plain { environment.interruption.report(losses.notice) }
            let needed = seen.answersBetweenLosses
            guard load.goOn(untilServed: needed, environment.interruption).count == needed.count else {
                seen.load?.lacksLaterService = true
                break
            }
            inject(losses, as: role)
            redirectClients()
        }
    }

    /// Waits for the nodes to recover from the faults.
    func redirectClients() {
        if deployment.abilities.comparesData { load.ask(.restStakes, parts: 1) }
        deployment.abilities.redirectClients?()
    }

    private var furtherLosses: FurtherLosses? { FurtherLosses(after: plan, isSearch: environment.isSearch) }

    /// Whether the history so far breaks the promise. Judging takes time, so it happens ever more rarely.
    private var showsViolation: Bool {
        guard seen.furtherLosses.count.nonzeroBitCount <= 1, plan.ranks == nil else { return false }
        return load.judge { .seconds(2) }.verdicts.contains(where: \.verdict.isViolated)
    }

    /// Whether all faults have struck, and all nodes should serve.
    private var isUp: Bool {
        let faults = seen.faults + seen.furtherLosses.joined()
        guard faults.allSatisfy({ $0.failure == nil }), !environment.interruption.isRequested else { return false }
        guard seen.load?.isShortOfNodes == false, seen.load?.lacksLaterService == false else { return false }
        return load.failure == nil && !deployment.hasLostNode
    }

    private func inject(_ losses: FurtherLosses, as role: LossRole) {
        let start = load.begin(losses.turn(seen.furtherLosses.count))()
        let label = "further power-off \(seen.furtherLosses.count + 1) of at most \(FurtherLosses.most)"
        var target = faultTarget(after: seen.faults.count + seen.furtherLosses.joined().count) { [self] fault in
            environment.live?.strike(label)
            // The nodes restart in their order.
            if fault == .restart(NodeID(UInt32(plan.nodes - 1))) { load.ask(.readLatestWrites) }
        }
        if role.comesUnderLoad {
            target.afterDeath = { [load] in
                load.tell(.noteDeath)
                load.ask(.holdUsersUntilRead)
            }
        }
        target.lossRole = role
        if role == .plain {
            // A server may rebuild its fencing counter from the locks that are held, so none is.
            target.stake = { [self] _ in if plan.family == .locks { _ = load.holdUsers() } }
        }
        if !role.needsStake { seen.unstakedLosses.insert(seen.furtherLosses.count) }
        let schedule = target.run(schedule(of: losses.plan(for: role), from: start))
        load.releaseUsers()
        load.endTurn()
        seen.furtherLosses.append(schedule.records.map { $0.delayed(by: start - seen.windowStart) })
        seen.load?.lacksLaterService = !load.status().isServing
        noteDeadNodes(after: schedule)
    }

    private func noteDeadNodes(after schedule: FaultSchedule) {
        seen.load?.isShortOfNodes = schedule.hasDeadNodes
        seen.load?.deadNodes = schedule.deadNodeCount
    }

    private func schedule(of plan: PlannedTrial, from start: UInt64) -> FaultSchedule {
        FaultSchedule(plan, nodes: deployment.addresses.count, resolver: resolver, start: start, polling: .sockets)
    }

    /// - Parameter earlier: the number of the trial's earlier faults.
    private func faultTarget(after earlier: Int = 0, onStrike: @escaping (Fault?) -> Void) -> DeployedTarget {
        DeployedTarget(
            deployment: deployment, waitForEnd: load.waitForWindowEnd, pauseHolder: load.pauseHolder,
            stake: { [load] in load.stake(before: earlier + $0) }, load: load,
            hasServedWrite: { [load] in load.status().isServing }, endWindow: { [load] in load.tell(.pause(at: 0)) },
            drill: Drill(in: folder, on: deployment, isPrivate: plan.subject.startsNodes, environment.interruption),
            afterDeath: { [load] in load.tell(.noteDeath) },
            strike: { [self] text, fault in
                environment.live?.strike(text)
                relieveHolders()
                onStrike(fault)
                load.tell(fault == nil ? .beginPeriod(text) : .strike(text))
            })
    }
}
