import Measurement
import ProtocolKit
import Records
import Workload

// The start and the end of a user's operation. This is the hot path.
extension LoadSession {
    /// Starts a user's next operation, unless the request limit has been reached.
    func issueNext(_ user: Int, intended: UInt64, at now: UInt64) {
        if issued >= mostIssued {
            if busyUsers == 0, phase <= .window {
                // The window includes the moment of the last answer.
                recorder.windowEnd = min(recorder.windowEnd, max(recorder.windowStart, now + 1))
                beginDrain(now)
            }
            return
        }
        if intended >= recorder.windowStart { issued += 1 }
        startNext(user, intended, now)
    }

    /// Records an operation that is about to be sent.
    @inline(__always)
    func noteStart(_ user: Int, kind: Int, intended: UInt64, at now: UInt64) {
        busyUsers += 1
        users[user].isBusy = true
        users[user].kind = kind
        users[user].intended = intended
        users[user].sent = now
        if recorder.isCounted(intended) { recorder.account.offered &+= 1 }
    }

    @inline(__always)
    func noteEnd(_ user: Int, _ ending: Ending, at received: UInt64) {
        busyUsers -= 1
        users[user].isBusy = false
        if !mayHaveWritten, !readingKinds.contains(users[user].kind) { mayHaveWritten = !ending.hasFailed }
        recorder.ended(
            kind: users[user].kind, client: users[user].client, user: user, ending: ending,
            intended: users[user].intended, sent: users[user].sent, received: received)
        if phase == .warmUp || phase == .window { passWindowBounds(received) }
    }

    /// Whether an idle user is to start its next operation now, which then counts as issued.
    ///
    /// This is the fast path of almost all operations of a closed loop. ``freed(_:at:)`` handles the others.
    @inline(__always)
    func goesOnAtOnce() -> Bool {
        guard isWithoutPause, phase == .window || phase == .warmUp, issued < mostIssued else { return false }
        if phase == .window { issued += 1 }
        return true
    }

    /// Handles a user that has become idle.
    func freed(_ user: Int, at now: UInt64) {
        switch (plan.arrival, phase) {
        case (.closed, .warmUp), (.closed, .window):
            let pause = think[users[user].client].next(&thinking)
            if pause == 0 {
                issueNext(user, intended: now, at: now)
            } else {
                wait(user, isFollowUp: false, until: now + pause)
            }
        case (.closed, _): endDrainIfDone(now)
        default:
            // The backlog behind long holds must not reach into the window.
            if now >= longHolds.end { open.discardArrivals(before: longHolds.end) }
            if let arrival = open.arrival(for: user) {
                if recorder.isCounted(arrival) { recorder.backPressureWait.record(now &- arrival) }
                startArrived(user, arrival, at: now)
            } else {
                endDrainIfDone(now)
            }
        }
    }

    func startArrived(_ user: Int, _ intended: UInt64, at now: UInt64) {
        // Counted as offered when it arrived, not when it starts.
        if recorder.isCounted(intended) { recorder.account.offered &-= 1 }
        startNext(user, intended, now)
    }

    /// Schedules a user's next operation for a later time.
    func wait(_ user: Int, isFollowUp: Bool, until due: UInt64) {
        busyUsers += 1
        delayed.insert(Delayed(due: due, user: user, isFollowUp: isFollowUp))
    }

    /// Takes an idle user of an open loop, if there is one.
    func takeIdleUser() -> Int? { open.takeIdleUser() }

    /// Whether arrivals wait for a user.
    var isBacklogged: Bool { open.isBacklogged }
}
