import LoopbackRuntime
import Measurement
import ProtocolKit

// Retries, hedges, and clients that are paused or killed. A load without them never comes here.
extension LoadSession {
    /// Sends the first attempt of the operation that a user has kept, as soon as its client runs.
    func beginAttempts(_ user: Int, kind: Int, intended: UInt64, at now: UInt64) {
        if awaitsHolder, recorder.kinds[kind].isFollowUp, stoppedClients[users[user].client] == nil {
            (awaitsHolder, pausedHolder) = (false, .init(client: firstClient + users[user].client, time: now))
            apply(.pause, toClient: users[user].client)
        }
        busyUsers += 1
        whenRunning(user, at: now) { [unowned self] now in
            busyUsers -= 1
            noteStart(user, kind: kind, intended: intended, at: now)
            sendKept(of: user, by: user, at: now)
            guard readingKinds.contains(kind), let delay = retries?.hedgeNanoseconds else { return }
            loop.alarms.set(at: now + delay) { [unowned self] in hedge(user, sent: now, at: $0) }
        }
    }

    private func whenRunning(_ user: Int, at now: UInt64, _ body: @escaping (_ now: UInt64) -> Void) {
        if stoppedClients[users[user].client]?.waiting.append(body) == nil { body(now) }
    }

    private func hedge(_ user: Int, sent: UInt64, at now: UInt64) {
        guard phase == .warmUp || phase == .window, users[user].isBusy, users[user].sent == sent,
            stoppedClients.isEmpty, let twin = takeIdleUser()
        else { return }
        retries?.pair(user, with: twin)
        busyUsers += 1
        users[twin].isBusy = true
        (users[twin].kind, users[twin].intended) = (users[user].kind, users[user].intended)
        recorder.noteFurtherAttempt(intended: users[user].intended)
        sendKept(of: user, by: twin, at: now)
    }

    /// Decides what follows from the end of an attempt, and schedules a retry.
    func fate(of user: Int, _ ending: Ending, at now: UInt64) -> Retries.Fate {
        let own = users[user]
        let fate = retries?.fate(
            of: user, ending, isRead: readingKinds.contains(own.kind), sent: own.sent, at: now,
            mayRepeat: phase == .warmUp || phase == .window)
        guard case .again(let pause) = fate else { return fate ?? .last }
        loop.alarms.set(at: now + pause) { [unowned self] now in
            whenRunning(user, at: now) { [unowned self] now in
                guard phase < .epilogue else { return }
                recorder.noteFurtherAttempt(intended: own.intended)
                sendKept(of: user, by: user, at: now)
            }
        }
        return .again(after: pause)
    }

    /// Frees the user of a hedged read's attempt that doesn't count.
    func dismiss(_ user: Int, at now: UInt64) {
        busyUsers -= 1
        users[user].isBusy = false
        freed(user, at: now)
    }

    /// Applies a fault to one of this generator's clients.
    func apply(_ fault: ClientFault, toClient client: Int) {
        let now = MonotonicClock.now()
        switch (fault, stoppedClients[client]?.isKilled) {
        case (.pause, nil):
            stoppedClients[client] = (false, [])
            ownClients?.setPaused(client, true)
        case (.kill, nil), (.kill, false):
            stoppedClients[client] = (true, stoppedClients[client]?.waiting ?? [])
            ownClients?.kill(client)
            for user in users.indices where users[user].client == client { abandonAttempt(of: user, at: now) }
        case (.resume, false), (.restart, true):
            let waiting = stoppedClients.removeValue(forKey: client)?.waiting ?? []
            if fault == .restart { ownClients?.restart(client) } else { ownClients?.setPaused(client, false) }
            for body in waiting { body(MonotonicClock.now()) }
        default: break
        }
    }

    /// Lets all clients run again.
    func reviveClients() {
        for (client, stop) in stoppedClients.sorted(by: { $0.key < $1.key }) {
            apply(stop.isKilled ? .restart : .resume, toClient: client)
        }
    }

    /// Switches the slow links of our own clients on or off.
    package func surround(_ isOn: Bool) {
        loop.ask { [self] in
            ownClients?.surround(with: isOn ? plan.surroundings : Surroundings(), firstClient: firstClient) ?? ()
        }
    }
}
