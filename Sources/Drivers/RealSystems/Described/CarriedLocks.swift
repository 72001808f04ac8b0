import ByteCoding
import Locking
import Measurement
import ProtocolKit
import Records
import Workload

/// The operations of a lock service, as the requests of a system file. A user asks again while the lock is busy.
///
/// Each acquisition has an owner of its own, so that a late release can't free a later hold. A release goes to the
/// adapter that got the acquisition, because a library may know only its own holds.
final class CarriedLocks {
    private struct Hold {
        let release: Request
        /// The client's deaths before the grant.
        let deaths: Int
        let granted: UInt64
        /// The end of its lease, or its first release if that was earlier.
        var sureUntil: UInt64
    }

    private static let leastRivalGap = UInt64.milliseconds(2)
    private static let longestRivalPause = UInt64.seconds(1)

    private let carrier: any Carrier
    private let servers: DescribedServers
    private let isFenced: Bool
    private let pauseOfRivals: UInt64?
    /// Each user's latest hold.
    private var held: [UInt32: Hold] = [:]
    /// Until when the release of each acquisition in doubt is repeated, by its owner.
    private var doubted: [Bytes: UInt64] = [:]
    /// The releases for a busy holder's requests that haven't succeeded. They wait for its next release, since they
    /// would mend a lock that was left without a lease.
    private var withheld: [UInt32: [Request]] = [:]
    private var acquisitions = 0
    /// The least time in which a staked lock was refused, and when this client may next ask for one again.
    private var quickestRefusal = UInt64.max
    private var nextRivalTurn: UInt64 = 0
    private var random: SeededGenerator

    init(_ carrier: any Carrier, of servers: DescribedServers, isFenced: Bool, seed: UInt64) {
        (self.carrier, self.servers, self.isFenced, random) = (carrier, servers, isFenced, SeededGenerator(seed: seed))
        pauseOfRivals = servers.request.plan.pauseOfRivalsNanoseconds
    }

    /// The number in a token, which may stand in quotes.
    static func number(ofToken token: Bytes) -> UInt64? { UInt64(token.text.filter { $0 != "\"" }) }

    func perform(_ operation: LockOperation, _ call: Call<LockResult>) {
        switch operation {
        case .acquire(let lock, let user, let lease):
            acquisitions += 1
            var request = Request(.acquire, Bytes("lock\(lock)"))
            (request.owner, request.leaseMilliseconds) = (Bytes("u\(user)-\(acquisitions)"), Int(lease))
            if let tester = servers.request.plan.leaseTester(owner: Int(user)) {
                request.holder = servers.adapters.value?.holders?.place(of: tester, client: carrier.seat.number)
            }
            outlastPause(call, of: user)
            let isStaked = LockSource.isStaked(lock, options: servers.request.plan.workload)
            call.restart = { [unowned call, self] in acquire(request, for: user, attempt: 0, isStaked: isStaked, call) }
            let isWithheld = withhold(Self.release(of: request), for: user)
            call.onFailure = { [unowned call, self] failure in
                guard failure.isUnknown, !isWithheld else { return }
                abandon(Self.release(of: request, at: call.adapter), call.hub, isHeld: false)
            }
            acquire(request, for: user, attempt: 0, isStaked: isStaked, call)
        case .release(_, let user, _):
            guard var hold = held[user] else { return call.answer(.released(false)) }
            guard hold.deaths == carrier.seat.deaths else {
                return call.fail(.unknown(.disconnected, "the holder was killed"))
            }
            let request = hold.release
            hold.sureUntil = min(hold.sureUntil, call.started)
            held[user] = hold
            servers.evidence.noteHold(of: request.name, granted: hold.granted, sureUntil: hold.sureUntil)
            outlastPause(call, of: user)
            for earlier in withheld.removeValue(forKey: user) ?? [] { abandon(earlier, call.hub, isHeld: true) }
            if withhold(request, for: user) {
                // Beginning anew would send the withheld copy too, which may make the server deny this one.
                call.restart = { [unowned call, self] in release(request, for: user, call) }
            } else {
                call.onFailure = { [hub = call.hub, self] _ in abandon(request, hub, isHeld: true) }
            }
            release(request, for: user, call)
        default: call.fail(.notDone(.rejected, "only acquire and release are possible"))
        }
    }

    /// The judge must see the token that a paused holder gets.
    private func outlastPause(_ call: Call<LockResult>, of user: UInt32) {
        let plan = servers.request.plan
        guard case .paused? = plan.leaseTester(owner: Int(user)) else { return }
        call.patientUntil = call.started + plan.patienceWithAbandonedLocks
    }

