import Measurement
import ProtocolKit
import Records

/// Records a trial's figures while it runs, without allocating once it is warm.
package struct LoadRecorder {
    package struct Kind: Sendable, Codable {
        package var isFollowUp = false
        var completed: UInt64 = 0
        package var completedInWindow: UInt64 = 0
        var declinedInWindow: UInt64 = 0
        var errors = ContiguousArray<UInt64>(repeating: 0, count: OperationError.allCases.count)
        var latency = LatencyHistogram()
        var service = LatencyHistogram()
        /// The part of ``latency`` that was declined.
        var declined = LatencyHistogram()
        /// The latencies of all answers, and the count of those that add to the throughput of all kinds.
        var timeline = Timeline()
        /// Operations that were never sent, and those that were still in flight when the drain ended.
        var dropped: UInt64 = 0
        var leftOver: UInt64 = 0
        /// The errors that may have taken effect.
        var indeterminate: UInt64 = 0
        /// Lower bounds of the latencies of operations that were never served.
        var unserved = LatencyHistogram()
    }

    private let names: [String]
    /// The latest answers are missing here and in `completedPerClient` until ``endBurst()``.
    private(set) var kinds: ContiguousArray<Kind>
    private var burst = AnswerBurst()
    var account = ArrivalAccount()
    /// The retries and hedges of the offered operations.
    private var furtherAttempts: UInt64 = 0
    private(set) var completedPerClient: [UInt64]
    var wakeLateness = LatencyHistogram()
    var backPressureWait = LatencyHistogram()
    /// Operations that users of a closed loop didn't start while they waited for operations that were never served.
    var missing = MissingOperations()
    /// Operations that were given up, until their users are served again.
    private var givenUp = UnservedOperations()
    /// Successes inside the windows of earlier turns.
    private var servedBefore: UInt64 = 0
    /// Availability between faults; nil in a trial without faults.
    package var availability: AvailabilityLedger?
    /// The times without service, over all turns; nil in the simulator and in a trial with faults.
    package var silences: Silences?
    /// Nil in the simulator.
    var setbacks: PartialOutages?
    /// The operations of each kind that have ended in turns after the last window; nil before those.
    private(set) var overtime: [String: OvertimeCount]?
    /// The kinds whose declined operations count as answers there.
    private var servedByRefusals: Set<Int> = []
    package var windowStart = UInt64.max { willSet { endBurst() } }
    package var windowEnd = UInt64.max { willSet { endBurst() } }
    /// Whether operations that end now belong to the current turn. False once the turn's unfinished operations have
    /// been counted.
    private var isOpen = true
    /// The total length of earlier turns' windows.
    private var nanosecondsBefore: UInt64 = 0

    /// The part of it that earlier blocks have measured.
    private(set) var earlierNanoseconds: UInt64 = 0

    /// The windows of all turns together, in nanoseconds.
    var windowNanoseconds: UInt64 { nanosecondsBefore &+ (windowEnd &- windowStart) }

    mutating func beginWindow(at start: UInt64, nanoseconds: UInt64) {
        endBurst()
        nanosecondsBefore = windowNanoseconds
        availability?.begin(at: start)
        windowStart = start
        windowEnd = start + nanoseconds
        isOpen = true
        givenUp.beginWindow(nanoseconds: nanoseconds)
    }

    /// The cues of faults in overtime need a ledger, which no record gets.
    mutating func followFurtherFaults(of plan: PlannedTrial, share: LoadShare) {
        availability = AvailabilityLedger(plan, kinds: names, share: share)
    }

    mutating func beginOvertime() {
        if let availability, overtime == nil { servedByRefusals = availability.kindsServedByRefusals }
        availability = nil
        overtime = overtime ?? [:]
    }

    /// All operations of the turn are accounted for; one that ends later doesn't count.
    mutating func closeAccounts() {
        endBurst()
        isOpen = false
        let length = windowEnd &- min(windowStart, windowEnd)
        let served = kinds.reduce(UInt64(0)) { $0 &+ $1.completedInWindow }
        let end = windowEnd
        var missing = missing
        missing.take(windowNanoseconds: length, served: served &- servedBefore) { count, kind, start, servedAt in
            let until = servedAt ?? end
            kinds[kind].unserved.record(until &- min(until, start), count: count)
        }
        self.missing = missing
        servedBefore = served
        for run in givenUp.takeAll() { charge(run, until: end) }
    }

    private mutating func charge(_ run: UnservedOperations.Run, until end: UInt64) {
        kinds[run.kind].unserved.record(end &- min(end, run.latestStart), count: run.count)
    }

    /// The unit whose next answer ends an unserved operation's wait. In a closed loop it is the user. An open loop has
    /// no lasting users, so it is all clients on one side of a partition.
    private func party(client: Int, user: Int) -> Int {
        missing.users > 0 ? user : availability?.side(ofClient: client) ?? 0
    }

    /// Ends the waits of a party that has got an answer.
    private mutating func served(_ party: Int, at received: UInt64) {
        for run in givenUp.take(of: party) { charge(run, until: received) }
        missing.serve(party, at: received)
    }

    init(clients: Int, kinds names: [String], followUpKinds: [String] = []) {
        completedPerClient = Array(repeating: 0, count: clients)
        self.names = names
        kinds = ContiguousArray(names.map { Kind(isFollowUp: followUpKinds.contains($0)) })
    }

    /// The measured time elapsed at `time`, excluding the gaps between turns.
    func sinceStart(_ time: UInt64) -> UInt64 { nanosecondsBefore &+ (time &- windowStart) }

    /// The part of a wait that lies in the current window, in measured time; nil if there is none.
    private func measured(from start: UInt64, to end: UInt64) -> Range<UInt64>? {
        let (from, to) = (max(start, windowStart), min(end, windowEnd))
        return isOpen && from <= to ? sinceStart(from)..<sinceStart(to) : nil
    }

    /// Records an operation that has failed, or that was served late, even if that was after the window.
    @inline(never)
    private mutating func noteSetback(kind: Int, error: OperationError?, user: Int, sent: UInt64, received: UInt64) {
        guard let start = measured(from: sent, to: received)?.lowerBound else { return }
        let wait = start..<sinceStart(received)
        if let error {
            setbacks?.fail(kind: kind, user: user, with: error, after: wait)
        } else {
            setbacks?.serve(after: wait)
        }
    }

    /// The times in which some operations weren't served.
    package var partialOutages: [OutageRecord] {
        let kinds = settled.kinds
        return setbacks?.outages { kind, span in
            let timeline = kinds[kind].timeline
            let last = min(UInt64(timeline.count), span.upperBound / timeline.intervalNanoseconds)
            // An interval with a failure may have its answers on either side of that.
            let whole = min(last, span.lowerBound / timeline.intervalNanoseconds + 1)..<last
            return whole.reduce(0) { $0 &+ timeline.answerCount(in: Int($1)) }
        } ?? []
    }

    /// Ends an outage, and counts for nothing else.
    mutating func noteProbe(on side: Int, servedAt now: UInt64) {
        availability?.noteProbe(on: side, servedAt: now)
        if let time = measured(from: now, to: now) { silences?.answer(at: time.upperBound) }
    }

    /// Whether an intended start lies in the window.
    func isCounted(_ intended: UInt64) -> Bool {
        isOpen && intended >= windowStart && intended < windowEnd
    }

    @inline(__always)
    mutating func ended(
        kind: Int, client: Int, user: Int = 0, ending: Ending, intended: UInt64, sent: UInt64, received: UInt64
    ) {
        if case .answered = ending,
            burst.takes(kind: kind, client: client, intended: intended, sent: sent, received: received)
        {
            account.completed &+= 1
        } else {
            record(
                kind: kind, client: client, user: user, ending: ending, intended: intended, sent: sent,
                received: received)
        }
    }

    /// Records the answers of the burst, which ends it.
    @inline(__always)
    mutating func endBurst() {
        if !burst.isEmpty { recordBurst() }
        burst.client = -1
    }

    @inline(never)
    private mutating func recordBurst() {
        let (offset, latency) = (sinceStart(burst.received), burst.received &- burst.intended)
        for kind in 0..<min(kinds.count, AnswerBurst.kinds) where burst.counts[kind] > 0 {
            let (count, isUseful) = (UInt64(burst.counts[kind]), !kinds[kind].isFollowUp)
            if isUseful { completedPerClient[burst.client] &+= count }
            kinds[kind].completedInWindow &+= count
            kinds[kind].completed &+= count
            kinds[kind].timeline.record(
                count, atNanoseconds: offset, latencyNanoseconds: latency, areCompletions: isUseful)
            kinds[kind].latency.record(latency, count: count)
            kinds[kind].service.record(burst.received &- burst.sent, count: count)
        }
        burst = AnswerBurst()
    }

    /// The recorder with every answer in `kinds`.
    private var settled: LoadRecorder {
        var own = self
        own.endBurst()
        return own
    }

    @inline(never)
    private mutating func record(
        kind: Int, client: Int, user: Int, ending: Ending, intended: UInt64, sent: UInt64, received: UInt64
    ) {
        endBurst()
        availability?.ended(kind: kind, client: client, ending: ending, sent: sent, received: received)
        let isInWindow = received >= windowStart && received < windowEnd
        let isCounted = isCounted(intended)
        noteDemand(kind: kind, user: user, ending: ending, intended: intended, at: received)
        switch ending {
        case .answered, .declined:
            if !givenUp.isEmpty || missing.isAnyWaiting { served(party(client: client, user: user), at: received) }
            if received &- sent >= OutageRecord.noteworthyNanoseconds {
                noteSetback(kind: kind, error: nil, user: user, sent: sent, received: received)
            }
            if isInWindow {
                let (offset, latency) = (sinceStart(received), received &- intended)
                if latency < OutageRecord.noteworthyNanoseconds / 2 {
                    silences?.answer(at: offset)
                } else if let wait = measured(from: intended, to: received) {
                    _ = silences?.serve(after: wait)
                }
                kinds[kind].completedInWindow &+= 1
                if case .declined = ending { kinds[kind].declinedInWindow &+= 1 }
                if case .answered = ending, !kinds[kind].isFollowUp {
                    completedPerClient[client] &+= 1
                    kinds[kind].timeline.recordCompletion(atNanoseconds: offset, latencyNanoseconds: latency)
                } else {
                    kinds[kind].timeline.recordLatency(atNanoseconds: offset, latencyNanoseconds: latency)
                }
            } else if let wait = measured(from: intended, to: received) {
                silences?.outlast(wait)
            }
            guard isCounted else {
                if case .declined = ending, !servedByRefusals.contains(kind) { return }
                overtime?[names[kind], default: OvertimeCount()].answered += 1
                return
            }
            kinds[kind].completed &+= 1
            account.completed &+= 1
            kinds[kind].latency.record(received &- intended)
            if case .declined = ending { kinds[kind].declined.record(received &- intended) }
            kinds[kind].service.record(received &- sent)
            // Only if nothing above depends on the user can other users' answers be counted alike.
            if isInWindow, received &- intended < OutageRecord.noteworthyNanoseconds / 2, sent >= intended,
                availability == nil, givenUp.isEmpty, !missing.isAnyWaiting
            {
                (burst.client, burst.intended, burst.sent, burst.received) = (client, intended, sent, received)
            }
        case .failed(let error), .indeterminate(let error):
            noteSetback(kind: kind, error: error, user: user, sent: sent, received: received)
            overtime?[names[kind], default: OvertimeCount()].failed += 1
            if isInWindow { kinds[kind].timeline.recordError(atNanoseconds: sinceStart(received)) }
            if let wait = measured(from: intended, to: received) { silences?.fail(after: wait) }
            guard isCounted else { return waited(kind: kind, user: user, since: intended, until: received) }
            if case .indeterminate = ending { kinds[kind].indeterminate &+= 1 }
            kinds[kind].errors[Int(error.rawValue)] &+= 1
            if error == .timedOut { account.timedOut &+= 1 } else { account.failed &+= 1 }
            notServed(kind: kind, client: client, user: user, intended: intended, at: received)
        }
    }

    @inline(__always)
    private mutating func noteDemand(kind: Int, user: Int, ending: Ending, intended: UInt64, at now: UInt64) {
        guard isOpen else { return }
        let (end, isFollowUp) = (windowEnd, kinds[kind].isFollowUp)
        availability?.noteDemand(
            user: user, kind: kind, isFollowUp: isFollowUp, ending: ending, intended: intended, at: now, windowEnd: end)
    }

    /// Forgets an operation that was offered, and ends the wait of its user.
    mutating func withdraw(user: Int, intended: UInt64, at now: UInt64) {
        endBurst()
        if isCounted(intended) { account.offered &-= 1 }
        guard isOpen, missing.users > 0 else { return }
        served(user, at: now)
        let end = windowEnd
        availability?.endWait(of: user, at: now, windowEnd: end)
    }

    mutating func noteResumption(of user: Int, at now: UInt64) { missing.resume(user, at: now) }

    mutating func noteFurtherAttempt(intended: UInt64) {
        if isCounted(intended) { furtherAttempts &+= 1 }
    }

    /// Records an arrival that is never sent, because no user was free for it.
    mutating func dropped(kind: Int, intended: UInt64, at now: UInt64) {
        guard isCounted(intended) else { return }
        endBurst()
        account.dropped &+= 1
        kinds[kind].dropped &+= 1
        // Any client could have got the arrival, so they are charged in turn.
        let client = Int(account.dropped % UInt64(completedPerClient.count))
        noteDemand(kind: kind, user: client, ending: .failed(.overloaded), intended: intended, at: now)
        notServed(kind: kind, client: client, user: client, intended: intended, at: now)
    }

    /// Records an operation that is still in flight when the drain ends.
    mutating func leftOver(kind: Int, client: Int = 0, user: Int = 0, intended: UInt64, at now: UInt64) {
        endBurst()
        noteDemand(kind: kind, user: user, ending: .indeterminate(.timedOut), intended: intended, at: now)
        if let wait = measured(from: intended, to: now) { silences?.outlast(wait) }
        guard isCounted(intended) else { return waited(kind: kind, user: user, since: intended, until: now) }
        account.inFlightAtEnd &+= 1
        kinds[kind].leftOver &+= 1
        notServed(kind: kind, client: client, user: user, intended: intended, at: now)
    }

    /// Records that an operation started before the window blocked its user during the window.
    private mutating func waited(kind: Int, user: Int, since intended: UInt64, until end: UInt64) {
        guard isOpen, intended < windowStart else { return }
        missing.add(kind: kind, user: user, from: windowStart, to: min(end, windowEnd), isCounted: false)
    }

    private mutating func notServed(kind: Int, client: Int, user: Int, intended: UInt64, at now: UInt64) {
        if now >= windowEnd {
            kinds[kind].unserved.record(now &- intended)
        } else {
            givenUp.add(kind: kind, party: party(client: client, user: user), start: intended)
        }
        missing.add(kind: kind, user: user, from: intended, to: min(now, windowEnd), isCounted: true)
    }

    /// Goes on where the recorders of earlier blocks have ended, without their figures.
    mutating func follow(_ earlier: LoadFigures.Continuation) {
        (nanosecondsBefore, earlierNanoseconds) = (earlier.windowNanoseconds, earlier.windowNanoseconds)
        missing.pace = earlier.pace
    }

    /// - Parameter firstClient: the number of its first client among those of all generators.
    package func figures(firstClient: Int = 0) -> LoadFigures {
        let own = settled
        return LoadFigures(
            names: names, kinds: Array(own.kinds), account: account, completedPerClient: own.completedPerClient,
            firstClient: firstClient, wakeLateness: wakeLateness, backPressureWait: backPressureWait,
            continuation: .init(windowNanoseconds: windowNanoseconds, pace: missing.pace),
            furtherAttempts: furtherAttempts)
    }
}

extension Timeline {
    /// A release or an abort has a latency, and is no completion.
    fileprivate func answerCount(in interval: Int) -> UInt64 {
        self[interval].completed > 0 ? self[interval].completed : histogram(ofInterval: interval).totalCount
    }
}
