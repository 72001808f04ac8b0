import Deployments
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

extension ClusterTrial {
    /// Returns a trial's observations with those of each ``QuietRepeat`` that it needs.
    static func repeatQuietly(_ system: ResolvedSystem, after first: Observations, _ environment: TrialEnvironment)
        -> Observations
    {
        var seen = runRepeats(of: system, after: first, environment)
        if let untested = QuietRepeat.untested(in: seen) ?? QuietRepeat.untestedBesideCommands(in: seen) {
            seen.note(untested: untested)
        }
        return seen
    }

    private static func runRepeats(
        of system: ResolvedSystem, after first: Observations, _ environment: TrialEnvironment
    ) -> Observations {
        let repeats = QuietRepeat.all(
            after: first, isSearch: environment.isSearch, isBank: system.entry.service.hasSummedWrites)
        var seen = first
        guard !repeats.isEmpty else { return seen }
        let check = DrillCheck(of: first.measured.plan, environment)
        let interruption = environment.interruption
        var sickness = check?.lastingFailure()
        defer { environment.live?.end() }
        var notice: String?
        var withBusyHolders = 0
        var startOfKind = MonotonicClock.now()
        let operations = first.draft.allOperations
        for (place, quiet) in repeats.enumerated() {
            let task = "repeating the faults (\(place + 1) of \(repeats.count))"
            environment.live?.begin { TrialProgress(task: task, after: operations) }
            if let sickness {
                let gap = "no command ran, because the check of --repeat-drill \(sickness)"
                seen.quietRepeat = QuietObservation(faults: seen.quietRepeat?.faults ?? [], gap: gap)
                break
            }
            if quiet.needsRequestsInParts, !seen.hasRequestsInParts { continue }
            if case let own = quiet.notice(among: repeats), own != notice {
                notice = own
                startOfKind = MonotonicClock.now()
                if !environment.isSearch { interruption.report(own) }
            }
            let elapsed = MonotonicClock.now() - startOfKind
            if quiet.plan.hasBusyHolders {
                guard QuietRepeat.hasTimeForBusyHolders(after: withBusyHolders, nanoseconds: elapsed) else { continue }
                withBusyHolders += 1
            }
            let fitted = quiet.fitted(to: { system.outside?.objection(to: $0) }, after: first.measured.plan)
            seen = run(fitted, of: system, after: seen, environment)
            if !interruption.isRequested { sickness = check?.lastingFailure() }
            guard Assessment.record(of: seen).verdict.isCorrect else { break }
        }
        seen.isInterrupted = interruption.isRequested
        if let sickness, !seen.isInterrupted {
            let gap = seen.quietRepeat?.gap ?? "the servers didn't recover: the check of --repeat-drill \(sickness)"
            seen.quietRepeat?.gap = gap
            seen.notes.append("see to your servers: after the drill, the check of --repeat-drill \(sickness)")
        }
        return seen
    }

    private static func run(
        _ quiet: QuietRepeat, of system: ResolvedSystem, after first: Observations, _ environment: TrialEnvironment
    ) -> Observations {
        var own = environment
        own.isLaterBlock = true
        own.live = nil
        own.histories = nil
        own.job = nil
        if quiet.isPatient { own.hasTestedLibrary = true }
        var seen = first
        seen.quietRepeat = QuietObservation(faults: first.quietRepeat?.faults ?? [], gap: "the load didn't begin")
        do {
            var plan = quiet.plan
            plan.crashSeries?.lateWorkNanoseconds = max(first.lateWorkNanoseconds, first.waitForFinalReads)
            // Each wait for a restarted node gets a quarter of the window.
            if !quiet.isPatient { plan.windowNanoseconds += 4 * (system.outside?.startNanoseconds ?? 0) }
            let trial = try start(system, plan, own)
            defer { trial.stop() }
            let users = QuietUsers(quiet, after: first, of: trial.load, on: trial.deployment, environment.interruption)
            trial.quietUsers = quiet.isUnderLoad ? nil : users
            if quiet.plan.isDrill { try trial.refuseAbsences(seenBy: users.probe) }
            if quiet.plan.hasBusyHolders { trial.setHolders(.sparesStarted) }
            if try trial.take(LoadTurn(whole: plan)) {
                let repetition = trial.finish()
                if quiet.isPatient {
                    seen.quietRepeat = first.quietRepeat
                    seen.add(patientRepeat: repetition)
                    if seen.quietRepeat?.isCause == true { seen.evidence = trial.keepEvidence(of: seen) }
                } else {
                    trial.add(repetition, of: quiet, to: &seen)
                }
            }
        } catch {
            seen.quietRepeat?.gap = "\(error)"
        }
        seen.isInterrupted = environment.interruption.isRequested
        if environment.histories != nil, seen.defect != nil {
            seen.notes.append("the written history ends before the faults were repeated, so it lacks the violation")
        }
        return seen
    }

