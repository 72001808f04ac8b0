import Measurement
import ProtocolKit
import Records

// The work that is due at a time: arrivals, delayed operations and the ends of phases.
extension LoadSession {
    var nextDeadline: UInt64 {
        var next = delayed.elements.first?.due ?? .max
        switch phase {
        case .warmUp: next = min(next, recorder.windowStart)
        case .window: next = min(next, recorder.windowEnd, historyBound?.nextLook ?? .max)
        case .drain, .epilogue: next = min(next, deadline)
        case .rest: next = min(next, plannedStart ?? .max)
        case .prologue, .ended: break
        }
        return min(next, open.schedule?.next ?? .max)
    }

    /// Admits the arrivals that are due by the schedule: each gets a free user or waits for one.
    func admitArrivals(dueBy time: UInt64, _ now: UInt64) {
        while let arrival = open.schedule?.popDue(time) {
            if issued >= mostIssued {
                open.schedule = nil
                // The last operations may have arrived at this same moment, in one burst.
                recorder.windowEnd = min(recorder.windowEnd, max(recorder.windowStart, arrival + 1))
                return
            }
            let isCounted = recorder.isCounted(arrival)
            if isCounted {
                issued += 1
                recorder.account.offered &+= 1
                recorder.wakeLateness.record(now &- arrival)
            }
            switch retries?.admitsArrival(at: now) == false ? .drop : open.admit(arrival) {
            case .start(let user):
                if isCounted { recorder.backPressureWait.record(0) }
                startArrived(user, arrival, at: now)
            case .wait: break
            case .drop: drop(arrival, at: now)
            }
        }
    }

    func pump() {
        var now = MonotonicClock.now()
        if phase == .rest, let start = plannedStart, now >= start { beginLoad(at: start) }
        if phase == .warmUp || phase == .window { passWindowBounds(now) }
        if phase == .window, now >= historyBound?.nextLook ?? .max {
            switch historyBound?.look(holding: history.heldRecords, isBacklogged: isBacklogged, at: now) {
            case .nothing, nil: break
            case .settling:
                shortenWindow(to: now)
                beginDrain(now)
            case .discarding: history.giveUp()
            }
        }
        admitArrivals(dueBy: now, now)
        now = MonotonicClock.now()
        while delayed.elements.first?.due ?? .max <= now, let entry = delayed.popFirst() {
            busyUsers -= 1
            if entry.isFollowUp {
                startFollowUp(entry.user, entry.due, now)
            } else if phase <= .window {
                issueNext(entry.user, intended: entry.due, at: now)
            }
        }
        if phase == .drain { endDrainIfDone(now) }
        if phase == .epilogue, now >= deadline { end(now) }
    }
}
