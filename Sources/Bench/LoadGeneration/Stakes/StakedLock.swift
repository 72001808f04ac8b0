import ProtocolKit
import Records

/// A lock that one user takes before a fault, and that a rival asks for afterwards. The judge sees both.
///
/// A lock that is lost stays lost, so the rival asks late: after the load, or before the lease ends. It first takes a
/// free lock. That shows that the servers grant locks again, so that its wait for the held one means something.
///
/// Only one node may grant the lock, and only for a while. So further rivals can ask from the fault on.
final class StakedLock {
    /// Releases a lock, and calls back when that request has ended.
    typealias Release = (_ then: @escaping (_ now: UInt64) -> Void) -> Void

    struct Requests {
        /// Returns the number of a lock that hasn't been used.
        var newLock: () -> UInt16
        /// Asks for a lock as one of a client's further users. The release is nil if the lock wasn't granted.
        var acquire:
            (_ lock: UInt16, _ user: Int, _ client: Int, _ then: @escaping (Release?, _ now: UInt64) -> Void) -> Void
        var setAlarm: (_ due: UInt64, @escaping (_ now: UInt64) -> Void) -> Void
        var marker: (_ lock: UInt16) -> String? = { _ in nil }
        /// Whether the latest release of a lock has ended without an answer.
        var hasFailedRelease: (_ lock: UInt16) -> Bool = { _ in false }
    }

    private enum State { case wanted, held, challenged, released }

    /// Faults within this time count as one.
    private static let togetherNanoseconds = UInt64.milliseconds(500)
    private static let leastWaitNanoseconds = UInt64.milliseconds(100)
    /// Holds that only touch don't overlap, so a rival's lasts a moment.
    private static let holdNanoseconds = UInt64.milliseconds(1)
    /// What is left of a lease when a holder that waits for its end releases it.
    private static let lastMomentNanoseconds = UInt64.milliseconds(20)
    private static let leastMargin = UInt64.milliseconds(1_500)
    /// The holder and the late rival of each slot have the numbers below.
    private static let firstEarlyUser = 2 * StakedLocks.mostAtOnce
    /// The number of users that all staked locks may have on one client.
    static let users = 3 * StakedLocks.mostAtOnce

    /// Chooses its users. No other lock may have them until this one is idle.
    let slot: Int
    let began: UInt64
    private let lease: UInt64
    private let timeout: UInt64
    private let requests: Requests

    private var state = State.wanted
    private(set) var lock: UInt16 = 0
    /// A lock that has been held and released, for the first attempt.
    var usedLock: UInt16?
    private var release: Release?
    /// How long before the lease's end the rival asks for it at the latest, and when that is.
    var marginNanoseconds: UInt64
    private(set) var challengeTime: UInt64 = 0
    /// Whether a rival that asks that late goes on until the lease ends.
    var isTestedToEnd = false
    /// The pause before a user asks again.
    var retryNanoseconds = UInt64.milliseconds(20)
    private var leaseEnd: UInt64 = 0
    /// How long the holder's successful request took.
    private(set) var grantNanoseconds: UInt64?
    /// Counts up with each attempt, since a fault may have cut a client off.
    var client = 0
    /// The clients that ask for it as soon as it is held.
    var firstRivals: [Int] = []
    /// The clients that ask for it beside the late rival, each through another node.
    var lastRivals: [Int] = []
    var onGrant: (_ marker: String?) -> Void = { _ in }
    private var acquisitions = 0
    private var releases = 0
    /// Whether the rival may be about to get the released lock. A hold is judged only with its release.
    private var isHandingOver = false
    private var faults: [(number: Int, time: UInt64)] = []
    private var tested: [Int] = []
    /// Whether the servers have granted the rival a free lock.
    private(set) var hasMetService = false
    /// The clients of the rivals that ask again and again.
    private var askingClients: Set<Int> = []

    init(slot: Int, lease: UInt64, timeout: UInt64, _ requests: Requests, at now: UInt64) {
        self.slot = slot
        self.lease = lease
        self.timeout = timeout
        self.requests = requests
        began = now
        marginNanoseconds = lease - lease / 5 * 3
    }

    convenience init(slot: Int, in plan: PlannedTrial, _ requests: Requests, at now: UInt64) {
        self.init(
            slot: slot, lease: plan.workload.leaseNanoseconds, timeout: plan.timeoutNanoseconds, requests, at: now)
        retryNanoseconds = max(retryNanoseconds, plan.pauseOfRivalsNanoseconds ?? 0)
        guard plan.testsWholeLease else { return }
        marginNanoseconds = min(marginNanoseconds, Self.leastMargin)
        isTestedToEnd = true
    }

    var isWanted: Bool { state == .wanted }
    var isHeld: Bool { state == .held }
    /// Whether it is held, even if the rival has begun to ask.
    var isAtStake: Bool { release != nil }
    /// Whether the judge has all that it will get.
    var isOver: Bool { state == .released && releases == 0 && !(isHandingOver && acquisitions > 0) }
    var isIdle: Bool { isOver && acquisitions == 0 }
    /// The faults that struck during the hold, and before the rival asked.
    var testedFaults: [Int] { isOver ? tested : [] }

