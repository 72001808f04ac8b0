import ProtocolKit
import Verification

/// Judges a lock service's history: mutual exclusion, fencing, first come first served.
///
/// A hold counts only while the client could be sure of it: from when the grant arrives until the release is sent or
/// the lease expires, whichever is first. The client computes the expiry as the request's send time, plus the wait at
/// the server, plus the lease, minus 0.1 % for clock drift. If a lock may be lost with its connection, a hold counts
/// only if its release was answered on that connection, whatever the answer.
///
/// A release that is answered with "not the holder" has freed nothing. If that answer comes within the lease, the lock
/// must not be granted again before the lease ends (``DeniedReleases``).
///
/// A property is `correct` only if the history could have refuted it (``LockFindings``).
///
/// A paused user may continue after that time and overlap with the next holder, which no lease-based lock can prevent.
/// Such overlaps aren't violations. ``figures`` reports them, and how the guarded resource treated the late writes.
///
/// While no lock is held or waited for, all earlier holds can be judged and dropped. Only the highest token and the
/// latest arrival of each lock constrain later grants, and the highest token that the resource has accepted constrains
/// later writes.
public struct LockJudge: HistoryJudge {
    private typealias Hold = LockHoldRecord

    /// A decision of the resource, in 48 bytes.
    private struct Write: Sendable {
        var decision: UInt64
        var token: UInt64
        var sent: UInt64
        var received: UInt64
        var lock: UInt32
        var user: UInt32
        var wasAccepted: Bool

        var event: Counterexample.Event {
            Counterexample.Event(
                actor: "client \(user)", label: "write with token \(token) → accepted as decision \(decision)",
                startNanoseconds: sent, endNanoseconds: received)
        }
    }

    /// The holds that aren't released yet, by user.
    private var open: [UInt32: Hold] = [:]
    private var holds = RunList<Hold>()
    /// Holds of which the client could never be sure, because the grant arrived after the lease's end.
    private var lateHolds: [Hold] = []
    private var writes = RunList<Write>()
    private var refusals = RunList<LockRefusalRecord>()
    private(set) var denials = DeniedReleases()
    /// The shortest time in which a lock was granted or released, in nanoseconds.
    private var roundTrip = UInt64.max
    /// The findings about the holds and writes that were dropped.
    private var settled = LockFindings()
    /// How many of the kept holds and writes are counted in `settled`.
    private var settledHere = (holds: 0, writes: 0)
    public private(set) var count = 0
    /// How long locks took to go from one user to the next, in the pieces that were judged.
    private var handOvers = HandOvers()
    /// How many holds of these pieces began while another user was in its critical section.
    private var overlaps = 0
    /// The longest time from a request to its grant, in nanoseconds.
    private var longestWait = UInt64(0)
    private let promise: LockPromise
    private let firstStakedLock: UInt32

    public init(options: WorkloadOptions, promise: LockPromise) {
        self.promise = promise
        firstStakedLock = LockSource.firstStakedLock(of: options)
    }

    /// A lock that is staked on a fault is judged, but adds to no figure.
    private func isOfLoad(_ lock: UInt32) -> Bool { lock &- firstStakedLock > UInt16.max }

    /// Records one finished operation.
    public mutating func record(
        client: Int, user: Int, note operation: LockOperation, completion: Completion<LockResult>, sent: UInt64,
        received: UInt64
    ) {
        count += 1
        switch (operation, completion) {
        case (.acquire(let lock, let owner, let lease), .answered(.granted(let grant))),
            (.tryAcquire(let lock, let owner, let lease), .answered(.granted(let grant))):
            begin(lock, owner, lease, grant, isShared: false, client, sent, received)
        case (.acquireShared(let lock, let owner, let lease), .answered(.granted(let grant))):
            begin(lock, owner, lease, grant, isShared: true, client, sent, received)
        case (.tryAcquire(let lock, _, _), .answered(.withdrawn)):
            refusals.append(LockRefusalRecord(received: received, lock: lock))
        case (.renew(_, let owner, let token, let lease), .answered(.renewed(true))):
            guard let hold = open[owner], hold.token == token else { return }
            open[owner]?.released = max(hold.released, sent + Self.sureNanoseconds(lease))
        case (.release(let lock, let owner, let token), _):
            guard var hold = open.removeValue(forKey: owner), hold.lock == lock, hold.token == token else { return }
            if case .answered(.released(false)) = completion, received < hold.released {
                denials.add(hold, sent: sent, received: received)
                settled.deniedReleases += 1
            }
            (hold.released, hold.ended) = (min(sent, hold.released), sent)
            if case .answered(.released(true)) = completion {
                hold.wasKept = true
                settled.confirmedReleases += 1
                roundTrip = min(roundTrip, received - min(received, sent))
            }
            hold.isCertain = promise.exclusion != .whileConnected || Self.showsConnection(completion)
            switch completion {
            case .failed(.timedOut), .indeterminate(.timedOut), .failed(.noLeader), .indeterminate(.noLeader):
                hold.isInDoubt = !hold.isCertain
            case .failed(.rejected), .indeterminate(.rejected): settled.refusedReleases += 1
            default: break
            }
            if hold.released >= hold.granted { holds.append(hold) } else { lateHolds.append(hold) }
        case (.fencedWrite(let lock, let owner, let token), .answered(.written(let wasAccepted, let decision))):
            writes.append(
                Write(
                    decision: decision, token: token, sent: sent, received: received, lock: lock, user: owner,
                    wasAccepted: wasAccepted))
        default: break
        }
    }

