import Measurement
import ProtocolKit
import Records

/// Keeps a ``StakedLock`` held across each fault.
final class StakedLocks: Stakes {
    /// A new lock is taken at most four times in a lease, and its last requests may outlast that lease.
    private static let ownSlots = 8 + mostEarly + mostOverlapping
    static let mostAtOnce = ownSlots + LockTrail.most
    private static let mostOverlapping = 15
    private static let mostEarly = 4
    /// How long the first fault, and each later one, waits for a grant. Servers may be down after the first.
    private static let wait = (first: UInt64.seconds(2), later: UInt64.milliseconds(250))
    /// How long after the load the servers may take to grant a lock. A node that rejoins may cause an election.
    private static let settlingNanoseconds = UInt64.seconds(7)
    private static let lookNanoseconds = UInt64.milliseconds(5)
    private static let leastRenewalNanoseconds = UInt64.milliseconds(50)

    private let plan: PlannedTrial
    private let requests: StakedLock.Requests
    /// The clients that ask for a held lock from a fault on. A node may grant it while it is cut off, or once it is back.
    private let rivals: [Int]
    /// A client for each node that must know all locks; empty unless those are a real system's.
    private let witnesses: [Int]
    private var all: [StakedLock] = []
    /// Those that were taken long before a loss of power, and the ones among them that still wait for it.
    private var early: [StakedLock] = []
    private var unstruck: [StakedLock] = []
    /// Those that the present blackout has taken, and how often it has released them.
    private var ofBlackout: [StakedLock] = []
    private var withdrawals = 0
    private var clientOfBlackout = 0
    /// Locks that a blackout has released. Recovery may take an old release for that of a later grant.
    private var usedLocks: [UInt16] = []
    private var takings = 0
    /// Whether the coming fault waits for a lock to be taken a second time, and the latest such lock.
    private var isRetaking = false
    private var retaken: StakedLock?
    private var comingFault: (number: Int, time: UInt64)?
    private var deadline: UInt64 = 0
    /// When the coming fault stops waiting. It may end an outage, in which one renewal follows the other.
    private var latestStrike: UInt64 = 0
    /// Whether the earlier locks have been tested since the latest fault, so that the servers should be up.
    private var areEarlierTested = false
    private var latestFault: Int?
    private var isRenewing = false
    private var hasRenewalLapsed = false
    private let trail: LockTrail
    private var hasAged = false
    private var isLeaseTooLong = false

    init(_ plan: PlannedTrial, _ requests: StakedLock.Requests, rivals: [Int] = [], witnesses: [Int] = []) {
        self.plan = plan
        self.rivals = rivals
        self.witnesses = witnesses
        self.requests = requests
        trail = LockTrail(plan, requests, firstSlot: Self.ownSlots, rivals: rivals, witnesses: witnesses)
    }

    /// Clients that together reach every node, on each side of every cut. Neighbouring clients use neighbouring nodes.
    static func rivals(in plan: PlannedTrial, among clients: Int) -> [Int] {
        let sides = plan.faults.compactMap(\.separatedClients).flatMap { side in
            [side.filter { $0 < clients }, (0..<clients).filter { !side.contains($0) }]
        }
        return ([Array(0..<clients)] + sides).flatMap { side in
            side.orderedGroups { $0 % plan.nodes }.map(\.members[0])
        }.uniqued()
    }

    func place(before fault: Int, at now: UInt64) {
        comingFault = (fault, now)
        isRetaking = isRetaking && fault == latestFault
        let isServing = (all.isEmpty && !isRenewing) || areEarlierTested
        let wait = isServing ? Self.wait.first : Self.wait.later
        latestStrike = now + plan.pace.timeout(wait)
        areEarlierTested = false
        ofBlackout = []
        let lease = plan.workload.leaseNanoseconds
        // A fault that asks again has begun to take effect, and an older lock may be safe from it.
        let isAgain = fault == latestFault
        latestFault = fault
        if let latest = all.last, isAgain ? latest.isWanted : !latest.isOver, now < latest.began + lease / 4 { return }
        takeNext(at: now, waiting: wait)
    }

    private func takeNext(at now: UInt64, waiting wait: UInt64, rivals: [Int] = []) {
        guard let lock = newLock(at: now) else { return }
        lock.firstRivals = rivals
        deadline = now + plan.pace.timeout(wait)
        all.append(lock)
        lock.take(at: now, until: deadline)
        if plan.isFromFile, !plan.losesPower, !isRetaking, retaken?.isHeld != true { takeTwice(at: now) }
    }

