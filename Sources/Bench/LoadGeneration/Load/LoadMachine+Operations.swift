import ByteCoding
import Measurement
import ProtocolKit
import Records
import Workload

// The start and the end of a user's operation. This is the hot path.
extension LoadMachine {
    /// Notes that the runtime has sent an attempt. That is later than it was due if the user's client was stopped.
    @inline(__always)
    mutating func noteSent(by user: Int, kind: Int, at now: UInt64) {
        (users[user].isWaiting, users[user].kind, users[user].sent) = (true, kind, now)
    }

    /// Takes the end of an attempt, and returns whether a retry follows. If not, the runtime calls `end` next.
    mutating func retries(_ user: Int, after ending: Ending, at now: UInt64) -> Bool {
        let (own, mayRepeat) = (users[user], isOffering(at: now))
        let isRead = readingKinds.contains(own.kind)
        let fate = retries?.fate(of: user, ending, isRead: isRead, sent: own.sent, at: now, mayRepeat: mayRepeat)
        (users[user].isWaiting, users[user].isSpent) = (false, fate == .spent)
        guard case .again(let pause) = fate else { return false }
        delayed.insert(Delayed(due: now + pause, user: user, action: .retry))
        return true
    }

    /// Ends a user's operation.
    ///
    /// - Parameter delay: the time until the operation that must follow it; nil if there is none.
    /// - Returns: the user's next attempt, if that is due at once.
    @inline(__always)
    mutating func end(_ user: Int, _ ending: Ending, followUpAfter delay: UInt64?, at now: UInt64) -> Attempt? {
        // The answers to a client's users come together, and those users lie far apart.
        users.prefetch(user &+ 2 &* think.count)
        let own = users[user]
        activeUsers -= 1
        (users[user].isBusy, users[user].isWaiting) = (false, false)
        if !mayHaveWritten, !readingKinds.contains(own.kind) { mayHaveWritten = !ending.hasFailed }
        if !own.isSpent {
            recorder.ended(
                kind: own.kind, client: own.client, user: user, ending: ending, intended: own.intended, sent: own.sent,
                received: now)
        }
        let least = now &- own.sent < shortestAttempt ? shortestAttempt : 0
        if let delay { return followUp(user, after: max(delay, least), at: now) }
        longHolds.roundTrip = now &- own.sent
        guard isWithoutPause, least == 0, isOffering(at: now) else { return free(user, forAtLeast: least, at: now) }
        return draw(user, intended: now, at: now)
    }

    /// Starts a closed loop's next operation, unless the limit of requests has been reached.
    @inline(__always)
    mutating func draw(_ user: Int, intended: UInt64, at now: UInt64) -> Attempt? {
        guard issued < mostIssued else {
            if activeUsers == 0 { endWindow(after: now) }
            return nil
        }
        if intended >= recorder.windowStart { issued += 1 }
        return offer(user, .drawn, intended: intended)
    }

    /// Starts an operation that no schedule of arrivals has counted.
    @inline(__always)
    mutating func offer(_ user: Int, _ origin: Attempt.Origin, intended: UInt64) -> Attempt {
        if recorder.isCounted(intended) { recorder.account.offered &+= 1 }
        return start(user, origin, intended: intended)
    }

    @inline(__always)
    mutating func start(_ user: Int, _ origin: Attempt.Origin, intended: UInt64) -> Attempt {
        activeUsers += 1
        (users[user].isBusy, users[user].intended) = (true, intended)
        users[user].operations &+= 1
        return Attempt(user: user, origin: origin)
    }

    /// Starts an open loop's arrival. Only those are hedged, because a closed loop has no idle user.
    mutating func start(_ user: Int, arrival: UInt64, waited: UInt64, at now: UInt64) -> Attempt {
        if recorder.isCounted(arrival) { recorder.backPressureWait.record(waited) }
        let attempt = start(user, .drawn, intended: arrival)
        if let delay = retries?.hedgeNanoseconds {
            delayed.insert(Delayed(due: now + delay, user: user, action: .hedge(operation: users[user].operations)))
        }
        return attempt
    }

    /// Makes a user wait for the time of its next operation.
    mutating func delay(_ action: Delayed.Action, of user: Int, until due: UInt64) {
        activeUsers += 1
        delayed.insert(Delayed(due: due, user: user, action: action))
    }

    @inline(never)
    private mutating func followUp(_ user: Int, after pause: UInt64, at now: UInt64) -> Attempt? {
        guard pause > 0 else { return offer(user, .followUp, intended: now) }
        let isLong = now < longHolds.end && (!open.isBacklogged || longHolds.first != nil)
        let hold = isLong ? longHolds.hold(atLeast: pause, lease: plan.workload.leaseNanoseconds) : pause
        delay(.followUp, of: user, until: now + hold)
        return nil
    }

    /// Gives an idle user the arrival that has waited longest, or else its pause.
    @inline(never)
    mutating func free(_ user: Int, forAtLeast least: UInt64, at now: UInt64) -> Attempt? {
        guard case .closed = plan.arrival else {
            // The backlog behind long holds must not reach into the window.
            if now >= longHolds.end { open.discardArrivals(before: longHolds.end) }
            return open.arrival(for: user).map { start(user, arrival: $0, waited: now &- $0, at: now) }
        }
        guard isOffering(at: now) else { return nil }
        let pause = max(think[users[user].client].next(&thinking), least)
        guard pause > 0 else { return draw(user, intended: now, at: now) }
        delay(.draw, of: user, until: now + pause)
        return nil
    }
}
