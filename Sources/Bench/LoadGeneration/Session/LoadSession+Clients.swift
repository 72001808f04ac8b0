import LoopbackRuntime
import Measurement
import ProtocolKit

// Clients that a fault pauses or kills.
extension LoadSession {
    /// Whether a user's client is stopped. If so, the user sends the operation that it has kept once the client runs.
    func holdsBack(_ user: Int, kind: Int, at now: UInt64) -> Bool {
        let client = load.users[user].client
        if awaitsHolder, load.recorder.kinds[kind].isFollowUp, isRunning(client: client) {
            (awaitsHolder, pausedHolder) = (false, .init(client: share.clients.lowerBound + client, time: now))
            apply(.pause, toClient: client)
            lateRelease?.begin(by: client + 1)
        }
        if stoppedClients[client]?.isKilled == true { load.withdraw(user, at: now) }
        return stoppedClients[client]?.waiting.append(LoadMachine.Attempt(user: user, origin: .retry)) != nil
    }

    /// Applies a fault to one of this generator's clients.
    func apply(_ fault: ClientFault, toClient client: Int) {
        let (now, ownClients) = (MonotonicClock.now(), driver as? any OwnClients)
        switch (fault, stoppedClients[client]?.isKilled) {
        case (.pause, nil):
            stoppedClients[client] = (false, [])
            ownClients?.setPaused(client, true)
        case (.kill, false) where ownClients == nil:
            // The hold ends with its holder. The driver sends no release for it, and fails that at once.
            (driver as? any KillableClients)?.kill(client)
            let waiting = stoppedClients.removeValue(forKey: client)?.waiting ?? []
            for attempt in waiting { calls.send(attempt, now, self) }
            stoppedClients[client] = (true, [])
            service.abandonSideRequests(ofClient: client, at: now, in: self)
        case (.kill, nil), (.kill, false):
            stoppedClients[client] = (true, stoppedClients[client]?.waiting ?? [])
            for attempt in stoppedClients[client]?.waiting ?? [] { load.withdraw(attempt.user, at: now) }
            ownClients?.kill(client)
            for user in load.users.indices where load.users[user].client == client {
                service.abandonAttempt(of: user, at: now, in: self)
            }
            service.abandonSideRequests(ofClient: client, at: now, in: self)
        case (.resume, false), (.restart, true):
            let waiting = stoppedClients.removeValue(forKey: client)?.waiting ?? []
            if fault == .restart { ownClients?.restart(client) } else { ownClients?.setPaused(client, false) }
            for attempt in waiting {
                load.recorder.noteResumption(of: attempt.user, at: now)
                load.renew(attempt.user, at: MonotonicClock.now())
                calls.send(attempt, MonotonicClock.now(), self)
            }
            lateRelease?.end(at: now)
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
            let surroundings = isOn ? plan.surroundings : Surroundings()
            (driver as? any OwnClients)?.surround(with: surroundings, firstClient: share.clients.lowerBound)
        }
    }
}