    private func release(_ request: Request, for user: UInt32, _ call: Call<LockResult>) {
        carrier.send(request, call) { [self] in
            withheld[user] = nil
            if case .done = $0 { call.answer(.released(true)) } else { call.answer(.released(false)) }
        }
    }

    static func release(of acquisition: Request, token: Bytes = Bytes(), at adapter: Int? = nil) -> Request {
        var request = Request(.release, acquisition.name)
        (request.owner, request.token, request.leaseMilliseconds) = (
            acquisition.owner, token, acquisition.leaseMilliseconds
        )
        request.adapter = adapter
        request.holder = acquisition.holder
        return request
    }

    /// The rivals of one client take turns, so that they keep a slow node busy for at most a quarter of the time.
    private func pauseOfRival(refusedSince sent: UInt64) -> UInt64 {
        let now = MonotonicClock.now()
        quickestRefusal = min(quickestRefusal, now - sent)
        let turn = max(now + (pauseOfRivals ?? 1), nextRivalTurn)
        guard turn - now < Self.longestRivalPause else { return Self.longestRivalPause }
        nextRivalTurn = max(now, nextRivalTurn) + max(4 * quickestRefusal, Self.leastRivalGap)
        return turn - now
    }

    private func acquire(
        _ request: Request, for user: UInt32, attempt: UInt64, isStaked: Bool, _ call: Call<LockResult>
    ) {
        let sent = MonotonicClock.now()
        call.onLateEffect = { [hub = call.hub, weak self] token, node in
            self?.servers.evidence.noteOverdueGrant(of: request.name, sent: sent)
            // A library may renew such a lock for ever.
            self?.abandon(Self.release(of: request, token: token, at: node), hub, isHeld: true)
        }
        carrier.send(request, call) { [self] reply in
            guard case .done(let token) = reply else {
                (call.mayHaveEffect, call.setback) = (false, .notDone(.timedOut, "the lock stayed busy"))
                // At its deadline, a request would be in doubt. Its release could free a lock that the library has lost.
                if call.patientUntil > 0, sent > call.started + (call.patientUntil - call.started) / 2 {
                    return call.fail(.notDone(.timedOut, "the lock stayed busy"))
                }
                // A grant by the next node would hide that this one keeps the lock for ever.
                call.staysWithNode = isStaked
                let pause = isStaked ? pauseOfRival(refusedSince: sent) : 1
                return call.hub.after(pause + random.below(.microseconds(250) << min(attempt, 5))) {
                    self.acquire(request, for: user, attempt: attempt + 1, isStaked: isStaked, call)
                }
            }
            guard let number = isFenced ? Self.number(ofToken: token) : 0 else {
                return carrier.reject(call, .malformed("the token of a grant is no number"))
            }
            withheld[user]?.removeAll { $0.owner == request.owner }
            // The lease began no earlier than the last request.
            held[user] = Hold(
                release: Self.release(of: request, token: token, at: call.adapter), deaths: carrier.seat.deaths,
                granted: MonotonicClock.now(),
                sureUntil: sent + LockJudge.sureNanoseconds(UInt32(clamping: request.leaseMilliseconds)))
            let waited = (sent - min(sent, call.started)) / 1_000
            call.answer(.granted(LockGrant(token: number, arrival: 0, waitedMicroseconds: waited)))
        }
    }

    /// Returns false unless the user is a busy holder that has a lock to release.
    private func withhold(_ release: @autoclosure () -> Request, for user: UInt32) -> Bool {
        guard case .busy? = servers.request.plan.leaseTester(owner: Int(user)), held[user] != nil else { return false }
        // Its own adapter may be killed by then.
        var later = release()
        later.holder = nil
        later.adapter = nil
        withheld[user, default: []].append(later)
        return true
    }

    /// Frees a lock that may be held without its user knowing, so that the others needn't wait for the lease.
    ///
    /// All acquisitions of a client that is cut off may be in doubt. Only the first few can have reached a server, so
    /// the others get a single attempt.
    private func abandon(_ release: Request, _ hub: ClientHub, isHeld: Bool) {
        guard !release.token.isEmpty || !servers.system.releasesByToken else { return }
        var attempt = release
        let now = MonotonicClock.now()
        doubted = doubted.filter { $0.value > now }
        let isRepeated = isHeld || doubted.count < 2 * servers.request.plan.inFlight
        let end = now + (isRepeated ? .milliseconds(UInt64(release.leaseMilliseconds)) : 0)
        if !isHeld { doubted[release.owner] = end }
        hub.insist(until: end) { [self] work in
            carrier.send(attempt, work) { [self] _ in
                doubted[release.owner] = nil
                work.finish()
            }
            // The first adapter's node may be down, so the others get every second attempt.
            attempt.adapter = attempt.adapter == nil ? release.adapter : nil
        }
    }
}
