import Dispatch
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

// The orders that other threads give to a load.
extension LoadSession {
    /// Begins with the prologue, which the first generator runs; then the load is paused.
    package func begin() {
        loop.perform { [self] in
            let count = share.generator == 0 ? service.prepare(.prologue) : 0
            scripts.run(count: count, mustSucceed: true) { [unowned self] in
                guard phase == .prologue else { return }
                failure = $0.map(explained)
                let now = MonotonicClock.now()
                guard failure == nil else { return end(now) }
                guard let pause = stakes?.pauseBeforeLoad, pause > 0 else { return enter(.rest, now) }
                loop.alarms.set(at: now + pause) { [unowned self] in if phase == .prologue { enter(.rest, $0) } }
            }
        }
    }

    /// Runs one turn: warm-up, measured window and drain. The load must be at rest, and is at rest again afterwards.
    ///
    /// - Parameter start: when the turn begins; nil for at once.
    package func take(_ turn: LoadTurn, at start: UInt64? = nil, bound: HistoryBound? = nil) {
        loop.perform { [self] in
            guard phase == .rest else { return }
            (nanosecondsLeft, historyBound, planned) = (0, bound, (turn, start ?? MonotonicClock.now()))
            if isInterrupted { cutShort() } else { advance() }
        }
    }

    /// Reads the keys that the judge needs before it settles.
    ///
    /// - Parameter done: called on the loop when all reads have ended.
    package func readPins(then done: @escaping @Sendable () -> Void) {
        loop.perform { [self] in scripts.run(count: service.prepare(.pins), mustSucceed: false) { _ in done() } }
    }

    package func leavePins() {
        loop.perform { [self] in if phase == .rest { scripts.abandon() } }
    }

    /// Ends, after the users' final reads and the first generator's epilogue. Only called while the load is paused.
    ///
    /// - Parameters:
    ///   - insists: see ``insistsOnReads``.
    ///   - limit: the time after which all reads are given up, in nanoseconds.
    package func finish(insisting insists: Bool, within limit: UInt64 = .seconds(600)) {
        loop.perform { [self] in
            guard phase == .rest else { return }
            let now = MonotonicClock.now()
            insistsOnReads = insists
            // A product may drop a read during an election, and hold later ones back until its own timeout of 7 s.
            // The nodes of a system file have been waited for.
            if plan.workload.keyPrefix != nil, !plan.isUsersOwn, !plan.faults.isEmpty {
                scripts.toleratedSilence = .seconds(15)
            }
            epilogueDeadline = now + (isInterrupted ? Interruption.graceNanoseconds : limit)
            enter(.epilogue, now)
            endRecoveryTest { [unowned self] in closeAbandonedLocks() }
        }
    }

    private func closeAbandonedLocks() {
        let goOn = { [unowned self] in settleAll { [unowned self] in readUsersWrites() } }
        guard let abandonedLocks else { return goOn() }
        abandonedLocks.close(at: MonotonicClock.now(), then: goOn)
    }

    /// Tests all that is still at stake.
    func settleAll(then done: @escaping () -> Void) {
        guard let lateRelease, let pausedHolders else { return settleStakes(then: done) }
        lateRelease.settle(at: MonotonicClock.now()) { [unowned self] in
            pausedHolders.settle(at: MonotonicClock.now()) { [unowned self] in settleStakes(then: done) }
        }
    }

    private func settleStakes(then done: @escaping () -> Void) {
        guard let stakes else { return done() }
        stakes.settle(at: MonotonicClock.now(), then: done)
    }

    /// These reads are few, and may show a lost write even if the verdict doesn't depend on them.
    private func readUsersWrites() {
        guard phase == .epilogue else { return }
        read(plan.isJudged ? service.prepare(.finalReads) : 0, retrying: true) { [unowned self] in
            if scripts.lacksAnswers { lacksFinalReads = true }
            runEpilogue()
        }
    }

