import Measurement
import ProtocolKit
import Records

// The work that is due at a time: the phases of a turn, arrivals and delayed operations.
extension LoadMachine {
    /// Begins the warm-up of a turn that was planned for `start`.
    mutating func begin(_ turn: LoadTurn, at start: UInt64, now: UInt64) {
        (phase, turnNanoseconds) = (.warmUp, turn.windowNanoseconds)
        if turn.isOvertime { recorder.beginOvertime() }
        if turn.isOvertime, turn.windowNanoseconds > 0 { recorder.followFurtherFaults(of: plan, share: share) }
        recorder.beginWindow(at: start + turn.warmUpNanoseconds, nanoseconds: turn.windowNanoseconds)
        longHolds.begin(at: start, for: turn.longHoldsNanoseconds, of: plan, isFirstGenerator: share.generator == 0)
        var own = plan
        (own.warmUpNanoseconds, own.windowNanoseconds) = (turn.warmUpNanoseconds, turn.windowNanoseconds)
        own.seed = turn.seed
        do {
            open.schedule = try OpenArrivals.of(own, trace: trace, from: start)
            open.schedule?.restrict(to: share)
        } catch {
            preconditionFailure("the arrivals were checked with the plan: \(error)")
        }
        guard plan.isClosedLoop else { return }
        // A user with a follow-up to come, such as the release of a lock, goes on after it.
        let waiting = Set(delayed.elements.map(\.user))
        for user in users.indices where !users[user].isBusy && !waiting.contains(user) {
            delay(.draw, of: user, until: now)
        }
    }

    /// The time at which a step is due next; `.max` if none is planned.
    var nextTime: UInt64 {
        let next = min(delayed.elements.first?.due ?? .max, open.schedule?.next ?? .max)
        return switch phase {
        case .warmUp: min(next, recorder.windowStart)
        case .window: min(next, recorder.windowEnd)
        case .drain: isDrained ? 0 : min(next, drainDeadline)
        case .prologue, .rest, .epilogue, .ended: next
        }
    }

    /// Takes one step that is due. The runtime carries it out, and asks again until it gets nil.
    mutating func nextStep(at now: UInt64, _ runtime: some LoadRuntime) -> Step? {
        if phase == .warmUp, now >= recorder.windowStart { return enter(.window) }
        while let arrival = open.schedule?.popDue(min(now, recorder.windowEnd &- 1)) {
            if let attempt = admit(arrival, at: now, runtime) { return .send(attempt) }
        }
        if phase == .window, now >= recorder.windowEnd { return beginDrain(at: now) }
        while delayed.elements.first?.due ?? .max <= now, let entry = delayed.popFirst() {
            if let attempt = attempt(for: entry, at: now, runtime) { return .send(attempt) }
        }
        return phase == .drain && (isDrained || now >= drainDeadline) ? endDrain(at: now, runtime) : nil
    }

    /// Ends the window early. It includes this moment, at which several operations may end or arrive.
    mutating func endWindow(after now: UInt64) {
        recorder.windowEnd = min(recorder.windowEnd, max(recorder.windowStart, now + 1))
    }

    /// Forgets all that is planned.
    mutating func abandon() {
        delayed = Heap()
        _ = open.close()
    }

    private var isDrained: Bool { activeUsers == 0 && !open.isBacklogged }

    private mutating func enter(_ next: LoadPhase) -> Step {
        phase = next
        return .entered(next)
    }

    /// Gives an arrival to a free user. Without one it waits, or is dropped.
    private mutating func admit(_ arrival: UInt64, at now: UInt64, _ runtime: some LoadRuntime) -> Attempt? {
        guard issued < mostIssued else {
            open.schedule = nil
            endWindow(after: arrival)
            return nil
        }
        if recorder.isCounted(arrival) {
            issued += 1
            recorder.account.offered &+= 1
            recorder.wakeLateness.record(now &- arrival)
        }
        switch retries?.admitsArrival(at: now) == false ? .drop : open.admit(arrival) {
        case .start(let user): return start(user, arrival: arrival, waited: 0, at: now)
        case .wait: break
        case .drop: drop(arrival, at: now, runtime)
        }
        return nil
    }

    private mutating func drop(_ arrival: UInt64, at now: UInt64, _ runtime: some LoadRuntime) {
        if recorder.isCounted(arrival) { recorder.dropped(kind: runtime.drawKind(), intended: arrival, at: now) }
    }

    private mutating func attempt(for entry: Delayed, at now: UInt64, _ runtime: some LoadRuntime) -> Attempt? {
        let own = users[entry.user]
        switch entry.action {
        case .draw:
            activeUsers -= 1
            return draw(entry.user, intended: entry.due, at: now)
        case .followUp:
            activeUsers -= 1
            return offer(entry.user, .followUp, intended: entry.due)
        case .retry:
            guard phase < .epilogue else { return nil }
            recorder.noteFurtherAttempt(intended: own.intended)
            return Attempt(user: entry.user, origin: .retry)
        case .hedge(let operation):
            guard isOffering(at: now), own.isWaiting, own.operations == operation, readingKinds.contains(own.kind),
                let twin = open.takeIdleUser()
            else { return nil }
            guard runtime.isRunning(client: users[twin].client) else { return free(twin, forAtLeast: 0, at: now) }
            retries?.pair(entry.user, with: twin)
            recorder.noteFurtherAttempt(intended: own.intended)
            return start(twin, .hedge(of: entry.user), intended: own.intended)
        }
    }

    /// Stops new operations. Follow-ups and retries still happen.
    private mutating func beginDrain(at now: UInt64) -> Step {
        (drainDeadline, open.schedule) = (now + drainNanoseconds, nil)
        let entries = delayed.elements
        delayed = Heap()
        for entry in entries {
            switch entry.action {
            case .followUp, .retry: delayed.insert(entry)
            case .draw: activeUsers -= 1
            case .hedge: break
            }
        }
        return enter(.drain)
    }

    private mutating func endDrain(at now: UInt64, _ runtime: some LoadRuntime) -> Step {
        for (number, user) in users.enumerated() where user.isBusy && retries?.standsForOperation(number) != false {
            guard !user.isWithdrawn else { continue }
            recorder.leftOver(kind: user.kind, client: user.client, user: number, intended: user.intended, at: now)
        }
        for arrival in open.close() { drop(arrival, at: now, runtime) }
        recorder.closeAccounts()
        // After one drain has timed out, wait less after later turns. Overtime needs the end of every operation.
        if now >= drainDeadline, recorder.overtime == nil {
            drainNanoseconds = min(drainNanoseconds, max(turnNanoseconds, .milliseconds(50)))
        }
        return enter(.rest)
    }
}
