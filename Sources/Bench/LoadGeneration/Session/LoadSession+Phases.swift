import Measurement
import ProtocolKit
import Records

// The steps from one phase to the next.
extension LoadSession {
    func enter(_ next: LoadPhase, _ now: UInt64) {
        phase = next
        flushHistory()
        onPhase(next, now)
    }

    func beginLoad(at start: UInt64) {
        let now = MonotonicClock.now()
        (started, plannedStart) = (start, nil)
        recorder.beginWindow(at: start + turn.warmUpNanoseconds, nanoseconds: turn.windowNanoseconds)
        lateness.longest = max(lateness.longest, now - start)
        lateness.inWindows += min(turn.windowNanoseconds, now - min(now, recorder.windowStart))
        enter(.warmUp, now)
        switch plan.arrival {
        case .closed:
            // A user with a follow-up to come, such as the release of a lock, goes on after it.
            let waiting = Set(delayed.elements.map(\.user))
            for user in users.indices where !users[user].isBusy && !waiting.contains(user) {
                issueNext(user, intended: now, at: now)
            }
        default: openArrivals()
        }
    }

    private func openArrivals() {
        do {
            open.schedule = try OpenArrivals.of(turn, trace: trace, from: started)
            open.schedule?.restrict(to: share)
        } catch {
            preconditionFailure("the arrivals were checked with the plan: \(error)")
        }
    }

    func passWindowBounds(_ now: UInt64) {
        if phase == .warmUp, now >= recorder.windowStart { enter(.window, now) }
        if phase == .window, now >= recorder.windowEnd { beginDrain(now) }
    }

    func beginDrain(_ now: UInt64) {
        admitArrivals(dueBy: min(now, recorder.windowEnd &- 1), now)
        enter(.drain, now)
        deadline = now + (isInterrupted ? Interruption.graceNanoseconds : drainNanoseconds)
        open.schedule = nil
        // Follow-ups (a release after a grant) still happen; new operations don't.
        let entries = delayed.elements
        delayed = Heap()
        for entry in entries { if entry.isFollowUp { delayed.insert(entry) } else { busyUsers -= 1 } }
        endDrainIfDone(now)
    }

    func endDrainIfDone(_ now: UInt64) {
        guard phase == .drain, now >= deadline || (busyUsers == 0 && !open.isBacklogged) else { return }
        for (number, user) in users.enumerated() where user.isBusy && retries?.standsForOperation(number) != false {
            recorder.leftOver(kind: user.kind, client: user.client, user: number, intended: user.intended, at: now)
        }
        for arrival in open.close() { drop(arrival, at: now) }
        recorder.closeAccounts()
        // After one drain has timed out, wait less after later turns.
        if now >= deadline { drainNanoseconds = min(drainNanoseconds, max(turn.windowNanoseconds, .milliseconds(50))) }
        enter(.rest, now)
    }

    func drop(_ arrival: UInt64, at now: UInt64) {
        guard recorder.isCounted(arrival) else { return }
        recorder.dropped(kind: drawKind(), intended: arrival, at: now)
    }

    func end(_ now: UInt64) {
        guard phase != .ended else { return }
        // Each operation still in flight may have taken effect, or may still do so.
        giveUpOperations(at: now)
        if users.contains(where: \.isBusy) || (phase == .prologue && scripts.isBusy && failure == nil) {
            mayHaveWritten = true
        }
        for user in users.indices { users[user].isBusy = false }
        enter(.ended, now)
    }
}