    /// An epilogue that the verdict doesn't depend on is cut off one timeout after the window.
    private func runEpilogue() {
        guard phase == .epilogue else { return }
        if !insistsOnReads {
            let now = MonotonicClock.now()
            let drainEnd = min(load.recorder.windowEnd, now) + plan.drainNanoseconds
            epilogueDeadline = min(epilogueDeadline, max(drainEnd, now + Interruption.graceNanoseconds))
        }
        read(plan.isJudged && share.generator == 0 ? service.prepare(.epilogue) : 0, retrying: insistsOnReads) {
            [unowned self] in
            readThroughEachNode { [unowned self] in beginSecondTries() }
        }
    }

    /// Writes and reads each key of a user's own system once more after faults, or takes each lock. Then it ends the load.
    ///
    /// A slow load tries a key too rarely to show that it refuses or drops writes.
    func rewriteKeys(at now: UInt64) {
        guard phase == .epilogue, plan.isFromFile, insistsOnReads, !scripts.lacksAnswers, !isInterrupted, !hasRewritten
        else { return end(now) }
        hasRewritten = true
        if let visits = service.makeLockVisits() {
            return visits.run(at: now) { [unowned self] in endRewriting(hasFailed: !$0) }
        }
        let count = service.prepare(.rewrites)
        guard count > 0 else { return end(now) }
        read(count, retrying: true) { [unowned self] in
            guard phase == .epilogue, !scripts.lacksAnswers else { return endRewriting(hasFailed: true) }
            read(service.prepare(.readsBack), retrying: true) { [unowned self] in
                if scripts.lacksAnswers { endRewriting(hasFailed: true) } else { awaitConvergence() }
            }
        }
    }

    private func endRewriting(hasFailed: Bool) {
        guard phase == .epilogue else { return }
        lacksRewrites = hasFailed
        end(MonotonicClock.now())
    }

    /// - Parameter retrying: whether a second pass tries the failed reads again.
    func read(_ count: Int, retrying: Bool, then done: @escaping () -> Void) {
        if count > 0 { hasFinalReads = true }
        scripts.run(count: count, mustSucceed: false) { [unowned self] _ in
            guard retrying, phase == .epilogue else { return done() }
            let isFirstWait = scripts.lacksAnswers && endOfRepeatedReads == nil && !hasRewritten
            scripts.insist { [unowned self] _ in
                if isFirstWait, !scripts.lacksAnswers { endOfRepeatedReads = MonotonicClock.now() }
                done()
            }
        }
    }

    /// Closes the window at a time that is still to come, or else now. The rest of the window is left for later.
    package func pause(at time: UInt64) {
        loop.perform { [self] in
            if phase == .warmUp || phase == .window { shortenWindow(to: max(time, MonotonicClock.now())) }
        }
    }

    /// Ends everything soon, as after Ctrl-C: the window closes now, and operations in flight have hardly any time to
    /// end.
    package func interrupt() {
        loop.perform { [self] in
            isInterrupted = true
            cutShort()
        }
    }

    private func cutShort() {
        let (now, grace) = (MonotonicClock.now(), Interruption.graceNanoseconds)
        guard phase != .prologue else { return end(now) }
        if let turn = planned?.turn { begin(turn, at: now, now: now) }
        if phase == .warmUp || phase == .window {
            load.recorder.windowStart = min(load.recorder.windowStart, now)
            load.recorder.windowEnd = min(load.recorder.windowEnd, now)
        }
        (load.drainNanoseconds, load.drainDeadline) = (grace, min(load.drainDeadline, now + grace))
        if hasTriesToUndo { undoSecondTries(at: now) } else { epilogueDeadline = min(epilogueDeadline, now + grace) }
        advance()
    }

    /// Stops the load and any running script.
    package func abandon() {
        end(MonotonicClock.now())
        scripts.abandon()
    }

    /// Stops the load and its clients. Call only on the loop's queue.
    package func stopClients() {
        abandon()
        driver.stop()
        rivals?.stop()
        spareNodes?.stop()
    }

    /// Closes the connections. Nothing of the session runs afterwards.
    package func close() {
        loop.queue.sync {
            driver.stop()
            rivals?.stop()
            spareNodes?.stop()
            loop.stop()
        }
    }
}