    /// Whether the server has answered a release. The client sends it only on the connection of the grant, so that
    /// connection has lasted for the whole hold.
    private static func showsConnection(_ completion: Completion<LockResult>) -> Bool {
        switch completion {
        case .answered: true
        case .failed(let error), .indeterminate(let error):
            switch error {
            case .rejected, .overloaded, .sessionExpired, .malformedAnswer: true
            case .timedOut, .disconnected, .unreachable, .noLeader: false
            }
        }
    }

    /// How long a client can be sure of a lease, given that its clock may run slower than the server's.
    package static func sureNanoseconds(_ leaseMilliseconds: UInt32) -> UInt64 { UInt64(leaseMilliseconds) * 999_000 }

    private mutating func begin(
        _ lock: UInt32, _ owner: UInt32, _ lease: UInt32, _ grant: LockGrant, isShared: Bool, _ client: Int,
        _ sent: UInt64, _ received: UInt64
    ) {
        let elapsed = received - min(received, sent)
        // The wait comes from the server, so it may be any number.
        let waited = min(grant.waitedMicroseconds, elapsed / 1_000) * 1_000
        let isEndless = promise.exclusion == .always || !promise.hasLeases
        let leaseEnd = isEndless ? .max : sent + waited + Self.sureNanoseconds(lease)
        if isOfLoad(lock) { longestWait = max(longestWait, elapsed) }
        roundTrip = min(roundTrip, elapsed)
        open[owner] = Hold(
            requested: sent, granted: received, released: leaseEnd, token: grant.token, arrival: grant.arrival,
            lock: lock, user: owner, client: UInt32(truncatingIfNeeded: client), isShared: isShared)
    }

    /// The number of holds and writes kept in memory.
    public var heldCount: Int { holds.count + lateHolds.count + writes.count + refusals.count + denials.count }

    /// Returns true: the history can always be checked in pieces.
    public static func canSettle(options: WorkloadOptions, promise: LockPromise) -> Bool { true }

    /// Judges the holds and writes, and keeps those of each lock that constrain later ones.
    public mutating func settle(budgetNanoseconds: UInt64) {
        guard let findings = findings(budgetNanoseconds), !findings.isUndecided else { return }
        settled = findings
        handOvers = allHandOvers
        overlaps = allOverlaps
        lateHolds = []
        refusals = RunList()
        denials.settle()
        var highest: [UInt32: Hold] = [:]
        var latest: [UInt32: Hold] = [:]
        for hold in holds {
            if highest[hold.lock].map({ $0.token < hold.token }) ?? true { highest[hold.lock] = hold }
            if latest[hold.lock].map({ $0.arrival < hold.arrival }) ?? true { latest[hold.lock] = hold }
        }
        let others = latest.values.filter { highest[$0.lock]?.token != $0.token }
        holds = RunList((highest.values + others).sorted { ($0.lock, $0.granted) < ($1.lock, $1.granted) })
        var accepted: [UInt32: Write] = [:]
        for write in writes where write.wasAccepted {
            if accepted[write.lock].map({ $0.token <= write.token }) ?? true { accepted[write.lock] = write }
        }
        writes = RunList(accepted.values.sorted { $0.decision < $1.decision })
        settledHere = (holds.count, writes.count)
    }

    /// The median hand-over time as users saw it, the longest wait, the number of overlapping critical sections, and
    /// the numbers of stale writes.
    public var figures: [(name: String, value: Double)] {
        var figures: [(name: String, value: Double)] = []
        if let median = allHandOvers.median { figures.append(("hand_over_ns", Double(median))) }
        if longestWait > 0 { figures.append(("longest_wait_ns", Double(longestWait))) }
        if settled.holds + holds.count + lateHolds.count > 0 { figures.append(("lock_overlaps", Double(allOverlaps))) }
        if settled.writes + writes.count > 0, let numbers {
            let found = resource(numbers)
            figures.append(("stale_writes_refused", Double(settled.staleRefused + found.staleRefused)))
            figures.append(("stale_writes_accepted", Double(settled.staleAccepted + found.staleAccepted)))
        }
        return figures
    }

