import ProtocolKit
import Workload

extension Engine {
    func beginChaos() {
        phase = .chaos
        beginChurn()
        scriptPosition = 0
        if trace.isOn { trace.add(now, .phase, "operations and faults begin") }
        if isMeasured { return queue.push(.wake, at: now, target: 0, payload: 0) }
        queue.push(.phaseEnd, at: now + options.chaosLimitNanoseconds, target: 0, payload: Phase.chaos.rawValue)
        beginFaults()
        // When costs are counted, one user acts at a time.
        for user in options.countsCosts ? 0..<1 : users.indices {
            scheduleUser(user, after: drawPause(user, afterError: false))
        }
        guard options.operations == 0 else { return }
        beginRecovery()
        endRecoveryIfDone()
    }

    /// Heals everything, or a quorum; from now on everything must be answered.
    func beginRecovery() {
        phase = .recovery
        healSome()
        // As on sockets, a measured run tries its final reads. A judge may need to know that they failed.
        guard !isBeyondRepair || isMeasured && world.model.restarts else {
            liveness = .notChecked("more nodes are permanently lost than the system tolerates")
            phase = .finished
            return
        }
        queue.push(
            .phaseEnd, at: now + options.livenessLimitNanoseconds, target: 0, payload: Phase.recovery.rawValue)
        for user in users.indices where !users[user].isWaiting {
            scheduleUser(user, after: drawPause(user, afterError: false))
        }
    }

    func endRecoveryIfDone() {
        guard phase == .recovery, underWay == 0 else { return }
        for user in users.indices {
            if users[user].answeredInRecovery < options.livenessOperations || users[user].owesFollowUp { return }
        }
        phase = .epilogue
        system.addFinalReads()
        (scriptPosition, positionAtLastLimit) = (0, 0)
        if trace.isOn { trace.add(now, .phase, "the epilogue begins") }
        guard system.epilogueCount > 0 else { return beginQuiet() }
        queue.push(
            .phaseEnd, at: now + options.livenessLimitNanoseconds, target: 0, payload: Phase.epilogue.rawValue)
        scheduleUser(0, after: 1)
    }

    /// Handles the expiry of a phase's time limit.
    func phaseTimeIsUp(_ number: UInt32) {
        guard number == phase.rawValue else { return }
        switch phase {
        case .chaos:
            beginRecovery()
            endRecoveryIfDone()
        case .prologue where scriptPosition > positionAtLastLimit, .epilogue where scriptPosition > positionAtLastLimit:
            positionAtLastLimit = scriptPosition
            queue.push(.phaseEnd, at: now + options.livenessLimitNanoseconds, target: 0, payload: number)
        case .prologue:
            liveness = .violated(
                "the prologue isn't done: \(scriptPosition) of \(system.prologueCount) operations answered")
            phase = .finished
        case .recovery:
            let silent = users.indices.filter {
                users[$0].isWaiting || users[$0].answeredInRecovery < options.livenessOperations
            }
            let first = silent.first ?? 0
            liveness = .violated(
                "\(silent.count) of \(users.count) users not answered in time after all faults were healed; "
                    + "user \(first) has \(users[first].answeredInRecovery) answers"
                    + (users[first].isWaiting ? " and waits for \(system.describe(operationOf: first))" : ""))
            phase = .finished
        case .epilogue:
            liveness = .violated(
                "the epilogue isn't done: \(scriptPosition) of \(system.epilogueCount) operations answered")
            phase = .finished
        case .quiet, .finished: break
        }
    }

    /// Records the unfinished operations and closes the trace.
    func finish() {
        if phase != .finished, violation == nil, queue.isEmpty {
            liveness = .violated("nothing is left to happen and \(underWay) operations are under way")
        }
        if isMeasured, violation == nil { noteExcuses() }
        phase = .finished
        for user in users.indices where users[user].isWaiting { system.abandon(operationOf: user, .timedOut, in: self) }
        guard trace.isOn else { return }
        for index in members.indices {
            guard hosts[index].isUp else {
                trace.add(now, .step, at: "n\(index)", "ends down")
                continue
            }
            let status = system.status(of: index)
            let facts = status.facts.map { " \($0.name):\($0.value)" }.joined()
            trace.add(now, .step, at: "n\(index)", "ends with role:\(status.role)\(facts)")
        }
    }

    func result() -> SimulationResult {
        var result = findings()
        if violation == nil, result.verdicts.contains(where: \.verdict.isViolated) {
            for case (_, .excused(let reason)) in system.restingStates { result.breach = reason }
        }
        if isMeasured, measured.hasFaults {
            result.consistency = system.consistency(
                knowing: result.verdicts, budgetNanoseconds: options.judgeBudgetNanoseconds)
        }
        return result
    }

    private func findings() -> SimulationResult {
        SimulationResult(
            seed: options.seed, verdicts: system.verdicts(budgetNanoseconds: options.judgeBudgetNanoseconds),
            figures: system.figures,
            violation: violation, halts: halts, detected: detected, faults: struck, liveness: liveness,
            coverage: coverage, steps: steps,
            virtualNanoseconds: now - .seconds(1), answered: answered, failed: failed, indeterminate: indeterminate,
            fingerprint: fingerprint, trace: trace.events.map { $0.line + "\n" }.joined(), answerTimes: answerTimes,
            events: trace.events)
    }
}
