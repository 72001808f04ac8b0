import Measurement
import ProtocolKit
import Records

// The operations that a ``DoubtingJudge`` asks for after the epilogue.
extension LoadSession {
    /// Only the nodes that a trial starts of one of our algorithms have no key prefix. The simulator tests those.
    var sendsSecondTries: Bool { plan.workload.keyPrefix != nil && plan.isJudged && share.generator == 0 }

    /// The catalogue's systems have too many keys by default to try all.
    var scopeOfTries: ScopeOfTries {
        let isShared = plan.subject.sharesServers
        let hasFile = plan.systemFile != nil
        return ScopeOfTries(
            isShared: isShared, allowsOtherUsers: isShared && hasFile, isSample: !hasFile,
            isHurried: plan.followsEvents,
            hasFaults: !plan.faults.isEmpty)
    }

    /// Gives up the tries on shared servers, and allows ten minutes to undo them.
    func undoSecondTries(at now: UInt64) {
        guard hasTriesToUndo, !isUndoingTries else { return }
        isUndoingTries = true
        epilogueDeadline = now + .seconds(600)
        scripts.dropUnsent()
    }

    func beginSecondTries() {
        guard phase == .epilogue, sendsSecondTries, !scripts.lacksAnswers, !isInterrupted,
            let judge = service.doubtingJudge, !judge.secondTries(inWave: 0, isEnding: false).operations.isEmpty
        else { return awaitConvergence() }
        // The tries would fail at those accounts, and name another cause.
        guard !recovery.hasStuckKey else {
            return endSecondTries(obstacle: "some accounts took no transfer after the faults")
        }
        let read = judge.harmlessRead
        // A new driver adds handlers to the loop, so none of those may be running.
        loop.perform { [self] in connectRivals(with: read) }
    }

    private func connectRivals(with read: any Sendable) {
        guard phase == .epilogue, let makeDriver else { return awaitConvergence() }
        do {
            rivals = try RivalClients(of: plan, on: loop) { try makeDriver($0, nil) }
        } catch {
            return endSecondTries(obstacle: "the check after the load couldn't connect: \(error)")
        }
        rivals?.connect(with: read) { [unowned self] in
            disconnectLoad()
        } then: { [unowned self] areEnough in
            guard phase == .epilogue else { return }
            guard areEnough else {
                let place = RivalClients.nodes(in: plan) > 1 ? " to different nodes" : ""
                return endSecondTries(
                    obstacle: "the check after the load needs two more connections\(place), and didn't get them")
            }
            service.noteObstacleToTries("the trial ended during the check after the load")
            service.adoptRivals(of: self)
            sendSecondTries(wave: 0)
        }
    }

    /// Only for a server that lacks room, because closing a connection may free a lock that the tries should find.
    private func disconnectLoad() {
        for client in 0..<share.clients.count {
            driver.cut(client, from: Array(0..<RivalClients.nodes(in: plan)))
            driver.cut(client, from: [])
        }
    }

    func endSecondTries(obstacle: String?) {
        service.noteObstacleToTries(obstacle)
        awaitConvergence()
    }

    /// The judge decides what their failures mean. Later waves go one at a time, so conflicts pass.
    private func sendSecondTries(wave: Int) {
        guard !isInterrupted || hasTriesToUndo else { return awaitConvergence() }
        let count = service.prepare(.secondTries(wave: wave, isEnding: isUndoingTries))
        hasTriesToUndo = count > 0 && plan.subject.sharesServers
        guard count > 0 else { return reviewRaces() }
        let usualDepth = wave < 20 || isUndoingTries ? plan.clients : 1
        let depth = service.latestTries.hasRaces ? max(4, plan.clients) : usualDepth
        // Short pauses would use up the waves during an outage.
        let pause = UInt64.milliseconds(5 * UInt64(min(service.latestTries.idleWaves, 20)))
        scripts.run(count: count, mustSucceed: false, depth: depth) { [unowned self] _ in
            scripts.forgetFailures()
            loop.alarms.set(at: MonotonicClock.now() + pause) { [unowned self] _ in
                if phase == .epilogue { sendSecondTries(wave: wave + 1) }
            }
        }
    }
}