    func note(fault: Int, at time: UInt64) { if state == .held { faults.append((fault, time)) } }

    /// Lets these clients ask for the lock again and again, for as long as it is held.
    func addRivals(_ clients: [Int]) {
        for client in clients where askingClients.insert(client).inserted { askDuringFault(by: client) }
    }

    private func askDuringFault(by client: Int) {
        guard state == .held || state == .challenged else {
            askingClients.remove(client)
            return
        }
        acquire(lock, as: Self.firstEarlyUser + slot, by: client) { [self] granted, now in
            guard let granted else {
                return requests.setAlarm(now + retryNanoseconds) { _ in self.askDuringFault(by: client) }
            }
            askingClients.remove(client)
            send { ended in self.requests.setAlarm(now + Self.holdNanoseconds) { _ in granted(ended) } }
        }
    }

    /// Lets the holder try until it has a lock.
    func take(at sent: UInt64, until deadline: UInt64) {
        guard state == .wanted, sent < deadline else { return state = .released }
        let used = usedLock.take()
        lock = used ?? requests.newLock()
        acquire(lock, as: 2 * slot) { [self] granted, now in
            client += 1
            guard let granted else {
                return requests.setAlarm(now + retryNanoseconds) { self.take(at: $0, until: deadline) }
            }
            guard state == .wanted else { return send(granted) }
            state = .held
            release = granted
            grantNanoseconds = now - min(now, sent)
            addRivals(firstRivals)
            leaseEnd = sent + lease
            challengeTime = max(now, leaseEnd - marginNanoseconds)
            requests.setAlarm(challengeTime) { self.challenge(at: $0) }
            requests.setAlarm(max(now, leaseEnd)) { _ in self.expire() }
            onGrant(used == nil ? requests.marker(lock) : nil)
        }
    }

    /// Releases it untested, unless a rival has begun to ask.
    func withdraw(then done: @escaping () -> Void) {
        guard state == .held, let release = release.take() else { return done() }
        state = .released
        send(release) { _ in done() }
    }

    /// Lets the rival ask now, and gives up at a time.
    func settle(at now: UInt64, until end: UInt64) {
        if state == .wanted { state = .released }
        challenge(at: now)
        requests.setAlarm(end) { _ in self.end(isTested: false) }
    }

    /// Lets the rival ask now.
    func challenge(at now: UInt64) {
        guard state == .held else { return }
        state = .challenged
        takeFreeLock(at: now)
    }

    private func takeFreeLock(at sent: UInt64) {
        guard state == .challenged else { return }
        acquire(requests.newLock(), as: 2 * slot + 1) { [self] granted, now in
            guard let granted else { return tryAgain(after: now) }
            if state == .challenged { hasMetService = true }
            send(granted) { self.askForHeldLock(at: $0, grantNanoseconds: now - min(now, sent)) }
        }
    }

    private func askForHeldLock(at sent: UInt64, grantNanoseconds: UInt64) {
        guard state == .challenged else { return }
        var isWaiting = true
        acquire(lock, as: 2 * slot + 1) { [self] granted, now in
            isWaiting = false
            guard let granted else { return tryAgain(after: now) }
            send { ended in
                self.requests.setAlarm(now + Self.holdNanoseconds) { _ in
                    self.end(isTested: true)
                    granted(ended)
                }
            }
        }
        addRivals(lastRivals)
        let wait = min(Self.leastWaitNanoseconds + 4 * grantNanoseconds, timeout / 2)
        requests.setAlarm(sent + wait) { [self] now in
            guard isWaiting else { return }
            let isLate = isTestedToEnd && now >= challengeTime
            guard isLate, now + Self.lastMomentNanoseconds < leaseEnd else { return end(isTested: true) }
            requests.setAlarm(leaseEnd - Self.lastMomentNanoseconds) { _ in self.end(isTested: true) }
        }
    }

    private func tryAgain(after now: UInt64) {
        client += 1
        requests.setAlarm(now + retryNanoseconds) { self.takeFreeLock(at: $0) }
    }

    /// Servers that grant nothing until the lease ends have kept the promise through the latest faults. After earlier
    /// ones they may have granted locks, while the rival didn't ask.
    private func expire() {
        let latest = faults.last?.time ?? 0
        faults.removeAll { $0.time + Self.togetherNanoseconds < latest }
        end(isTested: true)
    }

    private func end(isTested: Bool) {
        guard let release = release.take() else { return }
        if isTested, state == .challenged { tested = faults.map(\.number) }
        state = .released
        isHandingOver = isTested
        send(release) { [self] now in
            requests.setAlarm(now + 5 * Self.leastWaitNanoseconds) { _ in self.isHandingOver = false }
        }
    }

    private func acquire(_ lock: UInt16, as user: Int, by own: Int? = nil, then: @escaping (Release?, UInt64) -> Void) {
        acquisitions += 1
        requests.acquire(lock, user, own ?? client) { [self] granted, now in
            acquisitions -= 1
            then(granted, now)
        }
    }

    private func send(_ release: Release, then: @escaping (UInt64) -> Void = { _ in }) {
        releases += 1
        release { [self] now in
            releases -= 1
            then(now)
        }
    }
}
