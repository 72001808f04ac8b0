import Locking
import Measurement
import ProtocolKit

/// The requests of a lock whose holder is a session with a time to live.
protocol LockSessionRequests {
    associatedtype SessionID

    /// Opens a session that lives at least this long. `then` gets it, and its true time to live in seconds.
    func open(seconds: UInt64, _ work: Pending, then: @escaping (SessionID, UInt64) -> Void)
    /// Restarts a session's time to live. `then` gets whether the session was still alive.
    func refresh(_ session: SessionID, _ work: Pending, then: @escaping (Bool) -> Void)
    /// Ends a session, which may hold or await the lock, and finishes the work.
    func retire(_ session: SessionID, lock: UInt32, _ work: Pending)
    /// Waits for a lock. `then` gets the fencing token, which is also the place in the order of arrival, or 0.
    func take(_ lock: UInt32, _ session: SessionID, _ work: Pending, then: @escaping (UInt64) -> Void)
    /// Releases a lock. `then` gets whether the session still held it.
    func release(_ lock: UInt32, _ session: SessionID, _ work: Pending, then: @escaping (Bool) -> Void)
}

/// One user's locks in a system with sessions.
///
/// The session is kept alive while the user waits, and not while it holds. So a hold that outlasts the session is a
/// paused holder. A session lives a third longer than the lease, and is refreshed when less than a lease is left.
///
/// After any failure the session is retired, because a late request could still take or release a lock in its name.
final class LeasedLocks<Requests: LockSessionRequests> {
    private final class Session {
        let id: Requests.SessionID
        let life: UInt64
        /// The time until which the session certainly lives.
        private(set) var sureUntil: UInt64
        var isRefreshPlanned = false

        init(_ id: Requests.SessionID, life: UInt64, since sent: UInt64) {
            (self.id, self.life, sureUntil) = (id, life, sent + life)
        }

        /// The answer to a refresh may come after that to a later one.
        func noteRefresh(sent: UInt64) { sureUntil = max(sureUntil, sent + life) }
    }

    private let requests: Requests
    private let notes: ServerNotes
    private var session: Session?
    /// The acquisition that is under way, and its lease.
    private var waiting: (call: Pending, lease: UInt64)?

    init(_ requests: Requests, notes: ServerNotes) {
        self.requests = requests
        self.notes = notes
    }

    func perform(_ operation: LockOperation, _ call: Call<LockResult>) {
        call.restart = nil
        switch operation {
        case .acquire(let lock, _, let milliseconds):
            call.onFailure = { [self] _ in retire(lock, call.hub) }
            acquire(lock, lease: .milliseconds(UInt64(milliseconds)), call)
        case .release(let lock, _, _):
            guard let session else { return call.answer(.released(false)) }
            call.onFailure = { [self] _ in retire(lock, call.hub) }
            requests.release(lock, session.id, call) { call.answer(.released($0)) }
        default: call.fail(.notDone(.rejected, "only acquire and release are possible"))
        }
    }

    private func acquire(_ lock: UInt32, lease: UInt64, _ call: Call<LockResult>) {
        withSession(lease: lease, call) { [self] session in
            waiting = (call, lease)
            keepAlive(session)
            requests.take(lock, session.id, call) { token in
                // The judge takes the lease to begin after the wait, so the wait must leave a whole lease.
                let waited = min(MonotonicClock.now(), session.sureUntil - lease) - call.started
                call.answer(.granted(LockGrant(token: token, arrival: token, waitedMicroseconds: waited / 1_000)))
            }
        }
    }

    /// Calls `body` with a session that lives for a whole lease from the call's start.
    private func withSession(lease: UInt64, _ call: Pending, _ body: @escaping (Session) -> Void) {
        let now = MonotonicClock.now()
        guard let session else {
            let seconds = (lease + lease / 3 + .seconds(1) - 1) / .seconds(1)
            return requests.open(seconds: seconds, call) { [self] id, granted in
                guard granted >= seconds, granted < 1 << 32 else {
                    return call.fail(
                        .malformed("a session of \(seconds) s was asked for, and one of \(granted) s given"))
                }
                // A staked lock may have a shorter lease than the load's.
                notes.sessionNanoseconds = max(notes.sessionNanoseconds ?? 0, .seconds(granted))
                notes.note(session: "\(id)")
                let opened = Session(id, life: .seconds(granted), since: now)
                self.session = opened
                body(opened)
            }
        }
        guard session.sureUntil < now + lease else { return body(session) }
        requests.refresh(session.id, call) { [self] isAlive in
            guard isAlive else {
                self.session = nil
                return withSession(lease: lease, call, body)
            }
            session.noteRefresh(sent: now)
            body(session)
        }
    }

    private func keepAlive(_ session: Session) {
        guard let (call, lease) = waiting, !call.isOver, self.session === session, !session.isRefreshPlanned else {
            return
        }
        let (hub, now) = (call.hub, MonotonicClock.now())
        session.isRefreshPlanned = true
        func goOn() {
            session.isRefreshPlanned = false
            keepAlive(session)
        }
        guard session.sureUntil <= now + lease else { return hub.after(session.sureUntil - now - lease, goOn) }
        let work = hub.background { _ in hub.after(Pending.pause, goOn) }
        requests.refresh(session.id, work) { isAlive in
            work.finish()
            guard isAlive else {
                session.isRefreshPlanned = false
                return call.fail(.notDone(.sessionExpired, "the session has expired"))
            }
            session.noteRefresh(sent: now)
            goOn()
        }
    }

    private func retire(_ lock: UInt32, _ hub: ClientHub) {
        guard let session = session.take() else { return }
        // Elections restart the time to live, so the session may outlast it by far.
        hub.insist(until: MonotonicClock.now() + 10 * session.life) { [requests] in
            requests.retire(session.id, lock: lock, $0)
        }
    }
}

/// Makes a client that hands each lock operation to a client of its user, which is made when first needed.
func clientOfUsers(
    _ make: @escaping () -> (LockOperation, Call<LockResult>) -> Void
) -> (LockOperation, Call<LockResult>) -> Void {
    var users: [UInt32: (LockOperation, Call<LockResult>) -> Void] = [:]
    return { operation, call in
        switch operation {
        case .acquire(_, let owner, _), .release(_, let owner, _):
            let user = users[owner] ?? make()
            users[owner] = user
            user(operation, call)
        default: call.fail(.notDone(.rejected, "only acquire and release are possible"))
        }
    }
}