    /// Stakes a lock that has been released before, as a blackout does.
    private func takeTwice(at now: UInt64, used: UInt16? = nil) {
        isRetaking = false
        guard let lock = newLock(at: now) else { return }
        lock.usedLock = used
        lock.onGrant = { [unowned self, unowned lock] _ in
            guard used == nil else { return isRetaking = false }
            lock.withdraw { self.takeTwice(at: MonotonicClock.now(), used: lock.lock) }
        }
        all.insert(lock, at: 0)
        isRetaking = true
        retaken = lock
        lock.take(at: now, until: deadline)
    }

    func placeAtStart(at now: UInt64, windowStart: UInt64) { trail.leadUp(at: now, windowStart: windowStart) }

    /// Holds two locks in turn, so that one is an eighth to a quarter of a lease old.
    func placeEarly(at now: UInt64) {
        let lease = plan.workload.leaseNanoseconds
        if let latest = unstruck.last, now < latest.began + lease / 8 { return }
        if unstruck.count > 1 { unstruck.removeFirst().withdraw {} }
        early.removeAll(where: \.isIdle)
        guard early.count < Self.mostEarly, let lock = newLock(at: now) else { return }
        early.append(lock)
        unstruck.append(lock)
        lock.take(at: now, until: now + plan.pace.timeout(Self.wait.later))
    }

    var servesBlackouts: Bool { true }

    var blackoutWrites: BlackoutWrites? {
        var writes = BlackoutWrites(kinds: ["a grant"])
        writes.widest = Self.mostOverlapping
        return writes
    }

    func placeMore(_ role: BlackoutRole, then done: @escaping (BlackoutOutcome) -> Void) -> Int? {
        switch role {
        case .alone: return takeOrWithdraw(then: done)
        case .leading: take(by: clientOfBlackout, then: done)
        case .overlapping, .rival:
            for client in plan.clients(beside: clientOfBlackout, count: role.count) { take(by: client, then: done) }
        }
        return 0
    }

    /// None: a grant that is lost with the power has only kept a rival waiting.
    func takeExposedWrites() -> [(write: Any, witnesses: [Any])] { [] }

    /// Only a few locks can be staked at a time, so earlier ones of a blackout are released.
    private func takeOrWithdraw(then done: @escaping (BlackoutOutcome) -> Void) -> Int? {
        if ofBlackout.last?.isWanted == true { clientOfBlackout += 1 }
        // With a fixed order, a sync that is skipped at a fixed period might always be that of a release.
        if ofBlackout.count > withdrawals % 3 || (freeSlot == nil && !ofBlackout.isEmpty) {
            withdrawals += 1
            withdrawLocksOfBlackout { done(.prepared) }
            return nil
        }
        take(by: clientOfBlackout, then: done)
        return 0
    }

    private func take(by client: Int, then done: @escaping (BlackoutOutcome) -> Void) {
        let now = MonotonicClock.now()
        guard let lock = newLock(at: now) else { return done(.impossible) }
        lock.client = client
        takings += 1
        if takings % 3 == 0 { lock.usedLock = usedLocks.popLast() }
        lock.onGrant = { done(.written(marker: $0)) }
        all.append(lock)
        ofBlackout.append(lock)
        lock.take(at: now, until: now + plan.pace.timeout(Self.wait.later))
    }

    /// All at once, since the locks of a batch would expire while each release waits for its syncs.
    private func withdrawLocksOfBlackout(then done: @escaping () -> Void) {
        let locks = ofBlackout
        ofBlackout = []
        var left = locks.count
        for lock in locks {
            let wasHeld = lock.isHeld
            lock.withdraw { [self] in
                if wasHeld { usedLocks = usedLocks.suffix(Self.mostOverlapping) + [lock.lock] }
                all.removeAll { $0 === lock && lock.isIdle }
                left -= 1
                if left == 0 { done() }
            }
        }
    }

    func testEarlier(at now: UInt64, then done: @escaping () -> Void) {
        areEarlierTested = true
        // A release may have been lost with the power.
        usedLocks = []
        settle(at: now, then: done)
    }

    func isPlacing(at now: UInt64) -> Bool {
        guard now < latestStrike else { return false }
        if isRetaking, now < deadline { return true }
        guard let latest = all.last, latest.isWanted else { return false }
        // An older lock serves too, so a fault that may end an outage hardly waits.
        return now < (all.contains(where: \.isHeld) ? latest.began + .milliseconds(20) : deadline)
    }