    /// Such nodes have started before, so a busy machine is the likeliest cause of a failure. They get a second try.
    private static func start(_ system: ResolvedSystem, _ plan: PlannedTrial, _ environment: TrialEnvironment) throws
        -> ClusterTrial
    {
        do {
            return try ClusterTrial(system, plan, environment)
        } catch  where !plan.isDrill && !environment.interruption.isRequested {
            environment.interruption.report("note: fresh nodes didn't start, so they get a second try")
        }
        do {
            return try ClusterTrial(system, plan, environment)
        } catch {
            throw DeploymentError("they didn't start, before any fault: \("\(error)".prefix { !$0.isNewline })")
        }
    }

    private func add(_ repetition: Observations, of quiet: QuietRepeat, to seen: inout Observations) {
        seen.add(quietRepeat: repetition, disturbance: quietUsers?.disturbance, guessedAt: timeOfGuessedReadiness)
        if repetition.hasRequestsInParts { seen.hasRequestsInParts = true }
        seen.lateWorkNanoseconds = max(seen.lateWorkNanoseconds, repetition.waitForFinalReads)
        if quiet.isUnderLoad, !quiet.plan.hasBusyHolders { seen.add(doubtsOfLoadedRepeat: repetition) }
        if let untested = untestedSteps ?? quietUsers?.untested, Assessment.record(of: seen).verdict.isCorrect {
            seen.note(untested: untested)
        }
        keepEvidence(of: repetition, in: &seen)
    }

    /// A node that a crash has left unable to run is quoted in the reason.
    private func keepEvidence(of repetition: Observations, in seen: inout Observations) {
        // A wrong answer that counts is the trial's own defect by now.
        guard seen.defect == nil, let gap = seen.quietRepeat?.gap else { return seen.evidence = keepEvidence(of: seen) }
        seen.evidence = keepEvidence(of: repetition)
        guard repetition.defect?.kind != .wrongAnswer else {
            seen.evidence?.defect = Defect(.doubt, gap)
            return
        }
        guard let failed = repetition.failedRestart,
            let line = seen.evidence?.lines.last(where: { $0.node == failed.node })
        else { return }
        seen.quietRepeat?.gap = "\(failed.words), after printing '\(line.text)'"
    }

    /// Commands that have left one server down could stop the cluster when they run again.
    private func refuseAbsences(seenBy probe: QuietProbe) throws {
        let present = deployment.abilities.presentAddresses ?? plan.connect
        var absent = plan.connect.first { !present.contains($0) }
        if absent == nil, load.waitForRest() {
            // A frozen server still takes connections. Each client begins with the address at its own position.
            let client = (0..<min(plan.clients, plan.connect.count)).first {
                !probe.isServed(by: $0, within: plan.timeoutNanoseconds)
            }
            absent = client.map { plan.connect[$0] }
        }
        if let absent { throw DeploymentError("no command ran, because \(absent) granted no lock") }
    }
}