    private var allHandOvers: HandOvers {
        var all = handOvers
        let new = holds.dropFirst(settledHere.holds).sorted { ($0.lock, $0.granted) < ($1.lock, $1.granted) }
        for (former, next) in zip(new, new.dropFirst())
        where former.lock == next.lock && former.wasKept && next.requested < former.released
            && next.granted >= former.released && isOfLoad(next.lock)
        {
            all.add(next.granted - former.released)
        }
        return all
    }

    /// How many holds began while another user was in its critical section, within leases or not.
    private var allOverlaps: Int {
        var count = overlaps
        let new = (Array(holds.dropFirst(settledHere.holds)) + lateHolds).sorted {
            ($0.lock, $0.granted, $0.ended) < ($1.lock, $1.granted, $1.ended)
        }
        var (lock, end, exclusiveEnd) = (UInt32(0), UInt64(0), UInt64(0))
        // An uncertain clock may leave nothing of a hold.
        for hold in new where hold.granted <= hold.ended && isOfLoad(hold.lock) {
            if hold.lock != lock { (lock, end, exclusiveEnd) = (hold.lock, 0, 0) }
            if hold.granted < (hold.isShared ? exclusiveEnd : end) { count += 1 }
            end = max(end, hold.ended)
            if !hold.isShared { exclusiveEnd = max(exclusiveEnd, hold.ended) }
        }
        return count
    }