    func noteStrike(_ fault: Fault?, at now: UInt64) {
        if let stage = OutageStage(after: fault) { trail.follow(stage, at: now) }
        // Only a fault that threatens no lock comes unannounced, as one does that ends another.
        guard let fault = comingFault.take() else { return }
        // The further losses of power have the numbers beyond the plan.
        let planned = plan.faults.dropFirst(fault.number).first
        if planned?.form?.powerLoss != nil { unstruck = [] }
        for lock in all { lock.note(fault: fault.number, at: fault.time) }
        all.last(where: \.isHeld)?.addRivals(rivals)
        if !rivals.isEmpty, let named = planned?.separatedClients, !named.isEmpty {
            placeDuringCut(by: rivals.first { !named.contains($0) } ?? 0, at: now)
        }
    }

    func noteRestart() { all.last(where: \.isHeld)?.addRivals(rivalsOfRestart) }

    /// A user's server may answer before it has restored its locks.
    private var rivalsOfRestart: [Int] {
        guard plan.isFromFile else { return [] }
        return rivals.isEmpty ? [0] : rivals
    }

    func noteCommand(at now: UInt64) {
        noteRestart()
        // The sync of a further grant could make up for one that a loss of power is to show as missing.
        guard latestFault != nil, !isRenewing, !plan.losesPower else { return }
        isRenewing = true
        renew(after: now)
    }

    /// Keeps a lock in the first half of its lease until the load ends, since a command may take effect at any time.
    private func renew(after time: UInt64) {
        let lease = plan.workload.leaseNanoseconds
        requests.setAlarm(time + max(lease / 4, Self.leastRenewalNanoseconds)) { [self] now in
            guard !hasAged else { return }
            if !all.contains(where: \.isAtStake) { hasRenewalLapsed = true }
            all.removeAll { $0.isIdle && $0.testedFaults.isEmpty }
            if !all.contains(where: { $0.isHeld && $0 !== retaken && now < $0.began + lease / 3 }) {
                isRetaking = false
                takeNext(at: now, waiting: Self.wait.later, rivals: rivalsOfRestart)
            }
            renew(after: now)
        }
    }

    /// All servers know a lock from before the cut. Only a later one shows whether both sides grant locks.
    private func placeDuringCut(by client: Int, at now: UInt64) {
        guard let lock = newLock(at: now) else { return }
        lock.client = client
        lock.firstRivals = rivals
        all.insert(lock, at: 0)
        lock.take(at: now, until: now + plan.pace.timeout(Self.wait.first))
    }

    /// Nil if no slot is free.
    private func newLock(at now: UInt64) -> StakedLock? {
        guard let slot = freeSlot else { return nil }
        let lock = StakedLock(slot: slot, in: plan, requests, at: now)
        lock.lastRivals = witnesses
        return lock
    }

    private var freeSlot: Int? {
        let taken = (all + early).filter { !$0.isIdle }.map(\.slot)
        return (0..<Self.ownSlots).first { !taken.contains($0) }
    }

    func settle(at now: UInt64, then done: @escaping () -> Void) {
        let due = hasAged ? now : timeOfAge(at: now)
        hasAged = true
        trail.stop()
        if due > now + PlannedTrial.longestLeaseWait { isLeaseTooLong = true }
        guard due > now, !isLeaseTooLong else { return challengeAll(at: now, then: done) }
        requests.setAlarm(due) { [self] in challengeAll(at: $0, then: done) }
    }

    private func timeOfAge(at now: UInt64) -> UInt64 {
        guard plan.testsWholeLease else { return now }
        return all.filter(\.isHeld).map(\.challengeTime).max() ?? now
    }

    private func challengeAll(at now: UInt64, then done: @escaping () -> Void) {
        let end = now + plan.pace.timeout(Self.settlingNanoseconds)
        for lock in all + early { lock.settle(at: now, until: end) }
        trail.settle(at: now, until: end)
        wait(at: now, until: end + plan.drainNanoseconds, then: done)
    }

    private func wait(at now: UInt64, until end: UInt64, then done: @escaping () -> Void) {
        guard now < end, !(all + early + trail.locks).allSatisfy(\.isOver) else { return done() }
        requests.setAlarm(now + Self.lookNanoseconds) { [self] in wait(at: $0, until: end, then: done) }
    }

    var hasLapsed: Bool {
        let served = Set(all.filter(\.hasMetService).flatMap(\.testedFaults))
        let unserved = Set(all.flatMap(\.testedFaults)).subtracting(served)
        return hasRenewalLapsed || unserved.contains { plan.faults.dropFirst($0).first?.form?.killedNode != nil }
    }

    var heldAcross: Set<Int>? { isLeaseTooLong ? [] : Set(all.flatMap(\.testedFaults)) }
}
