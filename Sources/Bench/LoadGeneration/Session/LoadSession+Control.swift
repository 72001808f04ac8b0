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
            scripts.run(count: share.generator == 0 ? prepare(.prologue) : 0, mustSucceed: true) { [unowned self] in
                guard phase == .prologue else { return }
                failure = $0.map(explained)
                if failure == nil { enter(.rest, MonotonicClock.now()) } else { end(MonotonicClock.now()) }
            }
        }
    }

    /// Runs one turn: warm-up, measured window and drain. The load must be at rest, and is at rest again afterwards.
    ///
    /// - Parameter start: when the turn begins; nil for at once.
    package func take(_ turn: LoadTurn, at start: UInt64? = nil, bound: HistoryBound? = nil) {
        loop.perform { [self] in
            guard phase == .rest else { return }
            (nanosecondsLeft, historyBound, plannedStart) = (0, bound, start)
            self.turn.warmUpNanoseconds = turn.warmUpNanoseconds
            self.turn.windowNanoseconds = turn.windowNanoseconds
            self.turn.seed = turn.seed
            longHolds.begin(
                at: start ?? MonotonicClock.now(), for: turn.longHoldsNanoseconds, of: plan,
                isFirstGenerator: share.generator == 0)
            if start == nil || isInterrupted { beginLoad(at: MonotonicClock.now()) }
            // If a stop was requested just before, end this turn immediately.
            if isInterrupted { cutShort() }
        }
    }

    /// The drain time, which allows for clients checking their deadlines only about twenty times per timeout.
    static func drainNanoseconds(timeout: UInt64) -> UInt64 { timeout + timeout / 16 }

    /// Ends, after the users' final reads and the first generator's epilogue. Only called while the load is paused.
    package func finish() {
        loop.perform { [self] in
            guard phase == .rest else { return }
            let now = MonotonicClock.now()
            // A verdict depends on each final read, so they have their own timeouts and are tried again.
            deadline = isInterrupted ? now + Interruption.graceNanoseconds : .max
            enter(.epilogue, now)
            scripts.run(count: plan.isJudged ? prepare(.finalReads) : 0, mustSucceed: true) { [unowned self] _ in
                lacksFinalReads = scripts.lacksAnswers
                runEpilogue()
            }
        }
    }

    /// The epilogue shares one timeout with the operations that the window left under way.
    private func runEpilogue() {
        guard phase == .epilogue else { return }
        let now = MonotonicClock.now()
        let drainEnd = min(recorder.windowEnd, now) + Self.drainNanoseconds(timeout: plan.timeoutNanoseconds)
        deadline = min(deadline, max(drainEnd, now + Interruption.graceNanoseconds))
        // Servers that a trial has started may be down by its own faults.
        let count = plan.isJudged && share.generator == 0 ? prepare(.epilogue) : 0
        scripts.run(count: count, mustSucceed: plan.subject.sharesServers) { [unowned self] _ in
            end(MonotonicClock.now())
        }
    }

    /// Ends the turn's window now; operations in flight have as much time to end as after any window.
    func endWindow() {
        loop.perform { [self] in
            if phase == .window { cutShort() }
        }
    }

    /// Ends everything soon, as after Ctrl-C: the window closes now, and operations in flight have hardly any time to
    /// end.
    package func interrupt() {
        loop.perform { [self] in
            isInterrupted = true
            if plannedStart != nil { beginLoad(at: MonotonicClock.now()) }
            cutShort()
        }
    }

    /// Closes the window at a time that is still to come, or else now. The rest of the window is left for later.
    package func pause(at time: UInt64) {
        loop.perform { [self] in
            if phase == .warmUp || phase == .window { shortenWindow(to: max(time, MonotonicClock.now())) }
        }
    }

    func shortenWindow(to time: UInt64) {
        nanosecondsLeft = recorder.windowEnd - min(recorder.windowEnd, max(time, recorder.windowStart))
        recorder.windowEnd -= nanosecondsLeft
    }

    private func cutShort() {
        let now = MonotonicClock.now()
        switch phase {
        case .prologue: end(now)
        case .warmUp:
            (recorder.windowStart, recorder.windowEnd) = (now, now)
            beginDrain(now)
        case .window:
            recorder.windowEnd = min(recorder.windowEnd, now)
            beginDrain(now)
        case .drain, .epilogue: deadline = min(deadline, now + Interruption.graceNanoseconds)
        case .rest, .ended: break
        }
    }

    /// Stops the load and any running script.
    package func abandon() {
        end(MonotonicClock.now())
        scripts.abandon()
        delayed = Heap()
        _ = open.close()
    }

    /// Closes the connections. Nothing of the session runs afterwards.
    package func close() {
        loop.queue.sync {
            stopClients()
            loop.stop()
        }
    }
}