    /// `mutual-exclusion` and, if they are promised, `fencing` and `first-come-first-served`.
    public func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        let locks = locks.count
        if let findings = findings(budgetNanoseconds) { return findings.properties(locks: locks, promise) }
        let verdict = Verdict.unknown(reason: "\(locks) locks; at most 65,536 can be judged")
        return LockFindings().properties(locks: locks, promise).map {
            JudgedProperty(property: $0.property, verdict: verdict, basis: "\(holds.count) holds")
        }
    }

    private var locks: Set<UInt32> { Set(holds.lazy.map(\.lock)).union(writes.lazy.map(\.lock)) }

    /// Maps locks to the checkers' 16-bit numbers; nil if there are too many locks.
    private var numbers: [UInt32: UInt16]? {
        let locks = locks.sorted()
        guard locks.count <= 1 << 16 else { return nil }
        var numbers: [UInt32: UInt16] = [:]
        for (number, lock) in locks.enumerated() { numbers[lock] = UInt16(number) }
        return numbers
    }

    /// The findings about all records, settled or not; nil if there are too many locks.
    private func findings(_ budgetNanoseconds: UInt64) -> LockFindings? {
        guard let numbers else { return nil }
        let clock = ContinuousClock()
        let end = clock.now + .nanoseconds(Int64(clamping: budgetNanoseconds))
        var findings = settled
        findings.holds += holds.count - settledHere.holds
        findings.writes += writes.count - settledHere.writes
        let timeline = LockTimeline(holds.dropFirst(settledHere.holds))
        findings.lastingHolds += timeline.lastingHolds
        findings.collisions += timeline.collisions(roundTrip: roundTrip, refusals: refusals)
        findings.choices += timeline.choices
        findings.repeatedArrivals += timeline.repeatedArrivals
        var judges = [exclusion]
        if promise.isFenced {
            let (compared, regression) = timeline.compareTokens(after: holds.prefix(settledHere.holds))
            findings.comparedTokens += compared
            if let regression { findings.fencing = findings.fencing.combined(with: .violated(regression)) }
            let counter = TokenCounter.verdict(of: holds.dropFirst(settledHere.holds)) { !isOfLoad($0) }
            findings.fencing = findings.fencing.combined(with: counter)
            judges.append(fencing)
        }
        if promise.order != .any { judges.append(order) }
        // Each checker gets an equal share of the time that is left.
        for (number, judge) in judges.enumerated() {
            judge(numbers, clock.now + max(.zero, end - clock.now) / (judges.count - number), &findings)
        }
        return findings
    }

    var certainHolds: RunList<LockHoldRecord> {
        promise.exclusion == .whileConnected ? RunList(holds.lazy.filter(\.isCertain)) : holds
    }

    /// Converts holds for the checker. With `isLosable` it ignores overlaps, which `mutual-exclusion` checks
    /// separately.
    private func records(
        of holds: some Collection<Hold>, _ numbers: [UInt32: UInt16], tokens: Bool, arrivals: [UInt32]?,
        isLosable: Bool
    ) -> [LockHold] {
        zip(holds, 0...).map { hold, place in
            LockHold(
                lock: numbers[hold.lock] ?? 0, client: UInt16(truncatingIfNeeded: hold.user),
                requestedNanoseconds: hold.requested, grantedNanoseconds: hold.granted,
                releasedNanoseconds: hold.released, ending: isLosable ? .lost : .released,
                fencingToken: tokens ? hold.token : 0, arrival: arrivals?[place] ?? 0, isShared: hold.isShared)
        }
    }

    private func exclusion(
        _ numbers: [UInt32: UInt16], _ deadline: ContinuousClock.Instant, _ findings: inout LockFindings
    ) {
        let found = MutualExclusionChecker.check(
            records(of: certainHolds, numbers, tokens: false, arrivals: nil, isLosable: false), deadline: deadline)
        findings.exclusion.add(found)
        if denials.count > 0, let loss = denials.loss(to: certainHolds) {
            findings.exclusion = findings.exclusion.combined(with: .violated(loss))
        }
        guard holds.contains(where: \.isInDoubt) else { return }
        let unexcused = RunList(holds.lazy.filter { $0.isCertain || $0.isInDoubt })
        let doubtful = MutualExclusionChecker.check(
            records(of: unexcused, numbers, tokens: false, arrivals: nil, isLosable: false), deadline: deadline)
        if doubtful.verdict.isViolated { findings.hasDoubtfulOverlap = true }
    }

    private func fencing(
        _ numbers: [UInt32: UInt16], _ deadline: ContinuousClock.Instant, _ findings: inout LockFindings
    ) {
        let tokens = MutualExclusionChecker.check(
            records(of: holds, numbers, tokens: true, arrivals: nil, isLosable: true),
            claims: [.fencing, .losableHolds], deadline: deadline)
        findings.fencing.add(tokens)
        // Two holders would explain such a token too.
        if !findings.exclusion.isViolated, let stale = LateGrants.staleToken(in: lateHolds, beside: certainHolds) {
            findings.fencing = findings.fencing.combined(with: .violated(stale))
        }
        let resource = resource(numbers)
        // Without stale writes the verdict on the tokens stands.
        if resource.verdict.isViolated { findings.fencing = findings.fencing.combined(with: resource.verdict) }
        findings.staleRefused += resource.staleRefused
        findings.staleAccepted += resource.staleAccepted
    }

    /// Judges the guarded resource's decisions, in their order.
    private func resource(_ numbers: [UInt32: UInt16]) -> FencedResourceChecker.Findings {
        let decided = writes.sorted { $0.decision < $1.decision }
        var found = FencedResourceChecker.check(
            decided.map {
                FencedWrite(
                    lock: numbers[$0.lock] ?? 0, client: UInt16(truncatingIfNeeded: $0.user), token: $0.token,
                    wasAccepted: $0.wasAccepted)
            })
        if let example = found.verdict.counterexample {
            let events = [decided[found.witnesses[0]].event, decided[found.witnesses[1]].event.asOffender]
            found.verdict = .violated(Counterexample(summary: example.summary, events: events))
        }
        return found
    }

    private func order(
        _ numbers: [UInt32: UInt16], _ deadline: ContinuousClock.Instant, _ findings: inout LockFindings
    ) {
        let certain = certainHolds
        // The server's numbers are large and have gaps; only their order counts.
        var arrivals = [UInt32](repeating: 0, count: certain.count)
        for (rank, place) in certain.indices.sorted(by: { certain[$0].arrival < certain[$1].arrival }).enumerated() {
            arrivals[place] = min(UInt32(rank) + 1, LockHold.largestArrival)
        }
        let found = MutualExclusionChecker.check(
            records(of: certain, numbers, tokens: false, arrivals: arrivals, isLosable: true),
            claims: [.fifo, .losableHolds], deadline: deadline)
        findings.order.add(found)
        findings.overtakes += found.overtakes ?? 0
    }
}

extension Verdict {
    /// Adds what a checker found in a piece. The evidence is counted separately, over all pieces.
    fileprivate mutating func add(_ found: MutualExclusionChecker.Findings) {
        if !found.isVacuous { self = combined(with: found.verdict) }
    }
}

extension LockJudge: UserNamingJudge {
    /// A hold begins with its grant. The other events end with their answers.
    package func answerTime(of event: Counterexample.Event) -> UInt64? {
        event.label.hasPrefix("holds ") ? event.startNanoseconds : event.endNanoseconds
    }
}

extension LockJudge: ListingJudge {
    /// The judge keeps no request that has failed, and of a refusal only its time and lock.
    package var events: [Counterexample.Event] {
        let numbers = numbers ?? [:]
        var all = (holds.all + lateHolds + open.values).flatMap { $0.events(numbered: numbers[$0.lock]) }
        all += refusals.map { $0.event }
        for write in writes {
            var event = write.event
            if !write.wasAccepted { event.label = "write with token \(write.token) → refused" }
            all.append(event)
        }
        return all
    }
}
